// Goal: no seed of a fixed list breaks an invariant, of every profile a few and of the swarm's mixture 2.5 million events (a tenth unless at full size). Method: whole runs in one thread, the same ones on every machine.
import t from 'tap'
import { PROFILES } from './faults.ts'
import { runSeeds } from './fixed-seeds.ts'
import { bySize } from '../helpers/runner/size.ts'

// Many whole runs; the bound only ends a hang.
t.setTimeout(290_000)

t.test('the first seeds of every profile, and the mixture, break no invariant', async (t) => {
  // A run of `behind` takes as long as all others together, so it is in regressions.long.test.ts.
  await runSeeds(t, ...PROFILES.filter((profile) => profile !== 'behind').map((profile) => ({ profiles: [profile], from: 1, seeds: bySize({ usual: 1, full: 4 }) })), { profiles: ['swarm'], from: 1000, eventsMin: bySize({ usual: 250_000, full: 2_500_000 }) })
})
