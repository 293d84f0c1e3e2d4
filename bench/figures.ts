import { join as joinPath } from 'node:path'
import type { Transaction } from '../primitives/transaction.ts'
import { measureCatchUp } from './catch-up.ts'
import type { VERIFIED } from './ceiling.ts'
import type { Cleanup } from './cleanup.ts'
import { fundPayers, PAYERS } from './coin.ts'
import { accessRequests, checkPermitted, setScene } from './decisions.ts'
import type { EtcdFigures } from './etcd-figures.ts'
import { electionTimeoutMs, measureFailover } from './failover.ts'
import { measureGrowth } from './growth.ts'
import { measureIdle } from './idle.ts'
import { measureJoin } from './join.ts'
import { measureLatency, PAUSE_MS } from './latency.ts'
import type { Latency } from './latency.ts'
import { contentBytes, median, writtenBytes } from './measure.ts'
import type { BenchNetwork } from './network.ts'
import type { NodeFigureName, Sizes } from './options.ts'
import { POLICY_RULES, votePolicyIn } from './policy.ts'
import { readsPerSecond, startEcho } from './reads.ts'
import type { Row } from './report.ts'
import { BATCHED, offerLoad, SINGLE } from './throughput.ts'
import type { Offer, Throughput } from './throughput.ts'
import { enrolments } from './transactions.ts'
import type { Institutions } from './transactions.ts'

/** What every figure may use. `ceiling` is there when it was asked for. */
export interface Bench {
  readonly network: BenchNetwork
  readonly institutions: Institutions
  readonly sizes: Sizes
  readonly cleanup: Cleanup
  readonly etcd: EtcdFigures | undefined
  readonly say: (text: string) => void
  readonly note: (text: string) => void
  /** Verifications per second that the machine has for each node. */
  readonly ceiling: Readonly<Record<keyof typeof VERIFIED, number>> | undefined
}

const NO_ETCD = 'etcd is not installed, or --no-etcd was given'
const LOAD = 'signed transactions committed'

/** Runs before latency is taken: a node that has just started compiles its code while it works, for some ten thousand blocks. */
const WARM_UP_RUNS = 24

/** Runs one after another, each after the one before has ended. */
async function repeat<T>(runs: number, run: () => Promise<T>): Promise<T[]> {
  const values: T[] = []
  for (let i = 0; i < runs; i++) values.push(await run())
  return values
}

async function idle({ network, sizes }: Bench): Promise<Row[]> {
  const { residentMiB, cpuPercent } = await measureIdle(network, sizes.idleSeconds)
  return [
    { figure: `memory per idle node, after ${sizes.idleSeconds} s`, unit: 'MiB', values: residentMiB, goal: { atMost: 150 } },
    { figure: 'CPU per idle node, share of one core', unit: '%', values: cpuPercent },
  ]
}

async function latency({ network, institutions, sizes, etcd }: Bench): Promise<Row[]> {
  const cold = await measureLatency(network, enrolments(institutions, sizes.writes), 'committed')
  for (let i = 1; i < WARM_UP_RUNS; i++) await measureLatency(network, enrolments(institutions, sizes.writes), 'committed')
  const [socket, paused, http, final]: [Latency[], Latency[], Latency[], Latency[]] = [[], [], [], []]
  for (let run = 0; run < sizes.runs; run++) {
    socket.push(await measureLatency(network, enrolments(institutions, sizes.writes), 'committed', 'WebSocket'))
    paused.push(await measureLatency(network, enrolments(institutions, sizes.writes), 'committed', 'WebSocket', PAUSE_MS))
    http.push(await measureLatency(network, enrolments(institutions, sizes.writes), 'committed'))
    final.push(await measureLatency(network, enrolments(institutions, sizes.writes), 'final'))
  }
  const row = (name: string, runs: readonly Latency[], part: 'p50' | 'p99', puts = etcd?.[part]): Row => ({
    figure: `${name}, ${part}`, unit: 'ms', values: runs.map((run) => run[part]),
    ...(etcd === undefined ? { missing: NO_ETCD } : { reference: { name: `etcd put over ${etcd.latencyOver}, ${part}`, values: puts! } }),
  })
  const committed = ([['a WebSocket', socket], ['HTTP', http]] as const).flatMap(([way, runs]) => (['p50', 'p99'] as const).map((part) => ({ ...row(`commit latency, one client over ${way}`, runs, part), goal: { ratioAtMost: 1.5 } })))
  return [
    { ...row(`commit latency, one client over a WebSocket that pauses ${PAUSE_MS} ms after each write`, paused, 'p50', etcd?.pausedP50), goal: { ratioAtMost: 1.5 } },
    ...committed, row('final latency, one client over HTTP', final, 'p50'), row('final latency, one client over HTTP', final, 'p99'),
    { figure: `commit latency over HTTP, first ${sizes.writes} writes after startup, p50`, unit: 'ms', values: [cold.p50] },
  ]
}

