// The simulator's seeds that once violated an invariant, and its slowest profile.
import t from 'tap'
import { runSeeds } from './fixed-seeds.ts'

t.setTimeout(600_000)

const FOUND = [
  100042, 100152, 100592, 101308, 101389, 200557, 200926, 500055, 700698, 900328, 1000195,
]
const runOf = (seed) => ({ profiles: ['swarm'], from: seed, seeds: 1, ticks: 200 })

t.test('crashes and bad disks that once broke an invariant break none', (t) =>
  runSeeds(t, ...FOUND.map(runOf)),
)

t.test(
  'a node that the quorum needs catches up over a narrow line, which the leader once filled with probes',
  (t) => runSeeds(t, ...[2001227, 2001347].map(runOf)),
)

t.test('the first seed of the profile `behind` breaks no invariant', (t) =>
  runSeeds(t, { profiles: ['behind'], from: 1, seeds: 1 }),
)
