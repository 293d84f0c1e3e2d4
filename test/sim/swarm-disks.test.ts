// Goal: 2.5 million events (a tenth in the short tier) of crashes and disks that lose, lie and flip break no invariant. Method: whole runs in one thread, the same seeds on every machine.
import t from 'tap'
import { runSeeds } from './fixed-seeds.ts'
import { byTier } from '../helpers/tier.ts'

// Many whole runs; the bound only ends a hang.
t.setTimeout(290_000)

/** Regression seeds: each once violated an invariant. */
const FOUND = [100042, 100152, 100592, 101308, 101389, 200557, 200926, 500055, 700698, 900328, 1000195]

t.test('crashes and bad disks break no invariant', async (t) => runSeeds(t,
  ...byTier({ short: FOUND.slice(0, 1), long: FOUND }).map((from) => ({ profiles: ['swarm'], from, seeds: 1, ticks: 200 }) as const),
  { profiles: ['disk', 'storage'], from: 320_000, seeds: byTier({ short: 2, long: 6 }), ticks: 200 },
  { profiles: ['crash', 'storage', 'disk'], from: 1000, eventsMin: byTier({ short: 250_000, long: 2_500_000 }) },
))
