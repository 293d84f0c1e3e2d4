/** Tells a node that is frozen or cut off from one that only needs time for a request. */
import { errorCode } from '../../primitives/error.ts'
import { clientError } from '../errors.ts'
import { sleep } from '../platform.ts'
import type { Transport } from './transport.ts'

/** A node is silent after this long. The ping goes out after the first second. */
export const SILENCE_MS = 4_000
const PING_AFTER_MS = 1_000
/** For a node that was silent last time. */
const RECHECK_MS = 250

const silent = new WeakSet<Transport>()
const pings = new WeakMap<Transport, Promise<unknown>>()

/** Resolves if the node responds, even with a refusal. Concurrent callers share one request. */
export function ping(node: Transport): Promise<unknown> {
  const asked =
    pings.get(node) ??
    node
      .request('node_info', {}, { retries: 0, timeoutMs: SILENCE_MS })
      .catch((error: unknown) => {
        if (errorCode(error)?.startsWith('CLIENT_')) throw error
      })
      .then((info) => (silent.delete(node), info))
      .finally(() => pings.delete(node))
  pings.set(node, asked)
  return asked
}

const succeeds = (work: Promise<unknown>): Promise<boolean> =>
  work.then(
    () => true,
    () => false,
  )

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
      let isHeard = false
      void succeeds(ping(node)).then((ok) => (isHeard = ok))
      await sleep(wasSilent ? RECHECK_MS : SILENCE_MS - PING_AFTER_MS, stop.signal)
      if (isHeard || !(await succeeds(Promise.any(others.map(ping)))) || isHeard) continue
      silent.add(node)
      throw clientError('CLIENT_TIMED_OUT', { retryable: true, details: { node: node.name } })
    }
    return work
  }
  // Without a reason, every request would build an error.
  return Promise.race([work, watch()]).finally(() => stop.abort(null))
}
