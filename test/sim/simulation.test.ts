// Goal: the simulator is deterministic, its cluster works, and a fixed list of seeds breaks no invariant. Method: whole runs in this process.
import t from 'tap'
import { PROFILES, drawPlan } from './faults.ts'
import type { Fault, Profile } from './faults.ts'
import { shrink } from './shrink.ts'
import { Simulation, simulate } from './simulation.ts'
import type { SimResult } from './simulation.ts'
import { SimNetwork } from './network.ts'
import { Scheduler, mustSettle } from './scheduler.ts'

/** Seeds that once broke something, or nearly did. */
const FIXED: readonly (readonly [seed: number, ticks: number, profile: Profile])[] = [
  [65, 150, 'swarm'], // A restart counted as durable what a failed sync had left in the page cache.
  [4, 100, 'network'],
  [10_040_028, 200, 'swarm'], // The simulated disk took back whole writes for a lost one they had covered in part.
]

const run = (simulation: Simulation): Promise<SimResult> => new Promise((resolve) => { setImmediate(() => resolve(simulation.run())) })

// Many whole runs; the bound only ends a hang.
t.setTimeout(300_000)

t.test('promises cannot be settled by hand inside a promise, and it says so', async (t) => {
  t.throws(mustSettle, { message: /macrotask/ })
})

t.test('equal seeds give equal traces, other seeds and profiles others', async (t) => {
  const traces = new Set<string>()
  // A run of `behind` takes as long as all others together.
  const profiles = PROFILES.filter((profile) => profile !== 'behind')
  for (const profile of profiles) {
    const first = await simulate(drawPlan(8, 30, profile))
    const second = await simulate(drawPlan(8, 30, profile))
    t.same(second, first, `${profile}: trace ${first.traceHash}, ${first.events} events`)
    traces.add(first.traceHash)
  }
  traces.add((await simulate(drawPlan(7, 30, 'calm'))).traceHash)
  t.equal(traces.size, profiles.length + 1)
})

t.test('a narrow line refuses appends when too many wait, gives up old words for new ones, and whoever comes back is told of', async (t) => {
  const scheduler = new Scheduler()
  const network = new SimNetwork(scheduler, 1, 1000)
  const join = (node: number, other: number): ReturnType<SimNetwork['attach']> => network.attach({ node, alive: true, pausedUntil: 0 }, [other], () => true, () => undefined)
  const [heard, changes]: [number[], boolean[]] = [[], []]
  const one = join(1, 2)
  one.onPeerChange((_node, connected) => { changes.push(connected) })
  t.equal(one.send(2, 'control', new Uint8Array(2)), false, 'nobody is there yet')
  join(2, 1).onMessage((_from, channel, frame) => { if (channel === 'control') heard.push(frame[1]!) })
  t.equal(Array.from({ length: 20 }, () => one.send(2, 'append', new Uint8Array(100))).filter((taken) => taken).length, 16)
  for (let word = 0; word < 70; word++) one.send(2, 'control', Uint8Array.of(1, word))
  while (scheduler.step(1e9) !== undefined);
  t.same(heard, [0, ...Array.from({ length: 63 }, (_, i) => i + 7)])
  t.same(changes, [true])
})

t.test('without faults a cluster commits what it is given, certifies and answers', async (t) => {
  const result = await simulate({ ...drawPlan(3, 40, 'calm'), nodes: 4 })
  t.equal(result.violation, undefined)
  t.ok(result.committed > 20 && result.certified > 10 && result.leaders >= 1, `${result.committed} entries, final to ${result.certified}`)
})

t.test('seeds that once broke an invariant break none', async (t) => {
  for (const [seed, ticks, profile] of FIXED) t.equal((await simulate(drawPlan(seed, ticks, profile))).violation, undefined, `seed ${seed} ${profile}`)
})

t.test('the swarm harms files of the ledger too', async (t) => {
  t.ok(Array.from({ length: 20 }, (_, seed) => drawPlan(seed, 200, 'swarm')).some(({ faults }) => faults.some(({ kind }) => kind === 'spoil')))
})

