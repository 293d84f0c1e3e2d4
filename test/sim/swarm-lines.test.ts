// Goal: 2.5 million events (a tenth in the short tier) of bad lines, changing leaders, reads and a liar break no invariant. Method: whole runs in one thread, the same seeds on every machine.
import t from 'tap'
import { runSeeds } from './fixed-seeds.ts'
import { byTier } from '../helpers/tier.ts'

// Many whole runs; the bound only ends a hang.
t.setTimeout(290_000)

t.test('bad lines, changing leaders, reads and a lying node break no invariant', async (t) => runSeeds(t, { profiles: ['network', 'leaders', 'reads', 'liar'], from: 1000, eventsMin: byTier({ short: 250_000, long: 2_500_000 }) }))

t.test('a node that the quorum needs catches up over a narrow line, which the leader once filled with probes', async (t) => {
  await runSeeds(t, ...byTier({ short: [2001227], long: [2001227, 2001347] }).map((from) => ({ profiles: ['swarm' as const], from, seeds: 1, ticks: 200 })))
})
