// The watch wakes background work after a change, and in every round if the node cannot be watched.
import t from 'tap'
import { watchNodeTask } from '../../custodian/server/watch-node.ts'
import { Changes } from '../../host/changes.ts'
import { SteleError } from '../../primitives/error.ts'
import { silentLogger as logger } from '../../primitives/ports.ts'

const failure = (code) => new SteleError({ code, message: code })

/** Gives the answers in turn. Returns the cursor of each call, and the notifications before it. */
async function callsFor(answers) {
  const changes = new Changes()
  const calls = []
  async function callSigned(_method, { after }) {
    const cursor = answers[calls.length]
    calls.push([after, changes.count])
    if (cursor instanceof Error) throw cursor
    return { cursor }
  }
  const task = watchNodeTask(1, { client: { callSigned }, changes, logger })
  while (calls.length <= answers.length) await task.pass()
  return calls
}

t.test('only a new cursor wakes the work', async (t) => {
  t.strictSame(await callsFor(['a', 'a', 'a', 'b']), [
    [undefined, 0],
    ['a', 1],
    ['a', 1],
    ['a', 1],
    ['b', 2],
  ])
})

t.test('each round wakes the work while the node is down or has no leader', async (t) => {
  const down = failure('CLIENT_UNREACHABLE')
  t.strictSame(await callsFor(['a', down, null, null, 'a']), [
    [undefined, 0],
    ['a', 1],
    [undefined, 2],
    [undefined, 3],
    [undefined, 4],
    ['a', 5],
  ])
})

t.test('an older node is polled, and is watched once it has been upgraded', async (t) => {
  t.strictSame(await callsFor([failure('RPC_METHOD_UNKNOWN'), 'a']), [
    [undefined, 0],
    [undefined, 61],
    ['a', 62],
  ])
})
