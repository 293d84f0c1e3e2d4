// Goal: files that were not committed to name whose they are, before a release is made or judged by them and its author blamed. Method: the real contracts in memory; contributors that hand over other files.
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { readerOf } from '../../../contracts/index.ts'
import { sealSelection } from '../../../contracts/anonymization/document.ts'
import { flatHierarchy } from '../../../contracts/anonymization/kernel/index.ts'
import type { DatasetDefinition } from '../../../contracts/anonymization/kernel/index.ts'
import { sealRows } from '../../../contracts/anonymization/originals.ts'
import { committedRows, committedSelections } from '../../../datasets/federated/committed.ts'
import { readPeople } from '../../../datasets/federated/people.ts'
import { withoutNames } from '../../../cli/commands/dataset/dataset-publish.ts'
import type { RemoteState } from '../../../datasets/remote-state.ts'
import { demandReleasable } from '../../../datasets/federated/selection.ts'
import { toHex } from '../../../primitives/bytes.ts'
import { bytes32 } from '../../helpers/contract-world.ts'
import { Scene, TERMS } from '../../helpers/dataset-scene.ts'
import { testDirectory } from '../../helpers/directory.ts'

t.test('selections and rows are those of every contributor, as the ledger knows them', async (t) => {
  const scene = new Scene()
  const [{ world }, { id: request }] = [scene, scene.request()]
  const made = [1, 2, 3].map((member) => {
    const { persons, root: selection } = sealSelection([1, 2, 3, 4, 5].map((i) => ({ salt: bytes32(`salt ${i}`), account: bytes32(`${member} ${i}`), consent: bytes32('consent'), consentVersion: 1 })))
    const { rows, root: original } = sealRows([1, 2, 3, 4, 5].map((i) => ({ salt: bytes32(`row ${i}`), row: [`${member}${i}`] })))
    // The third has committed to nothing that it could open.
    world.call(world.institution(member), 'anonymization', 'select', { request, persons: 5, selection, original: member === 3 ? bytes32('made up') : original })
    return { selection: { request, member, persons }, rows: { request, member, columns: ['age'], rows } }
  })
  const state = { read: (run) => Promise.resolve(run(readerOf(world.state))) } as RemoteState
  const [selections, rows] = [made.map((each) => each.selection), made.map((each) => each.rows)]
  t.same(await committedSelections(state, request, selections.toReversed()), selections)
  const differs = (member: number) => ({ code: 'DATASET_DIFFERS', details: { member } })
  await t.rejects(committedSelections(state, request, selections.slice(0, 2)), differs(3), 'one is missing')
  await t.rejects(committedSelections(state, request, [...selections, selections[0]!]), differs(1), 'one is there twice')
  await t.rejects(committedSelections(state, request, [...selections, { ...selections[0]!, member: 4 }]), differs(4), 'one is of somebody who has not selected')
  await t.rejects(committedSelections(state, request, selections.map((each) => (each.member === 2 ? { ...each, persons: each.persons.slice(1) } : each))), differs(2), 'a person fewer')
  await t.rejects(committedRows(state, request, rows), differs(3), 'a root that no rows open')
  await t.rejects(committedRows(state, request, rows.map((each) => (each.member === 1 ? { ...each, request: bytes32('another') } : each))), differs(1), 'rows of another request')
})

t.test('an account has one row in a table of persons', async (t) => {
  const path = join(testDirectory(t), 'own.csv')
  writeFileSync(path, ['account,age', ...['a', 'b', 'a'].map((name, i) => `${toHex(bytes32(name))},${i}`), ''].join('\n'))
  await t.rejects(readPeople(path, ['age'], 'account'), { code: 'DATASET_PERSON_TWICE', details: { row: 3 } })
})

t.test('an identifier stands in a table once; of whom it is not known, there may be several', (t) => {
  const select = (...ids: string[]) => () => withoutNames({ attributes: [{ name: 'nhs', role: 'identifier', type: 'categorical', person: true }] }, ids.map((id) => ({ account: bytes32(id), row: [id] })))
  t.doesNotThrow(select('7', '', '', '?', '?'))
  t.throws(select('7', '', '7'), { code: 'DATASET_PERSON_TWICE', details: { row: 3, column: 'nhs' } })
  t.end()
})

t.test('rows that no release can take are refused before anybody commits to them, by their place in the own table', (t) => {
  const definition: DatasetDefinition = { attributes: [{ name: 'sex', role: 'quasi-identifier', type: 'categorical', hierarchy: flatHierarchy('sex', ['f', 'm']) }], policy: { k: 5 }, algorithm: { name: 'joint', siteFloor: 3 } }
  const select = (cells: readonly string[], mode: 'committee' | 'joint' = 'committee') => () => {
    const people = cells.map((cell, i) => ({ account: bytes32(`person ${i}`), row: [cell] }))
    // The first has not consented.
    const persons = people.slice(1).map(({ account, row }) => ({ account, row, salt: bytes32('salt') }))
    demandReleasable({ request: bytes32('request'), member: 1, columns: ['sex'], persons }, people, { terms: { ...TERMS, mode, siteFloor: mode === 'joint' ? 3 : 2 }, definition })
  }
  t.doesNotThrow(select(['', 'f', 'm']), 'a blank cell of who is not selected')
  t.throws(select(['f', 'm']), { code: 'DATASET_SELECTION_SMALL', details: { selected: 1, needed: 2 } }, 'everybody would know whose row it is')
  t.throws(select(['f', 'm', '']), { code: 'ANONYMIZATION_CELL_MISSING', details: { row: 3, column: 'sex' } })
  t.throws(select(['f', 'x', 'm']), { code: 'ANONYMIZATION_HIERARCHY_UNCOVERED', details: { row: 2, column: 'sex' } })
  t.throws(select(['f', 'm', 'f'], 'joint'), { code: 'DATASET_SELECTION_SMALL', details: { selected: 2, needed: 3 } })
  t.end()
})
