// Moves the clock of JavaScript in this process. OpenSSL keeps the real one.
import { DAY_MS } from '../../../primitives/time.ts'

/** Runs `work` as if it were so many days later. */
export async function atDay<T>(days: number, work: () => T | Promise<T>): Promise<T> {
  const { now } = Date
  Date.now = () => now() + days * DAY_MS
  try {
    return await work()
  } finally {
    Date.now = now
  }
}
