/** Repeats a step until it succeeds, or a question until its answer is the wanted one. */
import { SteleError } from '../error.ts'

export interface Repeating {
  /** The most attempts to make. Default: no limit. */
  readonly attempts?: number
  /** The pause after an attempt, which is counted from 1. Default: none. */
  readonly pauseMs?: number | ((attempt: number) => number)
  /** Ends a pause with the signal's reason. It does not interrupt an attempt. */
  readonly signal?: AbortSignal | undefined
}

/** Resolves after `ms`, or rejects with the signal's reason when it is aborted first. */
export function sleep(ms: number, signal?: AbortSignal): Promise<void> {
  return new Promise((resolve, reject) => {
    if (signal?.aborted === true) return reject(signal.reason)
    const onAbort = (): void => {
      clearTimeout(timer)
      reject(signal?.reason)
    }
    const timer = setTimeout(() => {
      signal?.removeEventListener('abort', onAbort)
      resolve()
    }, ms)
    signal?.addEventListener('abort', onAbort, { once: true })
  })
}

async function pause({ pauseMs, signal }: Repeating, attempt: number): Promise<void> {
  if (pauseMs === undefined) return
  await sleep(typeof pauseMs === 'number' ? pauseMs : pauseMs(attempt), signal)
}

/**
 * Runs `step` again while it throws an error that `when` accepts: by default, a retryable
 * `SteleError`. Throws the last error. For a deadline, let `when` look at the clock.
 */
export async function retry<T>(
  step: () => Promise<T>,
  options: Repeating & { readonly when?: (error: unknown) => boolean | Promise<boolean> },
): Promise<T> {
  const { attempts = Infinity, when = (error) => error instanceof SteleError && error.retryable } =
    options
  for (let attempt = 1; ; attempt++) {
    try {
      return await step()
    } catch (error) {
      if (attempt >= attempts || !(await when(error))) throw error
    }
    await pause(options, attempt)
  }
}

/**
 * Asks until `until` accepts the answer or the attempts run out, and returns the last answer.
 * An error ends it at once.
 */
export async function poll<T>(
  ask: () => Promise<T>,
  options: Repeating & { readonly until: (answer: T) => boolean },
): Promise<T> {
  const { attempts = Infinity, until } = options
  for (let attempt = 1; ; attempt++) {
    const answer = await ask()
    if (attempt >= attempts || until(answer)) return answer
    await pause(options, attempt)
  }
}
