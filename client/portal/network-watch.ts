/** Tells a network that is down from one that holds an election. The portal and the gateway use it. */
import { errorCode } from '../../primitives/error.ts'
import { stops } from '../../primitives/outage.ts'
import type { RpcResult } from '../../primitives/rpc-types.ts'
import { findOutage } from '../transports/outage.ts'
import { SILENCE_MS, succeeds } from '../transports/silence.ts'
import type { Transport } from '../transports/transport.ts'

/** Longer than a restart, or several elections in a row. */
export const OUTAGE_MS = 10_000
/** Without a quorum no election can succeed, but a dropped connection may come back. */
const NO_QUORUM_MS = 1_000

/** Stands among the failed checks for the node's own report of an outage. */
const OUTAGE = 'outage'

/** The open request to each node. */
const pending = new WeakMap<
  Transport,
  { signal: AbortSignal; checks: Promise<readonly string[]> }
>()

/**
 * The checks that a node fails. Throws if it does not respond. A busy node's refusal is no fault.
 * Callers with the same signal share an open request, so a gateway's two watches cost one.
 */
export function failedChecks(node: Transport, signal: AbortSignal): Promise<readonly string[]> {
  const open = pending.get(node)
  if (open?.signal === signal) return open.checks
  const checks = askForChecks(node, signal).finally(() => pending.delete(node))
  pending.set(node, { signal, checks })
  return checks
}

async function askForChecks(node: Transport, signal: AbortSignal): Promise<readonly string[]> {
  try {
    const info = await node.request('node_info', {}, { retries: 0, timeoutMs: SILENCE_MS, signal })
    const { unready, leader, outage } = info as RpcResult<'node_info'>
    // Without key shares alone, people can still sign in and change their consents.
    if (outage && stops(outage, 'finality')) return [...(unready ?? []), OUTAGE]
    if (Array.isArray(unready)) return unready
    return leader === null ? ['leader'] : []
  } catch (error) {
    if (errorCode(error) !== 'RPC_RATE_LIMITED') throw error
    return []
  }
}

const lacksQuorum = (failed: readonly string[]): boolean =>
  ['quorum-writes', 'quorum-finality', OUTAGE].some((check) => failed.includes(check))
export const isCutOff = (failed: readonly string[]): boolean =>
  lacksQuorum(failed) || failed.includes('leader')

/** `unreachable`: no node responds, so the fault may be on this side. */
export type NetworkState = 'up' | 'down' | 'unreachable'

/** Returns a function to call every few seconds. One working node is enough for `up`. */
export function watchNetwork(
  transport: Transport,
  signal: AbortSignal,
  nowMs = (): number => performance.now(),
): () => Promise<NetworkState> {
  let sinceMs: number | undefined
  return async () => {
    const startMs = nowMs()
    const reports: (readonly string[])[] = []
    const ask = async (node: Transport): Promise<void> => {
      const failed = await failedChecks(node, signal)
      reports.push(failed)
      if (isCutOff(failed)) throw new Error('cut off')
    }
    const [first, ...others] = transport.nodes()
    const isFirstUp = await succeeds(ask(first!))
    // A node that reports an outage has waited for long enough, and so no frozen node is awaited.
    if (!isFirstUp) {
      const outage = await findOutage(transport)
      if (outage && stops(outage, 'finality')) {
        // From now on only a working node ends the outage, and a round of late answers does not.
        sinceMs = -Infinity
        return 'down'
      }
    }
    const isUp = isFirstUp || (await succeeds(Promise.any(others.map(ask))))
    sinceMs = isUp ? undefined : (sinceMs ?? startMs)
    if (sinceMs === undefined) return 'up'
    const isCertain = reports.length > 0 && reports.every(lacksQuorum)
    // By the end of a round that waited for a frozen node, the others' reports are old.
    if (startMs - sinceMs < (isCertain ? NO_QUORUM_MS : OUTAGE_MS)) return 'up'
    return reports.length > 0 ? 'down' : 'unreachable'
  }
}