t.test('faults that overlap do not end each other early', async (t) => {
  const cut = { kind: 'cut', lines: [[1, 3]] } as const
  const faults = [{ kind: 'kill', at: 1e6, node: 2, downUs: 5e6 }, { kind: 'kill', at: 2e6, node: 2, downUs: 1e6 }, { ...cut, at: 1e6, forUs: 5e6 }, { ...cut, at: 2e6, forUs: 1e6 }] as const
  const simulation = new Simulation({ ...drawPlan(1, 80, 'calm'), nodes: 3, submitUs: 1e6, readUs: 1e6, faults })
  const seen: unknown[] = []
  for (const at of [4e6, 7e6]) simulation.scheduler.schedule(at, undefined, () => { seen.push([simulation.node(2).state, simulation.network.cut.size]) })
  t.equal((await run(simulation)).violation, undefined)
  t.same(seen, [['down', 1], ['up', 0]])
})

t.test('a node whose state has lost what a client was told is noticed', async (t) => {
  const simulation = new Simulation({ ...drawPlan(1, 60, 'calm'), nodes: 3, submitUs: 100_000, readUs: 1e6, retry: 0, faults: [{ kind: 'kill', at: 4e6, node: 2, downUs: 1e5 }] })
  simulation.scheduler.schedule(4e6, undefined, () => { simulation.node(2).database.transactions.delete(simulation.invariants.acknowledged.keys().next().value!) })
  t.match(await run(simulation), { violation: { claim: 'no acknowledged transaction is lost', details: { node: 2 } } })
})

t.test('a storage fault leads into repair, and out of it', async (t) => {
  const plan = { ...drawPlan(1, 100, 'calm'), submitUs: 100_000, nodes: 3, faults: [2, 5].flatMap((second) => [{ kind: 'lie', at: second * 1e6, node: 2 } as const, { kind: 'crash', at: (second + 2) * 1e6, node: 2, downUs: 1e5 } as const]) }
  const simulation = new Simulation(plan)
  const result = await run(simulation)
  t.equal(result.violation, undefined)
  t.ok(simulation.node(2).disk.counts.lies > 0 && simulation.node(2).harmed, 'the disk has taken back what it called durable')
  t.ok(result.repairs > 0, 'and the node has repaired itself')
  t.equal(result.halted, 0, 'and takes part again')
})

t.test('members change, by the production contract: learners become voters, voters are replaced and removed, the leader among them', async (t) => {
  const faults = [['replace', 0], ['replace', 1], ['replace', 2], ['add', 4], ['remove', 1]].map(([operation, which], i) => ({ kind: 'change', at: (2 + 3 * i) * 1e6, operation, which }) as Fault)
  const result = await simulate({ ...drawPlan(2, 200, 'calm'), nodes: 3, spares: 4, submitUs: 100_000, faults })
  t.equal(result.violation, undefined)
  t.equal(result.changes, 3 * 4 + 2 + 2, 'replacing takes learn, swap, leave and drop; adding learn and promote; removing demote and drop')
})

t.test('a node that was away while the others pruned comes back by a snapshot', async (t) => {
  const faults = [{ kind: 'kill', at: 1e6, node: 2, downUs: 8e6 }, { kind: 'cut', at: 1e6, lines: [[1, 2], [2, 1], [2, 3], [3, 2]], forUs: 8e6 }] as const
  const result = await simulate({ ...drawPlan(1, 120, 'calm'), nodes: 3, snapshotBlocks: 5, keepBlocks: 0, segmentBytes: 5 * 4096, submitUs: 10_000, faults })
  t.equal(result.violation, undefined)
  t.ok(result.joins > 0, `${result.joins} snapshots taken, ${result.committed} entries`)
})

t.test('a failing run is cut down to the faults that matter', async (t) => {
  // No bug is needed: a majority that loses what it called durable is beyond what the design promises, and must be noticed.
  const plan = drawPlan(11, 20, 'crash')
  const failed = { ...(await simulate(plan)), violation: { claim: 'none of the runs breaks this', details: {}, atMs: 0, phase: '' } }
  const { keep, runs } = await shrink(plan, failed, { runsMax: 3 })
  t.equal(keep.length, plan.faults.length, 'nothing is dropped when the failure does not come again')
  t.ok(runs <= 3)
  const told: number[] = []
  t.equal((await shrink(plan, failed, { timeMaxMs: 0 })).runs, 0, 'no run begins once the time is over')
  await shrink(plan, failed, { runsMax: 1, onProgress: ({ runs, kept, drawn }) => { told.push(runs, kept, drawn) } })
  t.same(told, [1, plan.faults.length, plan.faults.length], 'and each run is told')
})
