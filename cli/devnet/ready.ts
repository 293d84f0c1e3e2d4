/** Waits for the nodes of a development network to serve. */
import { poll } from '../../primitives/async/retry.ts'

const POLL_MS = 50

/** Whether every node reported, within `timeoutMs`, that it knows the leader and has a quorum. */
export async function allReady(
  nodes: readonly { readonly metrics: string }[],
  timeoutMs: number,
  signal?: AbortSignal,
): Promise<boolean> {
  const deadline = performance.now() + timeoutMs
  for (const { metrics } of nodes) {
    const until = (ready: boolean): boolean => ready || performance.now() > deadline
    if (!(await poll(() => isReady(metrics), { until, pauseMs: POLL_MS, signal }))) return false
  }
  return true
}

async function isReady(metrics: string): Promise<boolean> {
  try {
    return (await fetch(new URL('/readyz', metrics))).ok
  } catch {
    return false // The node does not listen yet, or it ended, which its starter reports.
  }
}
