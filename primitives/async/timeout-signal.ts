/** A time limit that can be combined with other signals without leaking memory. */

/**
 * As `AbortSignal.timeout`. Use it for a signal that passes through `AbortSignal.any` twice, as when
 * a combined signal goes to a client's call. With the built-in timeout, Node 26.0 keeps the inner
 * combination for ever unless that has had a listener of its own. Node 26.15 no longer does.
 */
export function timeoutSignal(ms: number): AbortSignal {
  const controller = new AbortController()
  const timeout = AbortSignal.timeout(ms)
  timeout.addEventListener('abort', () => controller.abort(timeout.reason))
  return controller.signal
}
