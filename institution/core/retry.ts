/** Repeats the steps of an import through a node's restart or an election. */
import { setTimeout as sleep } from 'node:timers/promises'
import { TOMBSTONES_DAMAGED } from '../../custodian-api/errors.ts'
import { awaitsSuccession } from '../../custodian-api/succession.ts'
import { COMMIT_WAIT_MS } from '../../client/actions/commit-transaction.ts'
import type { Client } from '../../client/create-client.ts'
import { isRetryable } from '../../client/errors.ts'
import { ASK_AFTER_MS, isOutage, requireNetwork } from '../../client/transports/outage.ts'
import { isDiskFull } from '../../host/disk-full.ts'
import { SteleError } from '../../primitives/error.ts'
import { retry as retryStep } from '../../primitives/async/retry.ts'
import type { Institution } from './institution.ts'

/** Times in ms. */
export const IMPORT_DEFAULTS = {
  atOnce: 16,
  commitMs: COMMIT_WAIT_MS,
  patienceMs: 60_000,
  pauseMs: 250,
} as const

/**
 * Whether the error lasts until a recovery or a succession has ended. A recovery needs people, and
 * a succession may take hours, so no request waits for either.
 */
export const awaitsRecovery = (error: unknown): boolean =>
  awaitsSuccession(error) ||
  (error instanceof SteleError && error.details['reason'] === 'CUSTODIAN_KEYS_MISSING') ||
  (error instanceof SteleError && error.message === TOMBSTONES_DAMAGED)

/** Repeats `attempt` while it fails with a retryable error, until the deadline or an outage. */
export function retry<T>(
  client: Client,
  attempt: () => Promise<T>,
  deadline: number = client.nowMs() + IMPORT_DEFAULTS.patienceMs,
): Promise<T> {
  const when = (error: unknown): boolean =>
    isRetryable(error) &&
    !isOutage(error) &&
    !isDiskFull(error) &&
    !awaitsRecovery(error) &&
    client.nowMs() < deadline
  const startMs = performance.now()
  // An outage can hide behind another error, such as the custodian's, so the nodes are asked too.
  const attemptUnlessDown = async (): Promise<T> => {
    try {
      return await attempt()
    } catch (error) {
      if (when(error) && performance.now() - startMs >= ASK_AFTER_MS)
        await requireNetwork(client.transport, 'finality')
      throw error
    }
  }
  return retryStep(attemptUnlessDown, { when, pauseMs: IMPORT_DEFAULTS.pauseMs })
}

/** As `retry`, for work that nobody waits for. Its pauses keep no stopping process alive. */
export async function retryUnawaited<T>(client: Client, attempt: () => Promise<T>): Promise<T> {
  const deadline = client.nowMs() + IMPORT_DEFAULTS.patienceMs
  for (;;) {
    try {
      return await attempt()
    } catch (error) {
      if (!isRetryable(error) || client.nowMs() >= deadline) throw error
    }
    await sleep(4 * IMPORT_DEFAULTS.pauseMs, undefined, { ref: false })
  }
}

/**
 * Wraps a custodian's client so that a request which times out is sent again. An import thus
 * outlasts a busy custodian. Every request is safe to repeat.
 */
export function waitingCustodian(custodian: Institution['custodian']): Institution['custodian'] {
  return new Proxy(custodian, {
    get(target, name) {
      const member: unknown = Reflect.get(target, name)
      if (typeof member !== 'function') return member
      return (...args: unknown[]) => {
        const untilMs = performance.now() + IMPORT_DEFAULTS.patienceMs
        return retryStep(async (): Promise<unknown> => Reflect.apply(member, target, args), {
          when: (error) => isTimeout(error) && performance.now() < untilMs,
          pauseMs: IMPORT_DEFAULTS.pauseMs,
        })
      }
    },
  })
}

const isTimeout = (error: unknown): boolean =>
  error instanceof SteleError && ['SILENT', 'ETIMEDOUT'].includes(String(error.details['reason']))
