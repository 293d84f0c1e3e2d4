// What on the ledger does and does not make a custodian take its folder for incomplete.
import t from 'tap'
import { recoveries, successionKeys, successors } from '../../contracts/charts/tables.ts'
import { writerOf } from '../../contracts/runtime/table.ts'
import { KeyCheck } from '../../custodian/health/key-check.ts'
import { ManualSuccessions } from '../../custodian/health/manual-succession.ts'
import { readSuccessions } from '../../custodian/backup/custody.ts'
import { silentLogger as logger } from '../../primitives/ports.ts'
import { lacksPatients } from '../../custodian/health/lost-patients.ts'
import { writeRecoveryMark } from '../../custodian/backup/recovery-mark.ts'
import { toHex } from '../../primitives/bytes.ts'
import { ChartWorld, DAY_MS } from '../helpers/worlds/chart-world.ts'
import { testDirectory } from '../helpers/directory.ts'
import { provingNode } from '../helpers/worlds/proving-node.ts'

t.setTimeout(300_000)
const directory = testDirectory(t)
const world = new ChartWorld()
const subject = world.patient.account
const { client: proving, show } = provingNode(world)
const client = {
  ...proving,
  callSigned: async (method, ...rest) =>
    method === 'chain_proofs' ? proving.callSigned(method, ...rest) : { total: 1 },
}
const kept = new Set()
function lacks() {
  show(world.height)
  const packs = { has: async (pack) => kept.has(toHex(pack)) }
  return lacksPatients({ directory, member: 1, client, packs })
}
const send = (name, args, by = world.hospital) => world.call(by, 'charts', name, args).code
function storeFile(name, by) {
  const args = world.packArgs([{ name, internal: true }])
  return { code: send('registerPack', args, by), pack: toHex(args.pack) }
}

t.test(
  'only a patient file whose key must still be kept counts',
  { timeout: 300_000 },
  async (t) => {
    t.notOk(await lacks(), "charts that are only a predecessor's, or in format 1")
    const file = storeFile('file')
    t.ok(await lacks(), 'a patient file without its key')
    kept.add(file.pack)
    t.notOk(await lacks())
    for (const by of [world.institution(2), world.patient])
      t.equal(storeFile('foreign', by).code, 'NOT_CUSTODIAN', 'only the operator key can add one')

    for (const name of ['a', 'b']) world.store([name])
    const pack = world.compact()
    world.block([], 8n * DAY_MS)
    t.equal(send('completeCompaction', { pack }), 'OK')
    t.notOk(await lacks(), "a program's own packs, and their compaction")

    t.equal(send('erase', { subject, records: [world.recordId('file')] }, world.patient), 'OK')
    kept.clear()
    t.notOk(await lacks(), 'an erased file')

    storeFile('forged')
    t.ok(await lacks())
    await writeRecoveryMark(directory, world.height)
    t.notOk(await lacks(), 'an accepted loss')

    storeFile('later')
    t.ok(await lacks())
    t.equal(send('eraseAll', { subject }, world.patient), 'OK')
    t.notOk(await lacks(), 'an erased patient')
  },
)

t.test("a predecessor's keys count as missing only once its succession has ended", async (t) => {
  const world = new ChartWorld()
  world.store([{ name: 'file', internal: true }])
  const { client: proving, show } = provingNode(world)
  const callSigned = async (method, ...rest) =>
    method === 'chain_proofs' ? proving.callSigned(method, ...rest) : { total: 1 }
  const client = { ...proving, callSigned, nowMs: () => 0 }
  const packs = { async getIntact() {}, has: async () => false }
  const parts = { directory: testDirectory(t), member: 2, client, packs, logger }
  const manual = new ManualSuccessions(parts)
  async function after(table, key, value) {
    writerOf(world.state).put(table, key, value)
    show(++world.height)
    const check = new KeyCheck(parts)
    await check.background[0].pass()
    await manual.follow(readSuccessions(world.reader, 2))
    return [check.isMissing, await lacksPatients(parts)]
  }
  t.same(await after(successors, [1], 2), [false, false])
  t.match(manual.status, /succession is waiting .* member 1: announce/)
  const named = { transaction: world.fresh(), number: 1, key: world.fresh() }
  t.same(await after(recoveries, [2], { ...named, from: DAY_MS, until: 8n * DAY_MS }), [
    false,
    false,
  ])
  t.match(manual.status, /delay lasts until 1970-01-02T00:00/)
  t.same(await after(successionKeys, [1, 2], named), [true, true])
})
