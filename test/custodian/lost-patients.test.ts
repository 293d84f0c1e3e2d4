// What on the ledger does and does not make a custodian take its folder for incomplete.
import t from 'tap'
import { lacksPatients } from '../../custodian/health/lost-patients.ts'
import { writeMark } from '../../custodian/backup/recovery-mark.ts'
import { toHex } from '../../primitives/bytes.ts'
import { ChartWorld, DAY_MS } from '../helpers/chart-world.ts'
import { testDirectory } from '../helpers/directory.ts'
import { provingNode } from '../helpers/proving-node.ts'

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
    await writeMark(directory, world.height)
    t.notOk(await lacks(), 'an accepted loss')

    storeFile('later')
    t.ok(await lacks())
    t.equal(send('eraseAll', { subject }, world.patient), 'OK')
    t.notOk(await lacks(), 'an erased patient')
  },
)
