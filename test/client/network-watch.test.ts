// The gateway's watches of its node and of the network cost one request between them.
import t from 'tap'
import { failedChecks } from '../../client/portal/network-watch.ts'

t.test('callers share an open request, but never a finished one or another signal', async (t) => {
  let requests = 0
  const node = { request: async () => ({ unready: [`answer ${++requests}`] }) }
  const { signal } = new AbortController()
  const together = await Promise.all([
    failedChecks(node, signal),
    failedChecks(node, signal),
    failedChecks(node, new AbortController().signal),
  ])
  t.strictSame(together, [['answer 1'], ['answer 1'], ['answer 2']])
  t.strictSame(await failedChecks(node, signal), ['answer 3'])
})
