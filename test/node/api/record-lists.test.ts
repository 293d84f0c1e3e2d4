// Goal: lists of records hold however many versions a record has, and a page costs what it shows.
// Method: the port that answers callers, over a state in memory whose reads are counted; two versions share each block.
import t from 'tap'
import { toHex, u32Bytes } from '../../../primitives/bytes.ts'
import type { Section } from '../../../primitives/calls/records.ts'
import { recordCounts, recordLists, records, sections, versions } from '../../../contracts/records/tables.ts'
import { writerOf } from '../../../contracts/runtime/table.ts'
import { NodeReaders } from '../../../node/api/readers.ts'
import { indexOperation, orderedWrite, PAGE_LIMITS } from '../../../state/db/indexes.ts'
import { memoryDatabase } from '../../../state/db/memory.ts'
import { bytes32, ContractWorld, sectionOf } from '../../helpers/contract-world.ts'

const LATEST = PAGE_LIMITS.rowsMax + 1
const PAGE = { atHeight: null, after: null, limit: 2 } as const
const record = bytes32('record')

async function scene() {
  const world = new ContractWorld()
  const patient = world.enroll(1, 'patient', 'ana')
  const registration = (version: number) => world.transaction(world.institution(1), 'records', 'register', world.registration(patient.account, record, [sectionOf(String(version))], { version }), { salt: version })
  const writer = writerOf(world.state)
  writer.put(records, [record], { subject: patient.account, latest: LATEST, current: LATEST })
  writer.put(recordCounts, [patient.account], 1)
  writer.put(recordLists, [patient.account, 0], record)
  const database = memoryDatabase()
  const heightOf = (version: number): number => Math.ceil(version / 2)
  for (let version = 1; version <= LATEST; version++) {
    const { provenance } = world.registration(patient.account, record, [])
    writer.put(versions, [record, version], { sectionCount: 1, custodians: [1], nodes: [1], provenance, registrar: world.institution(1).account, height: BigInt(heightOf(version)), timeMs: 1n })
    writer.put(sections, [record, version, 0], sectionOf(String(version)) as Section)
    await database.write([indexOperation(orderedWrite('recordVersion', record, { height: heightOf(version), position: (version + 1) % 2, ordinal: 0 }, u32Bytes(version)))], { sync: false })
  }
  const reads = { count: 0 }
  const view = { get: (key: Uint8Array) => { reads.count++; return world.state.get(key) } }
  const store = { floor: 1, keeps: () => true, receiptBundle: () => Promise.resolve(undefined), block: (height: number) => ({ envelope: { transactions: [2 * height - 1, 2 * height].map((version) => registration(version).bytes) } }) }
  const readers = new NodeReaders({ parts: { clock: { nowMs: () => 0 }, world: { view: () => view, rows: () => database.view() }, rules: { chain: world.chain }, store } } as never, { asOf: { height: heightOf(LATEST) } } as never)
  const caller = { account: toHex(patient.account), member: 1, kind: 'patient' } as const
  return { readers, caller, reads, idOf: (version: number) => toHex(registration(version).id) }
}

t.test('a page of a long history reads the versions that it shows, and lets others have their turn between them', async (t) => {
  const { readers, caller, reads, idOf } = await scene()
  let turns = 0
  let turn = setImmediate(function next() { turns++; turn = setImmediate(next) })
  t.teardown(() => clearImmediate(turn))
  const { items, next, asOf } = await readers.history(toHex(record), { ...PAGE, order: 'oldest' }, caller)
  t.same(items.map(({ version, registeredBy }) => [version, registeredBy]), [1, 2].map((version) => [version, idOf(version)]))
  t.ok(reads.count < 10, `${reads.count} reads`)
  t.ok(turns >= items.length, `${turns} turns`)
  t.same((await readers.history(toHex(record), { ...PAGE, atHeight: 1, after: next, order: 'oldest' }, caller)).asOf, asOf, 'each page names the block whose state it shows')
})

t.test('a record with more versions than a page has rows is listed, and its newest versions are told', async (t) => {
  const { readers, caller, idOf } = await scene()
  const versionsOf = (items: readonly { readonly version: number; readonly registeredBy: string | null }[]) => items.map(({ version, registeredBy }) => [version, registeredBy])
  t.same(versionsOf((await readers.list(caller.account, { ...PAGE, order: 'newest' }, caller)).items), [[LATEST, idOf(LATEST)]])
  t.same(versionsOf((await readers.history(toHex(record), { ...PAGE, order: 'newest' }, caller)).items), [LATEST, LATEST - 1].map((version) => [version, idOf(version)]))
})
