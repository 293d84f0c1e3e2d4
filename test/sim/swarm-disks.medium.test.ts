// Goal: 2.5 million events (a tenth unless at full size) of crashes and disks that lose, lie and flip break no invariant. Method: whole runs in one thread, the same seeds on every machine.
import t from 'tap'
import { runSeeds } from './fixed-seeds.ts'
import { bySize } from '../helpers/runner/size.ts'

// Many whole runs; the bound only ends a hang.
t.setTimeout(290_000)

t.test('crashes and bad disks break no invariant', async (t) => runSeeds(t,
  { profiles: ['disk', 'storage'], from: 320_000, seeds: bySize({ usual: 2, full: 6 }), ticks: 200 },
  { profiles: ['crash', 'storage', 'disk'], from: 1000, eventsMin: bySize({ usual: 250_000, full: 2_500_000 }) },
))
