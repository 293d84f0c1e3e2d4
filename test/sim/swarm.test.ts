// Goal: no seed of a fixed list breaks an invariant, of every profile a few and of the swarm's mixture 2.5 million events (a tenth in the short tier). Method: whole runs in one thread, the same ones on every machine.
import t from 'tap'
import { PROFILES } from './faults.ts'
import { runSeeds } from './fixed-seeds.ts'
import { byTier } from '../helpers/tier.ts'

// Many whole runs; the bound only ends a hang.
t.setTimeout(290_000)

t.test('the first seeds of every profile, and the mixture, break no invariant', async (t) => {
  // A run of `behind` takes as long as all others together; the mixture has some.
  await runSeeds(t, ...PROFILES.map((profile) => ({ profiles: [profile], from: 1, seeds: byTier(profile === 'behind' ? { short: 0, long: 1 } : { short: 1, long: 4 }) })), { profiles: ['swarm'], from: 1000, eventsMin: byTier({ short: 250_000, long: 2_500_000 }) })
})
