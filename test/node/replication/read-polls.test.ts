import t from 'tap'
import { ReadPolls } from '../../../node/replication/read-polls.ts'
import { silentLogger as logger } from '../../../primitives/ports.ts'

t.test('a peer is polled only after it has agreed on its present connection', async (t) => {
  const listeners = []
  const answers = []
  const polled = []
  const configuration = { voters: [1, 2], outgoing: [] }
  const status = { id: 1, role: 'follower', term: 1, leader: 2, configuration }
  const polls = new ReadPolls(1, {
    driver: { isRunning: true, status, readIndex: async () => 7 },
    lines: { sendPoll: (node) => polled.push(node) },
    peers: { onConnection: (listener) => listeners.push(listener) },
    sync: { handle() {}, request: () => new Promise((resolve) => answers.push(resolve)) },
    clock: { monotonicMs: () => 0 },
    logger,
  })
  polls.serve()
  // The timer of an unanswered poll must get to fire.
  const keepAlive = setInterval(() => {}, 1_000)
  t.teardown(() => clearInterval(keepAlive))
  const replaceConnection = () => listeners.forEach((listener) => listener(2, {}))
  const agree = async () => answers.shift()()
  const read = () => polls.readIndex().then(() => polled.splice(0))

  t.same(await read(), [])
  await agree()
  t.same(await read(), [2])
  replaceConnection()
  t.same(await read(), [])
  replaceConnection()
  await agree()
  t.same(await read(), [], 'an answer on the former connection does not count')
  await agree()
  t.same(await read(), [2])
})
