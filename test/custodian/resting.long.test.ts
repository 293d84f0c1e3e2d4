// A running custodian asks its node for work only after a change.
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import t from 'tap'
import { parseCustodianConfig } from '../../custodian-api/config/config.ts'
import { Custodian } from '../../custodian/custodian.ts'
import { SteleError } from '../../primitives/error.ts'
import { silentLogger as logger } from '../../primitives/ports.ts'
import { seed, testGenesis } from '../client/fake-node.ts'
import { shortFolder } from '../helpers/custodian-door.ts'
import { custodianAddOns } from '../helpers/networks/add-ons.ts'

const failure = (code) => new SteleError({ code, message: code })

t.test('a new cursor makes a custodian look for erasures, repairs and tag keys', async (t) => {
  const answers = {
    chart_erasures: { count: 0, last: null },
    custody_repairs: { state: '', items: [] },
    family_tagKeyRequests: { items: [] },
  }
  const asked = new Set()
  const sinceChange = new Set()
  let cursor = 'a'
  let quietRounds = 0
  async function request(method, params) {
    if (method === 'custody_wait') {
      quietRounds = params().after === cursor && asked.size === 0 ? quietRounds + 1 : 0
      asked.clear()
      return { cursor }
    }
    if (!(method in answers)) throw failure('RPC_NOT_FOUND')
    asked.add(method)
    sinceChange.add(method)
    return answers[method]
  }
  const text = 'version: 1\nmember: 1\ngenesis: g\nrpc: http://127.0.0.1:1\noperator: o\ndataDir: d'
  const config = parseCustodianConfig(text, join(shortFolder(t), 'c.yaml'))
  const operator = { sign: seed(1), seal: seed(1) }
  const custodian = new Custodian(
    { config, genesis: testGenesis(), operator, masterKey: seed(4) },
    {
      logger,
      addOns: await custodianAddOns(),
      transport: { name: 'the node', request, close: async () => {} },
    },
  )
  t.teardown(() => custodian.stop())
  await custodian.start()
  // Polling would make a request in at least every second round, so this would never end.
  const hasRested = () => quietRounds >= 3
  while (!hasRested()) await sleep(10)
  sinceChange.clear()
  cursor = 'b'
  quietRounds = 0
  while (!hasRested()) await sleep(10)
  t.strictSame([...sinceChange].sort(), Object.keys(answers))
})
