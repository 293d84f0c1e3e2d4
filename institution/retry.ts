/** Repeats the steps of an import through a node's restart or an election. */
import { COMMIT_WAIT_MS } from '../client/actions/commit-transaction.ts'
import type { Client } from '../client/create-client.ts'
import { isRetryable } from '../client/errors.ts'
import { retry as retryStep } from '../primitives/retry.ts'

/** Times in ms. */
export const IMPORT_DEFAULTS = {
  atOnce: 16,
  commitMs: COMMIT_WAIT_MS,
  patienceMs: 60_000,
  pauseMs: 250,
} as const

/** Repeats `attempt` while it fails with a retryable error, until the deadline. */
export function retry<T>(
  client: Client,
  attempt: () => Promise<T>,
  deadline: number = client.nowMs() + IMPORT_DEFAULTS.patienceMs,
): Promise<T> {
  const when = (error: unknown): boolean => isRetryable(error) && client.nowMs() < deadline
  return retryStep(attempt, { when, pauseMs: IMPORT_DEFAULTS.pauseMs })
}
