// The benchmarks `pace` and `endurance` at their smallest size, with a search index that batches.
import t from 'tap'
import { Cleanup } from '../../bench/cleanup.ts'
import { readOptions } from '../../bench/options.ts'
import { measureEndurance } from '../../bench/real-feed/endurance.ts'
import { measurePace } from '../../bench/real-feed/pace.ts'
import { sharedLauncher } from '../helpers/networks/shared-launcher.ts'
import { useSlowHeartbeat } from '../helpers/networks/up.ts'

t.setTimeout(0)
const SLOW = { timeout: 900_000 }
useSlowHeartbeat(t)
const { env } = process
env['STELE_NODE_FLAGS'] = env['STELE_NODE_FLAGS'].replace('short-life.js', '$&?batches')
const launch = sharedLauncher(t)
const { pace, endurance, opening } = readOptions(['--quick'])

/** Returns the value of each figure, by its name without the layout's. */
async function figuresOf(t, measure, options) {
  const cleanup = new Cleanup()
  t.teardown(() => cleanup.run())
  const rows = await measure({ ...options, launch }, opening.checkout, cleanup, (text) =>
    t.comment(text),
  )
  return Object.fromEntries(
    rows.map(({ figure, values }) => [figure.replace(/^.*?: /, ''), values[0]]),
  )
}

t.test('a steady feed shares its index transactions, and is compacted', SLOW, async (t) => {
  const figures = await figuresOf(t, measurePace, pace)
  t.ok(figures['transactions: charts.registerRound'] >= 1)
  t.ok(figures['transactions: search.publish'] > 0)
  t.ok(figures['transactions: search.publish'] < 0.5, 'fewer than one for two messages')
  t.ok(figures['transactions: charts.completeCompaction'] > 0)
  for (const name of [
    'state: charts.rows',
    'state at each node',
    'vault at all nodes',
    'custodian',
  ])
    t.ok(figures[name] > 0, name)
  const unnamed = Object.keys(figures).filter((name) => name.includes('prefix'))
  t.same(unnamed, [], 'every kind of row has a name')
})

t.test('charts equal their messages, and then a node prunes and another joins', SLOW, async (t) => {
  const figures = await figuresOf(t, measureEndurance, endurance)
  t.ok(figures['ledger at each node, period 5'] > 0)
  t.ok(figures['blocks pruned'] > 0)
  // So few blocks may be replayed first. test/e2e/snapshot.long.test.ts forces a snapshot.
  t.ok((figures['a node joins from a snapshot'] ?? figures['a node joins by replay']) > 0)
})
