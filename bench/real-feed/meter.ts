/** Measures what the messages cost: transactions, the bytes of each store, and processor time. */
import { join } from 'node:path'
import { minus, type Usage } from '../capacity/usage.ts'
import { cpuSeconds, sleep } from '../measure.ts'
import type { Row, Unit } from '../report.ts'
import type { FeedNetwork } from './network.ts'
import { measureLedger, measureState } from './row-kinds.ts'
import { liveBytes } from './stores.ts'

const POLL_MS = 250
/** A node writes its state to the disk within this time. */
const QUIET_MS = 2_000
/** All charts of a long feed can be due for compaction at once. */
const WAIT_MS_MAX = 2 * 60 * 60_000

/** The names of the figures that have a goal. */
export const TOTALS = {
  transactions: 'transactions',
  ledger: 'ledger at each node',
  state: 'state at each node',
  cpu: 'CPU of all services',
} as const

/** Waits until `isDone`, and throws an error with `failure` if that takes two hours. */
export async function until(isDone: () => Promise<boolean>, failure: string): Promise<void> {
  const deadline = performance.now() + WAIT_MS_MAX
  while (!(await isDone())) {
    if (performance.now() > deadline) throw new Error(failure)
    await sleep(POLL_MS)
  }
}

/** Has the hospital index what it has stored, and waits until no more blocks come. */
export async function settle({ hospital }: FeedNetwork): Promise<void> {
  const { client, custodian } = hospital
  const height = async (): Promise<number> => (await client.call('chain_head', {})).committed.height
  await until(async () => {
    const { busy, waiting } = await custodian.index('flush')
    const before = await height()
    await sleep(QUIET_MS)
    return !busy && waiting === 0 && (await height()) === before
  }, 'the network does not come to rest')
}

/** Reads the bytes at member 2's node, which takes no feed, and at the hospital's custodian. */
async function readStored(net: FeedNetwork): Promise<Usage> {
  const { data } = net.nodes[1]!
  const scratch = join(net.directory, 'copy')
  const ledger = measureLedger(data)
  const state = await measureState(data, scratch)
  const vaults = net.nodes.map((node) => liveBytes(join(node.data, 'vault'), scratch))
  return {
    [TOTALS.transactions]: sum(Object.values(ledger.transactions)),
    [TOTALS.ledger]: sum(Object.values(ledger.bytes)),
    [TOTALS.state]: state.diskBytes,
    'key shares at each node': liveBytes(join(data, 'shares'), scratch),
    'indexes at each node': liveBytes(join(data, 'indexes'), scratch),
    'vault at all nodes': sum(vaults),
    custodian: liveBytes(net.custodianFolder, scratch),
    ...prefixed('transactions', ledger.transactions),
    ...prefixed('ledger', ledger.bytes),
    ...prefixed('state', state.bytes),
  }
}

/** Reads the processor time that the services have used so far, and the time of day, in ms. */
function readCpu({ nodes, custodians, gateways }: FeedNetwork): Usage {
  const usedMs = (services: readonly { pid: number }[]): number =>
    sum(services.map(({ pid }) => 1000 * cpuSeconds(pid)))
  const otherNodes = nodes.slice(1)
  return {
    elapsed: performance.now(),
    [TOTALS.cpu]: usedMs([...nodes, ...custodians, ...gateways.map(({ child }) => child)]),
    'CPU of the gateway': usedMs([gateways[0]!.child]),
    'CPU of the custodian': usedMs([custodians[0]!]),
    'CPU of the own node': usedMs([nodes[0]!]),
    'CPU of each other node': usedMs(otherNodes) / otherNodes.length,
  }
}

export class Meter {
  readonly #net: FeedNetwork
  /** What the services used while nothing was sent. */
  readonly #idle: Usage
  #stored: Usage

  private constructor(net: FeedNetwork, idle: Usage, stored: Usage) {
    this.#net = net
    this.#idle = idle
    this.#stored = stored
  }

  /** Lets the network come to rest, and watches it idle for `idleMs`. */
  static async start(net: FeedNetwork, idleMs: number): Promise<Meter> {
    await settle(net)
    const before = readCpu(net)
    await sleep(idleMs)
    return new Meter(net, minus(readCpu(net), before), await readStored(net))
  }

  /** Returns what `work` and its indexing add to the stores, and their CPU time above idling. */
  async measure(work: () => Promise<void>): Promise<Usage> {
    const before = readCpu(this.#net)
    await work()
    await settle(this.#net)
    const { elapsed, ...cpu } = minus(readCpu(this.#net), before)
    const idleCpu = scaled(this.#idle, elapsed! / this.#idle['elapsed']!)
    const storedBefore = this.#stored
    this.#stored = await readStored(this.#net)
    const zeros = scaled(storedBefore, 0)
    return { ...minus(cpu, idleCpu), ...minus({ ...zeros, ...this.#stored }, storedBefore) }
  }
}

export const sum = (numbers: readonly number[]): number => numbers.reduce((a, b) => a + b, 0)

export const scaled = (usage: Usage, factor: number): Usage =>
  Object.fromEntries(Object.entries(usage).map(([name, value]) => [name, value * factor]))

const prefixed = (prefix: string, usage: Usage): Usage =>
  Object.fromEntries(Object.entries(usage).map(([kind, value]) => [`${prefix}: ${kind}`, value]))

/** Whether the figure is about one kind of row, and not about a whole store or service. */
export const isKindOfRow = (name: string): boolean => name.includes(': ')

export function unitOf(name: string): Unit {
  if (name.startsWith('CPU')) return 'ms'
  return name.startsWith('transactions') ? 'transactions' : 'bytes'
}

/** Puts the layout's name before each figure. */
export const titled = (title: string, rows: readonly Row[]): Row[] =>
  rows.map((row) => ({ ...row, figure: `${title}: ${row.figure}` }))
