/** Tells a node that is frozen or cut off from one that only needs time for a request. */
import { errorCode } from '../../primitives/error.ts'
import type { RpcResult } from '../../primitives/rpc-types.ts'
import { clientError } from '../errors.ts'
import { sleep } from '../platform.ts'
import type { Transport } from './transport.ts'

/** A node is silent after this long. The ping goes out after the first second. */
export const SILENCE_MS = 4_000
const PING_AFTER_MS = 1_000
/** For a node that was silent last time. */
const RECHECK_MS = 250
/** How long `pingAll` waits for a node, from the first ping that it has not answered. */
const PING_ALL_MS = 1_000

const silent = new WeakSet<Transport>()
/** For each node that has not answered since: when it was first pinged. */
const unansweredSinceMs = new WeakMap<Transport, number>()
/** For each node whose last answer told of an outage: when that came. */
const outageToldMs = new WeakMap<Transport, number>()
/** The latest of those times. It spares each healthy request a look at all its nodes. */
let anyOutageToldMs: number | undefined
const pings = new WeakMap<Transport, Promise<unknown>>()

/** Undefined for a node that has refused the ping. */
type PingAnswer = RpcResult<'node_info'> | undefined

function noteAnswer(node: Transport, info: PingAnswer): void {
  silent.delete(node)
  unansweredSinceMs.delete(node)
  outageToldMs.delete(node)
  if (!info?.outage) return
  anyOutageToldMs = performance.now()
  outageToldMs.set(node, anyOutageToldMs)
}

/** Whether one of the nodes has told of an outage just now. */
export function hasToldOfOutage(all: Transport): boolean {
  const isRecent = (toldMs = -Infinity): boolean => performance.now() - toldMs < SILENCE_MS
  return isRecent(anyOutageToldMs) && all.nodes().some((node) => isRecent(outageToldMs.get(node)))
}

/** Resolves if the node responds, even with a refusal. Concurrent callers share one request. */
export function ping(node: Transport): Promise<unknown> {
  if (!unansweredSinceMs.has(node)) unansweredSinceMs.set(node, performance.now())
  const asked =
    pings.get(node) ??
    node
      .request('node_info', {}, { retries: 0, timeoutMs: SILENCE_MS })
      .catch((error: unknown) => {
        if (errorCode(error)?.startsWith('CLIENT_')) throw error
      })
      .then((info) => (noteAnswer(node, info as PingAnswer), info))
      .finally(() => pings.delete(node))
  pings.set(node, asked)
  return asked
}

export const succeeds = (work: Promise<unknown>): Promise<boolean> =>
  work.then(
    () => true,
    () => false,
  )

/**
 * Pings all nodes at once, and returns the answers that come in time. If one of them reports an
 * outage, the nodes that have not answered count as silent, so that no request waits for them.
 */
export async function pingAll(all: Transport): Promise<PingAnswer[]> {
  const answers = new Map<Transport, PingAnswer>()
  const nodes = all.nodes()
  const stop = new AbortController()
  const ask = (node: Transport): Promise<unknown> => {
    const answered = ping(node).then((info) => answers.set(node, info as PingAnswer))
    const leftMs = unansweredSinceMs.get(node)! + PING_ALL_MS - performance.now()
    return Promise.race([answered, sleep(Math.max(RECHECK_MS, leftMs), stop.signal)])
  }
  // A node that cannot be reached gives no answer, like one that is too late.
  await Promise.allSettled(nodes.map(ask))
  stop.abort(null)
  const inTime = [...answers.values()]
  if (inTime.some((info) => info?.outage))
    for (const node of nodes) if (!answers.has(node)) silent.add(node)
  return inTime
}

/**
 * Settles as `work` does, or throws `CLIENT_TIMED_OUT` once `node` ignores a ping while another of
 * `all` responds. If none responds, the fault may be the caller's own. `work` is not cancelled.
 */
export function unlessSilent<T>(all: Transport, node: Transport, work: Promise<T>): Promise<T> {
  const others = all.nodes().filter((each) => each !== node)
  const stop = new AbortController()
  const watch = async (): Promise<T> => {
    while (others.length > 0) {
      const wasSilent = silent.has(node)
      await sleep(wasSilent ? 0 : PING_AFTER_MS, stop.signal)
      const silentAtMs = performance.now() + SILENCE_MS - PING_AFTER_MS
      let isHeard = false
      void succeeds(ping(node)).then((ok) => (isHeard = ok))
      do {
        await sleep(RECHECK_MS, stop.signal)
        // In an outage, a node that is slow to answer is most likely one of those that are missing.
        if (!isHeard && !silent.has(node)) await pingAll(all)
      } while (!silent.has(node) && performance.now() < silentAtMs)
      if (isHeard || !(await succeeds(Promise.any(others.map(ping)))) || isHeard) continue
      silent.add(node)
      throw clientError('CLIENT_TIMED_OUT', { retryable: true, details: { node: node.name } })
    }
    return work
  }
  // Without a reason, every request would build an error.
  return Promise.race([work, watch()]).finally(() => stop.abort(null))
}
