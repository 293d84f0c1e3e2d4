// Goal: 2.5 million events (a tenth unless at full size) of changes of members, snapshots and pruning break no invariant. Method: whole runs in one thread, the same seeds on every machine.
import t from 'tap'
import { runSeeds } from './fixed-seeds.ts'
import { bySize } from '../helpers/runner/size.ts'

// Many whole runs; the bound only ends a hang.
t.setTimeout(290_000)

t.test('changes of members, snapshots and pruning break no invariant', async (t) => runSeeds(t, { profiles: ['members', 'snapshots'], from: 1000, eventsMin: bySize({ usual: 250_000, full: 2_500_000 }) }))