async function throughput(bench: Bench): Promise<Row[]> {
  const { network, institutions, sizes, etcd, note } = bench
  const load = (offer: Offer, count: number) => () => offerLoad(network, enrolments(institutions, count), offer)
  await load(BATCHED, sizes.transactions)() // Warms the code up.
  const data = network.nodes.map(({ process }) => joinPath(process.folder, 'data'))
  const before = data.map(contentBytes)
  const writtenBefore = network.nodes.map(({ process }) => writtenBytes(process.pid))
  const batched = await repeat(sizes.runs, load(BATCHED, sizes.transactions))
  const perTransaction = (bytes: number): number => bytes / (sizes.runs * sizes.transactions)
  const kept = data.map((directory, i) => perTransaction(contentBytes(directory) - before[i]!))
  const written = network.nodes.map(({ process }, i) => perTransaction(writtenBytes(process.pid) - writtenBefore[i]!))
  const single = await repeat(sizes.runs, load(SINGLE, Math.ceil(sizes.transactions / 2)))
  noteLoad(batched, single, note)
  const values = batched.map(({ perSecond }) => perSecond)
  const ofCeiling = (way: keyof typeof VERIFIED, figure: string): Row => ({
    figure: `batched throughput ${figure}`, unit: '/s', values, ...(bench.ceiling === undefined ? { missing: 'add --only ceiling to measure it' } : { reference: { name: 'verifications per node', values: [bench.ceiling[way]] } }),
  })
  return [
    { figure: `${LOAD}, ${BATCHED.batch} per request`, unit: '/s', values, goal: { ratioAtLeast: 1 }, ...(etcd === undefined ? { missing: NO_ETCD } : { reference: { name: `etcd puts over gRPC, ${etcd.openPuts} in flight`, values: etcd.grpc } }) },
    { figure: `${LOAD}, 1 per request`, unit: '/s', values: single.map(({ perSecond }) => perSecond), ...(etcd === undefined ? { missing: NO_ETCD } : { reference: { name: 'etcd puts over its HTTP gateway, same client', values: etcd.gateway } }) },
    { ...ofCeiling('oneByOne', 'against single signature verification'), goal: { ratioAtLeast: 0.5 } },
    ofCeiling('together', 'against batch signature verification'),
    { figure: 'CPU time per 1,000 transactions and node', unit: 's', values: batched.flatMap(({ nodeCpu }) => nodeCpu) },
    { figure: 'disk space per transaction and node', unit: 'bytes', values: kept },
    { figure: 'disk writes per transaction and node', unit: 'bytes', values: written },
  ]
}

function noteLoad(batched: readonly Throughput[], single: readonly Throughput[], note: (text: string) => void): void {
  const cpu = (runs: readonly Throughput[]): string => median(runs.map(({ generatorCpu }) => generatorCpu)).toFixed(3)
  const perBlock = median(batched.map(({ blocks, seconds, perSecond }) => (seconds * perSecond) / blocks))
  const refused = batched.reduce((sum, run) => sum + run.refused, 0)
  note(`The load generator used ${cpu(batched)} CPU seconds per 1,000 transactions in batches, ${cpu(single)} for single requests, on the same cores. Signing and encoding are not timed.`)
  note(`In batches, ${Math.round(perBlock)} transactions per block (median); ${refused} calls were rejected as over capacity and retried.`)
}

async function decisions({ network, institutions, sizes }: Bench, figure = 'access decisions committed'): Promise<Row[]> {
  const scene = await setScene(network, institutions)
  const decide = async (): Promise<number> => {
    const requests = accessRequests(scene, sizes.decisions)
    const { perSecond } = await offerLoad(network, requests, BATCHED)
    await checkPermitted(scene, requests)
    return perSecond
  }
  await decide() // Warms the code up.
  const runs = await repeat(sizes.runs, async () => [(await offerLoad(network, enrolments(institutions, sizes.decisions), BATCHED)).perSecond, await decide()] as const)
  return [{ figure, unit: '/s', values: runs.map(([, decided]) => decided), goal: { ratioAtLeast: 0.8 }, reference: { name: `${LOAD}, alternating runs`, values: runs.map(([committed]) => committed) } }]
}

