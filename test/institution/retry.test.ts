// Goal: an import's step outlasts a passing fault, but ends in an outage whatever error it meets.
import t from 'tap'
import { retry } from '../../institution/core/retry.ts'
import { SteleError } from '../../primitives/error.ts'

const busy = new SteleError({ code: 'CUSTODIAN_REFUSED', message: 'later', retryable: true })

/** A client of one node, which gives this answer to every ping. */
function clientOf(info) {
  const transport = { nodes: () => [transport], request: async () => info }
  return { transport, nowMs: Date.now }
}

t.test('a step that keeps failing asks the nodes whether the network is down', async (t) => {
  const down = clientOf({ outage: { lacks: 'finality', sinceMs: 1 } })
  let failuresLeft = 8
  const recovering = async () => (failuresLeft-- > 0 ? Promise.reject(busy) : 'stored')
  await Promise.all([
    t.rejects(
      retry(down, () => Promise.reject(busy), Date.now() + 20_000),
      { code: 'CLIENT_NETWORK_DOWN' },
    ),
    t.resolveMatch(retry(clientOf({}), recovering), /^stored$/),
  ])
})
