// The operator key alone can declare a loss. That must hide nothing from the custodian's operator.
import { writeFileSync } from 'node:fs'
import { registerHooks } from 'node:module'
import { join } from 'node:path'
import t from 'tap'
import { readChart } from '../../contracts/charts/read.ts'
import { foreignDealingsTask } from '../../custodian/repair/foreign-dealings.ts'
import { writeRecoveryMark } from '../../custodian/backup/recovery-mark.ts'
import { PackRepair } from '../../custodian/repair/pack-repair.ts'
import { RECORD_LOST } from '../../primitives/custody/pack-fault.ts'
import { ChartWorld } from '../helpers/worlds/chart-world.ts'
import { testDirectory } from '../helpers/directory.ts'
import { provingNode } from '../helpers/worlds/proving-node.ts'

/** In the recovery, the test's client says what the log holds and what a permit opens. */
const READER = `data:text/javascript,
  export const followChartLog = (client) => client.log;
  export const readPages = (client, input, options, { open }) => [open()];
  export const openChartPage = (client) => client.page;`
registerHooks({
  resolve(name, context, next) {
    const isReader = /request-chart|read-pages|log-cache/.test(name)
    return next(
      isReader && context.parentURL.endsWith('/restore-chart.ts?own') ? READER : name,
      context,
    )
  },
})
// The query gives this file its own copy of the module, which other files of its process load too.
const { restoreChart } = await import('../../custodian/backup/restore-chart.ts?own')

const NAMES = ['a', 'b']

function stored() {
  const world = new ChartWorld()
  const args = world.packArgs(NAMES)
  world.call(world.hospital, 'charts', 'registerPack', args)
  return { world, subject: world.patient.account, pack: args.pack, slots: args.slots }
}

t.test('a recovery passes over a pack only if its own folder has given all of it up', async (t) => {
  const { world, subject } = stored()
  const directory = testDirectory(t)
  const keys = {
    directory,
    packs: { async getIntact() {} },
    async tagKey() {},
    tombstones: new Set(),
  }
  const patients = { labels: { async read() {} } }
  async function failures(...codes) {
    const missing = codes.map((code, i) => ({ record: world.recordId(NAMES[i]), version: 1, code }))
    const client = {
      log: { head: {}, chart: readChart(world.reader, subject) },
      page: { entries: [], missing },
      signer: () => ({ id: world.hospital.account }),
    }
    const { failed } = await restoreChart({ client, keys: { ...keys, patients } }, subject)
    return failed.map(({ code }) => code)
  }
  t.same(await failures(RECORD_LOST, RECORD_LOST), [RECORD_LOST])
  await writeRecoveryMark(directory, 'unfinished')
  t.same(await failures(RECORD_LOST, RECORD_LOST), [RECORD_LOST])
  await writeRecoveryMark(directory, 1_000n)
  t.same(await failures(RECORD_LOST, RECORD_LOST), [])
  t.same(await failures(RECORD_LOST, 'CLIENT_SHARES_TOO_FEW'), ['CLIENT_SHARES_TOO_FEW'])
})

for (const hasKeys of [true, false]) {
  t.test(`a declared loss is a sign of theft if the keys are here: ${hasKeys}`, async (t) => {
    const { world, pack, slots } = stored()
    const send = (call, args) =>
      t.equal(world.call(world.hospital, 'charts', call, args).code, 'OK')
    send('deal', { dealings: [{ pack, dealing: world.dealing(pack, 2, [1, 2, 3]) }] })
    send('acceptLoss', { pack, dealing: 2, slots: [] })
    const { client, show } = provingNode(world)
    show(1)
    const options = { directory: testDirectory(t), member: 1 }
    writeFileSync(join(options.directory, 'dealings'), '0\n')
    const entries = hasKeys ? slots.map((slot) => ({ slot })) : []
    const repair = new PackRepair(options, { client, packs: { getIntact: () => ({ entries }) } })
    t.capture(repair, 'dealOver', async () => true)
    const logged = Promise.withResolvers()
    const log = (_, line) => logged.resolve(line)
    const logger = { error: log, warn: log }
    await foreignDealingsTask(options, { client, repair, logger }).pass()
    const line = await logged.promise
    t.match(line, hasKeys ? /may be stolen/ : /was accepted/)
  })
}
