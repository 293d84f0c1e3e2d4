/** Measures what one reading costs the reader, the keeper and the nodes. */
import { readFileSync } from 'node:fs'
import { cpuSeconds, sleep } from '../measure.ts'
import { KEEPER, type OpeningNetwork } from './network.ts'

const POLL_MS = 20
const QUIET_WINDOW_MS = 500
/** A custodian or node that uses less of a core than this is idle. Paced work takes about 0.3. */
const IDLE_SHARE = 0.12
const SETTLE_MS_MAX = 600_000

export interface Costs {
  readonly ms: number
  readonly megabytes: number
  readonly decisions: number
  readonly elections: number
  /** One for each node. */
  readonly mainThreadsMs: readonly number[]
  readonly keeperMs: number
  readonly readerMs: number
}

/** All that a process has read, from sockets and files. */
const bytesRead = (pid: number): number =>
  Number(/^rchar: (\d+)/m.exec(readFileSync(`/proc/${pid}/io`, 'utf8'))![1])

/** The processor time of a process's main thread. */
const mainThreadMs = (pid: number): number =>
  Number(readFileSync(`/proc/${pid}/schedstat`, 'utf8').split(' ')[0]) / 1e6

interface Counters {
  readonly height: number
  readonly decisions: number
  readonly term: number
}

function readCounters({ network }: OpeningNetwork): Promise<Counters[]> {
  return Promise.all(
    network.nodes.map(async ({ metrics }) => {
      const text = await (await fetch(`${metrics}/metrics`)).text()
      const value = (name: string): number =>
        Number(new RegExp(`^stele_${name}(?:\\{.*\\})? (\\S+)$`, 'm').exec(text)?.[1] ?? 0)
      return {
        height: value('chain_height'),
        decisions: value('access_decisions_total'),
        term: value('raft_term'),
      }
    }),
  )
}

/** Waits until every node has executed the newest block. */
async function caughtUp(net: OpeningNetwork): Promise<Counters> {
  const deadline = performance.now() + SETTLE_MS_MAX
  while (performance.now() < deadline) {
    const all = await readCounters(net)
    if (all.every(({ height }) => height === all[0]!.height))
      return { ...all[0]!, term: Math.max(...all.map(({ term }) => term)) }
    await sleep(POLL_MS)
  }
  throw new Error('a node has fallen behind')
}

/** `read` returns its own time, which leaves out the check of its answer. */
export async function measureCosts(
  net: OpeningNetwork,
  readerPid: number,
  read: () => Promise<number>,
): Promise<Costs> {
  const { nodes, custodians } = net.network
  const usage = () => ({
    bytes: bytesRead(readerPid),
    reader: cpuSeconds(readerPid),
    keeper: cpuSeconds(custodians[KEEPER - 1]!.pid),
  })
  const threads = (): number[] => nodes.map(({ pid }) => mainThreadMs(pid))
  const before = { ...(await caughtUp(net)), ...usage(), threads: threads() }
  const ms = await read()
  const after = { ...usage(), ...(await caughtUp(net)), threads: threads() }
  return {
    ms,
    megabytes: (after.bytes - before.bytes) / 1e6,
    decisions: after.decisions - before.decisions,
    elections: after.term - before.term,
    mainThreadsMs: after.threads.map((each, at) => each - before.threads[at]!),
    keeperMs: Math.round(1000 * (after.keeper - before.keeper)),
    readerMs: Math.round(1000 * (after.reader - before.reader)),
  }
}

/** Waits until, for `quietMs`, no block has come and the nodes and the keeper's custodian were idle. */
export async function settle(net: OpeningNetwork, quietMs = QUIET_WINDOW_MS): Promise<void> {
  const { nodes, custodians } = net.network
  const pids = [...nodes, custodians[KEEPER - 1]!].map(({ pid }) => pid)
  const deadline = performance.now() + SETTLE_MS_MAX
  let { height } = await caughtUp(net)
  for (let idleMs = 0; idleMs < quietMs;) {
    if (performance.now() > deadline) throw new Error('the network does not come to rest')
    const before = { height, threads: pids.map(mainThreadMs) }
    await sleep(QUIET_WINDOW_MS)
    const busiestMs = Math.max(...pids.map((pid, at) => mainThreadMs(pid) - before.threads[at]!))
    height = (await caughtUp(net)).height
    const isIdle = height === before.height && busiestMs < IDLE_SHARE * QUIET_WINDOW_MS
    idleMs = isIdle ? idleMs + QUIET_WINDOW_MS : 0
  }
}
