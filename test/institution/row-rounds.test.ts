// Questions that share a call get their own answers, and none is older than its question.
import assert from 'node:assert/strict'
import { setImmediate } from 'node:timers/promises'
import * as fc from 'fast-check'
import t from 'tap'
import { EarlyLogs } from '../../gateway/core/early-logs.ts'
import { chartLock, WatchedLocks } from '../../gateway/core/locks.ts'
import { shareRows } from '../../institution/charts/row-rounds.ts'
import { fromHex } from '../../primitives/bytes.ts'
import { SteleError } from '../../primitives/error.ts'

const [A, B, LONG_LOG, FOREIGN] = ['a', 'b', 'c', 'd'].map((digit) => digit.repeat(64))
const refused = (code) => new SteleError({ code, message: code })

/** A chart's `originals` tells the height at which it was read. */
function fakeNode({ isOld = false } = {}) {
  const node = { height: 0, calls: [] }
  async function callSigned(method, params) {
    const { height } = node
    node.calls.push(params)
    await setImmediate()
    await setImmediate()
    const logOf = ({ subject }) => ({ head: null, rows: [], originals: height, home: subject })
    if (params.subject === FOREIGN) throw refused('RPC_NOT_FOUND')
    if (method === 'chart_changes') return logOf(params)
    if (isOld && params.charts) throw refused('RPC_PARAMS_INVALID')
    const charts = params.charts?.map((each) =>
      [A, B].includes(each.subject) ? logOf(each) : null,
    )
    return { height, values: params.keys, charts }
  }
  const client = { callSigned }
  return { node, client, rounds: shareRows(client) }
}

t.test('every answer is its own, and is read after its question', async () => {
  const step = fc.tuple(fc.constantFrom(A, B, LONG_LOG, FOREIGN), fc.nat(3))
  const property = fc.property(fc.array(step), fc.boolean(), async (steps, isOld) => {
    const { node, rounds } = fakeNode({ isOld })
    async function ask(id) {
      const height = ++node.height
      const [rows, log] = await Promise.all([
        rounds.values([id]),
        rounds.log(fromHex(id)).catch((error) => error),
      ])
      assert.deepEqual([rows.values, rows.height >= height], [[id], true])
      if (id === FOREIGN) assert.equal(log.code, 'RPC_NOT_FOUND')
      else assert.deepEqual([log.home, log.originals >= height], [id, true])
    }
    const asked = []
    for (const [id, turns] of steps) {
      asked.push(ask(id))
      for (let n = 0; n < turns; n++) await setImmediate()
    }
    await Promise.all(asked)
  })
  await fc.assert(property, { seed: 1, numRuns: 200 })
})

t.test('a round names each key and chart once', async (t) => {
  const { node, rounds } = fakeNode()
  await Promise.all([A, B, A].flatMap((id) => [rounds.values([id]), rounds.log(fromHex(id))]))
  const charts = [A, B].map((subject) => ({ subject, from: 0 }))
  t.same(node.calls, [{ keys: [A, B], charts, readBack: [] }])
})

t.test('an early read ends when a holder of the lock finishes', async (t) => {
  const locks = new WatchedLocks()
  const logs = new EarlyLogs({ locks, institution: fakeNode() })
  await locks.run(chartLock(A), () => Promise.all([logs.read(A), logs.read(B)]))
  t.equal(logs.current(A), undefined)
  await locks.run(chartLock(B), async () => t.match(await logs.current(B).log, { home: B }))
  t.equal(logs.current(B), undefined)
})

t.test('an early read that fails is logged by its code', async (t) => {
  const logger = { debug: t.captureFn(() => {}) }
  const logs = new EarlyLogs({ locks: new WatchedLocks(), institution: fakeNode(), logger })
  t.equal(await logs.read(FOREIGN), undefined)
  t.same(logger.debug.calls[0].args[0], { code: 'RPC_NOT_FOUND' })
})
