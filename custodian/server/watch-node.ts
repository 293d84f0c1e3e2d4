/** Tells the background work of a custodian when its node may have something new. */
import type { Client } from '../../client/create-client.ts'
import type { Changes } from '../../host/changes.ts'
import type { Task } from '../../host/tasks.ts'
import { errorCode } from '../../primitives/error.ts'
import type { Logger } from '../../primitives/ports.ts'

const WAIT_MS = 10_000
/** The time for a call, beyond the wait that it asks for. */
const CALL_MS = 5_000
/** A node that lacks the method is asked again after this many rounds, as it may be upgraded. */
const UNSUPPORTED_ROUNDS = 60

export interface WatchParts {
  /** Signs as the institution, and calls only its own node. */
  readonly client: Pick<Client, 'callSigned'>
  readonly changes: Changes
  readonly logger: Logger
  readonly signal: AbortSignal
}

/**
 * Keeps a `custody_wait` call open until `signal` aborts, with up to `pauseMs` between two calls.
 *
 * Each round notifies `changes`, unless the node has confirmed that nothing happened. So while the
 * node is down, has no leader or runs an older release, the work that waits for `changes` polls.
 * The cursor covers the pauses: an event between two calls ends the second one at once.
 */
export function watchNodeTask(
  pauseMs: number,
  { client, changes, logger, signal }: WatchParts,
): Task {
  let cursor: string | null = null
  let roundsToSkip = 0

  /**
   * Waits for an event after `cursor`, and returns the node's cursor, which is unchanged if nothing
   * happened. Null if the node could not be asked. Without a cursor, the call does not wait.
   */
  async function nextCursor(): Promise<string | null> {
    if (roundsToSkip > 0) {
      roundsToSkip--
      return null
    }
    const params = cursor === null ? {} : { after: cursor, waitMs: WAIT_MS }
    const options = { signal, retries: 0, timeoutMs: (params.waitMs ?? 0) + CALL_MS }
    try {
      return (await client.callSigned('custody_wait', params, options)).cursor
    } catch (error) {
      const code = errorCode(error)
      if (code === 'RPC_METHOD_UNKNOWN') roundsToSkip = UNSUPPORTED_ROUNDS
      // The work that now polls meets the same fault, and reports it.
      logger.debug({ code }, 'the node cannot be watched, so it is polled')
      return null
    }
  }

  async function pass(): Promise<void> {
    const next = await nextCursor()
    if (next === null || next !== cursor) changes.notify()
    cursor = next
  }

  const schedule = { firstMs: 0, intervalMs: pauseMs, retryMs: pauseMs }
  return { schedule, failure: 'the node could not be watched', pass }
}
