// The gateway's mark against a real custodian's socket, also while the custodian is down.
import { randomBytes } from 'node:crypto'
import { cpSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import * as fc from 'fast-check'
import t from 'tap'
import { CustodianKeys } from '../../../custodian/stores/master-key.ts'
import { CustodianDoorClient } from '../../../custodian-api/socket-client.ts'
import { CustodianDoor } from '../../../custodian/server/socket-server.ts'
import { Clients } from '../../../gateway/clients/clients.ts'
import { COMPARED, GatewayMark } from '../../../gateway/clients/mark.ts'
import { RESTORING } from '../../../gateway/database/rows.ts'
import { GatewayContext } from '../../../gateway/core/context.ts'
import { Grants } from '../../../gateway/oauth/grants.ts'
import { Position } from '../../../gateway/rollback/position.ts'
import { silentLogger as logger } from '../../../primitives/ports.ts'
import { eventually } from '../../helpers/dev.ts'
import { testDirectory } from '../../helpers/directory.ts'
import { withoutLedger } from '../../helpers/networks/without-ledger.ts'

t.setTimeout(120_000)
const LOST = { code: 'GATEWAY_DATA_LOST' }
const WAITING = { code: 'GATEWAY_UNAVAILABLE' }
const root = testDirectory(t)
const file = (name) => join(root, name)
const keys = new CustodianKeys({ directory: file('custodian') }, randomBytes(32))
const custodian = new CustodianDoor({ socket: file('s') }, withoutLedger({ keys, logger }))
await keys.start()
t.teardown(() => custodian.stop())

async function gatewayIn(t, dataDir, masterKey = randomBytes(32)) {
  const door = new CustodianDoorClient({ socket: file('s') })
  const context = new GatewayContext(
    { dataDir, file, clients: [] },
    { institution: { custodian: door }, masterKey, logger },
  )
  t.teardown(() => context.stop().then(() => door.close()))
  const clients = context.service(Clients)
  const mark = context.service(GatewayMark)
  return { context, clients, mark, masterKey }
}

async function asOlderRelease(context) {
  await (await context.store('callers')).put('client lab', {})
  writeFileSync(file(`${context.config.dataDir}/key.json`), '{}')
}

t.test('gateways of an older release adopt the mark, and an empty one is refused', async (t) => {
  await custodian.start()
  for (const name of ['older', 'second older']) {
    const { context, mark } = await gatewayIn(t, name)
    await asOlderRelease(context)
    await mark.start()
    t.same(mark.faults(), [])
  }
  const { mark } = await gatewayIn(t, 'empty')
  await t.rejects(mark.start(), LOST)
  await t.rejects(mark.start(), LOST, 'also at the next start')
  writeFileSync(file(`empty/${RESTORING}`), '')
  await t.rejects(mark.start(), { message: /interrupted/ })
})

t.test('without its custodian, an empty gateway starts but admits nobody', async (t) => {
  await custodian.stop()
  const { mark } = await gatewayIn(t, 'early')
  await mark.start()
  await t.rejects(mark.require(), WAITING)
  await custodian.start()
  await t.rejects(mark.require(), LOST)
})

t.test('a restored gateway admits registered clients only with their newest keys', async (t) => {
  await custodian.start()
  const entry = (revision) => ({ settings: { id: 'lab', keys: `key ${revision}` }, revision })
  const first = await gatewayIn(t, 'first')
  await asOlderRelease(first.context)
  await first.mark.start()
  await first.clients.put(entry(1))
  cpSync(file('first'), file('restored'), { recursive: true })
  rmSync(file(`restored/${COMPARED}`), { recursive: true })
  await first.clients.put(entry(2))
  await first.mark.clientsChanged()
  await first.context.stop()

  await custodian.stop()
  const { mark, clients } = await gatewayIn(t, 'restored', first.masterKey)
  await mark.start()
  await t.resolves(mark.require())
  await t.rejects(mark.require(true), WAITING)
  await custodian.start()
  await eventually(
    () => mark.require(true).catch((error) => error),
    (error) => error === undefined,
  )
  t.equal(clients.get('lab').keys, 'key 2')
})

t.test(
  'every rollback is noticed and ends older tokens, and no restart is taken for one',
  async (t) => {
    await custodian.start()
    const step = fc.constantFrom('write', 'write', 'copy', 'restart', 'back', 'back while running')
    const runs = await fc.sample(fc.array(step, { minLength: 14, maxLength: 14 }), {
      seed: 1,
      numRuns: 3,
    })
    for (const [run, steps] of runs.entries()) {
      const name = `run ${run}`
      const masterKey = randomBytes(32)
      const replace = (from, to) => {
        rmSync(file(to), { recursive: true, force: true })
        cpSync(file(from), file(to), { recursive: true })
      }
      let context
      const position = () => context.service(Position)
      const start = async () => {
        context = (await gatewayIn(t, name, masterKey)).context
        await position().load()
        position().allowComparison()
        await position().require()
      }
      const newToken = async () => {
        const grants = context.service(Grants)
        const token = grants.mint('RefreshToken', await grants.create({}))
        await grants.put(token, { kind: 'RefreshToken', exp: 2 ** 32 })
        return token
      }
      const works = async (token) => !!(await context.service(Grants).find('RefreshToken', token))
      await start()
      let copied
      for (const each of ['copy', ...steps]) {
        if (each === 'write') await (await context.store('things')).put('thing', run)
        else if (each === 'copy') {
          copied = await newToken()
          replace(name, `${name} copy`)
        } else if (each === 'restart') {
          const token = await newToken()
          await (await context.store('things')).delete('thing')
          await start()
          t.same([position().isRebuilding, await works(token)], [false, true], each)
        } else {
          const things = await context.store('things')
          await things.put(`after ${copied}`, run)
          if (each === 'back') await position().advance()
          replace(`${name} copy`, name)
          if (each === 'back while running') {
            await t.rejects(things.get(`after ${copied}`), { code: 'GATEWAY_DATA_OLD' })
            await position().handOver()
          }
          await start()
          t.same([position().isRebuilding, await works(copied)], [true, false], each)
          await position().endRebuilding()
        }
      }
    }
  },
)
