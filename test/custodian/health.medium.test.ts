// The check of the node that the custodian's and the gateway's probes share.
import { once } from 'node:events'
import { createServer } from 'node:http'
import { text } from 'node:stream/consumers'
import t from 'tap'
import { institutionAccount } from '../../client/account.ts'
import { chainFromGenesis, createClient, fallback, http } from '../../client/index.ts'
import { checkNode } from '../../institution/core/health-checks.ts'
import { seed, testGenesis } from '../client/fake-node.ts'

t.test('a probe does not wait for every node of a network that hangs', async (t) => {
  let asked = 0
  // The look for an outage asks all nodes at once, so only the probe's own reads count.
  const server = createServer(async (request) => {
    if ((await text(request)).includes('chart_erasures')) asked++
  }).listen(0, '127.0.0.1')
  t.teardown(() => server.close().closeAllConnections())
  await once(server, 'listening')
  const nodes = Array.from({ length: 4 }, () => http(`http://127.0.0.1:${server.address().port}`))
  const chain = chainFromGenesis(testGenesis())
  const account = institutionAccount(chain.id, 1, seed(1))
  const client = createClient({ transport: fallback(nodes), chain, account })
  t.match(await checkNode(client), { ok: false, text: /^CLIENT_TIMED_OUT: / })
  t.ok(asked > 0 && asked < nodes.length, `${asked} nodes were asked`)
})
