// Goal: a release is compared with earlier ones of the same persons, however they lie in the registry. Method: the real contract in memory, with a long registry written into its state.
import t from 'tap'
import { readerOf, writerOf } from '../../../contracts/runtime/table.ts'
import { figuresOf, makeDocument } from '../../../contracts/anonymization/document.ts'
import { anonymize, tableFromColumns } from '../../../contracts/anonymization/kernel/index.ts'
import type { DatasetDefinition } from '../../../contracts/anonymization/kernel/index.ts'
import { sealRows } from '../../../contracts/anonymization/originals.ts'
import { registry, registrySize } from '../../../contracts/anonymization/tables.ts'
import { compareInOrder, owedOverlaps, placed } from '../../../datasets/federated/overlaps.ts'
import type { RemoteState } from '../../../datasets/remote-state.ts'
import { anonymizationEvents } from '../../../primitives/calls/index.ts'
import { decode } from '../../../primitives/codec.ts'
import { bytes32 } from '../../helpers/contract-world.ts'
import { DATASET, Scene, TERMS } from '../../helpers/dataset-scene.ts'

const REFINED = { common: 120, smallestIntersection: 5, smallestLeft: 0, smallestJoined: 0, refines: true, exposes: false }

t.test('however many releases of others lie between, before or behind', async (t) => {
  for (const [size, positions] of [[0, []], [1, [0]], [700, []], [700, [600]], [900, [0, 1, 300, 301, 640]], [150, Array.from({ length: 150 }, (_, i) => i)]] as [number, number[]][]) {
    const scene = new Scene(5)
    const state = writerOf(scene.world.state)
    for (let at = 0; at < size; at++) state.put(registry, [at], { release: bytes32(`earlier ${at}`), dataset: DATASET, version: 1, k: 5, persons: 120, contributors: positions.includes(at) ? [1] : [4] })
    state.put(registrySize, [], size)
    const { id } = scene.release(scene.selected())
    let calls = 0
    await compareInOrder(positions.map((position) => ({ position, figures: REFINED })), 0, (near) => {
      const { code, events } = scene.compare(id, [...near], { parts: [1] })
      if (code !== 'OK' || ++calls > 20) throw new Error(`${code} after ${calls} calls`)
      return Promise.resolve(decode(anonymizationEvents.compared, events[0]!.data))
    })
    t.equal(scene.attest(1, id).code, 'OK', `${size} releases, ${positions.length} to compare with: ${calls} calls`)
  }
})

t.test('a part is owed once: what a first run gave stands', (t) => {
  const scene = new Scene(4)
  const state = writerOf(scene.world.state)
  for (const at of [0, 1]) state.put(registry, [at], { release: bytes32(`earlier ${at}`), dataset: DATASET, version: 1, k: 5, persons: 120, contributors: [1, 2] })
  state.put(registrySize, [], 2)
  const { id } = scene.release(scene.selected())
  const owed = (): number[] => owedOverlaps(readerOf(scene.world.state), id, [1, 2, 3], 1).map(({ position }) => position)
  t.same(owed(), [0, 1])
  t.equal(scene.overlap(id, 0, 1), 'OK')
  t.same(owed(), [1])
  t.end()
})

t.test('persons stand where their rows were when they were selected, however the table has changed since', async (t) => {
  const definition: DatasetDefinition = { attributes: [{ name: 'age', role: 'quasi-identifier', type: 'integer' }], policy: { k: 5 }, algorithm: { name: 'mondrian', mode: 'strict' } }
  const persons = Array.from({ length: 20 }, (_, i) => ({ account: bytes32(`person ${i}`), salt: bytes32(`salt ${i}`), row: [String(20 + i)] }))
  const scene = new Scene(4, { ...TERMS, contributorsMin: 1 })
  const { id: request } = scene.request()
  scene.world.call(scene.world.institution(1), 'anonymization', 'select', { request, persons: 20, selection: bytes32('selection'), original: sealRows(persons).root })
  const release = anonymize(tableFromColumns([{ name: 'age', cells: persons.map(({ row }) => row[0]!) }]), definition)
  const document = makeDocument({ request, definition, release, selections: [] })
  const { id, code } = scene.release(request, figuresOf(release), { document: document.hash })
  t.equal(code, 'OK')
  const state = { read: (run) => Promise.resolve(run(readerOf(scene.world.state))) } as RemoteState
  const kept = { request, member: 1, columns: ['age'], persons }
  const found = await placed(state, id, 1, { documents: [document.bytes], kept: [kept] })
  t.same(release.classSizes.map((_, index) => found.filter(({ classIndex }) => classIndex === index).length), release.classSizes)
  const older = { ...kept, persons: persons.map((person) => ({ ...person, row: [String(Number(person.row[0]) + 1)] })) }
  await t.rejects(placed(state, id, 1, { documents: [document.bytes], kept: [older] }), { code: 'DATASET_DIFFERS' }, 'the rows of a year later')
})
