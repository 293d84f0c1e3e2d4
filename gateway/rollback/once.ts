/** Helpers for work that several requests wait for. */

/** Callers share one run of `task`. Its result is kept, and after a failure the next call retries. */
export function once<T>(task: () => Promise<T>): () => Promise<T> {
  let running: Promise<T> | undefined
  return () => {
    running ??= task().catch((error: unknown) => {
      running = undefined
      throw error
    })
    return running
  }
}

/** Whether `work` finishes in time. It goes on otherwise. A failure within that time is thrown. */
export async function finishesWithin(waitMs: number, work: Promise<unknown>): Promise<boolean> {
  const late = Promise.withResolvers<boolean>()
  const timer = setTimeout(late.resolve, waitMs, false)
  return Promise.race([work.then(() => true), late.promise]).finally(() => clearTimeout(timer))
}