async function coin({ network, institutions, sizes }: Bench): Promise<Row[]> {
  const transfers = await fundPayers(network, institutions)
  const rate = async (load: Transaction[]): Promise<number> => (await offerLoad(network, load, BATCHED)).perSecond
  const both = async () => [await rate(enrolments(institutions, sizes.transactions)), await rate(transfers(sizes.transactions))] as const
  await both() // Warms the code up.
  const runs = await repeat(sizes.runs, both)
  return [{ figure: `coin transfers committed, from ${PAYERS} accounts`, unit: '/s', values: runs.map(([, paid]) => paid), goal: { ratioAtLeast: 0.8 }, reference: { name: `${LOAD}, alternating runs`, values: runs.map(([plain]) => plain) } }]
}

async function policy(bench: Bench): Promise<Row[]> {
  await votePolicyIn(bench.network, bench.institutions)
  return decisions(bench, `access decisions committed under ${POLICY_RULES} Cedar rules`)
}

async function reads({ network, sizes, cleanup }: Bench): Promise<Row[]> {
  const echo = await startEcho(cleanup)
  const node = network.nodes[0]!.process.rpc
  const measured: number[] = []
  const reference: number[] = []
  for (let run = 0; run < sizes.runs; run++) {
    reference.push(await readsPerSecond(echo, sizes.readSeconds))
    measured.push(await readsPerSecond(node, sizes.readSeconds))
  }
  return [{ figure: 'JSON-RPC reads (chain_head)', unit: '/s', values: measured, reference: { name: 'bare Fastify echo', values: reference }, goal: { ratioAtLeast: 0.5 } }]
}

async function catchUp({ network, institutions, sizes }: Bench): Promise<Row[]> {
  const runs = await repeat(Math.min(3, sizes.runs), () => measureCatchUp(network, institutions, sizes.transactions))
  return [{
    figure: 'catch-up after downtime, transactions', unit: '/s', values: runs.map(({ caughtUpPerSecond }) => caughtUpPerSecond), goal: { ratioAtLeast: 5 },
    reference: { name: 'commit rate during the downtime', values: runs.map(({ committedPerSecond }) => committedPerSecond) },
  }]
}

async function failover({ network, institutions, sizes }: Bench): Promise<Row[]> {
  const values = await repeat(sizes.failoverRounds, () => measureFailover(network, institutions))
  const reference = { name: 'election timeout', values: [electionTimeoutMs(network)] }
  return [
    { figure: 'failover after kill -9 of the leader, p50', unit: 'ms', values, reference, goal: { ratioAtMost: 2 } },
    { figure: 'failover after kill -9 of the leader, maximum', unit: 'ms', values: [Math.max(...values)], reference },
  ]
}

async function growth({ cleanup, network, institutions, sizes, say }: Bench): Promise<Row[]> {
  const { grown, fresh } = await measureGrowth(cleanup, network, institutions, sizes.growth, say)
  return [{ figure: `${LOAD}, ledger of ${sizes.growth} accounts`, unit: '/s', values: grown, reference: { name: 'fresh nodes, alternating runs', values: fresh }, goal: { ratioAtLeast: 0.8 } }]
}

async function join({ cleanup, sizes, say, note }: Bench): Promise<Row[]> {
  const { replaySeconds, joinSeconds, height, snapshotMiB, blocksAfter } = await measureJoin(cleanup, sizes.growth, say)
  note(`Joining: ${sizes.growth} transactions in ${height} blocks; the snapshot is ${snapshotMiB.toFixed(1)} MiB, and ${blocksAfter} blocks follow it. Both times include process startup.`)
  return [{ figure: `join by snapshot, ledger of ${sizes.growth} transactions`, unit: 's', values: [joinSeconds], reference: { name: 'join by replay', values: [replaySeconds] }, goal: { ratioAtMost: 0.2 } }]
}

/** What takes each figure, in rows of the table. */
export const MEASURE: Readonly<Record<NodeFigureName, (bench: Bench) => Promise<Row[]>>> = { idle, latency, throughput, decisions, coin, policy, reads, 'catch-up': catchUp, failover, growth, join }
