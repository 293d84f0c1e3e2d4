// Time limits that pass only when a test says so, because a busy machine can outlast any real one.
import type { Test } from 'tap'

/**
 * Until `t` ends, a global `setTimeout` whose delay satisfies `isManual` ignores real time.
 * Returns the function that lets time pass for those timers. All other timers stay real.
 */
export function manualTimers(t: Test, isManual: (ms: number) => boolean): (ms: number) => void {
  const real = { setTimeout, clearTimeout }
  const pending = new Set()
  let nowMs = 0
  t.teardown(() => void Object.assign(globalThis, real))

  globalThis.setTimeout = (run, ms, ...args) => {
    if (!isManual(ms)) return real.setTimeout(run, ms, ...args)
    const timer = {
      dueMs: nowMs + ms,
      fire: () => run(...args),
      refresh: () => Object.assign(timer, { dueMs: nowMs + ms }),
      unref: () => timer,
    }
    pending.add(timer)
    return timer
  }
  globalThis.clearTimeout = (timer) => {
    if (!pending.delete(timer)) real.clearTimeout(timer)
  }

  return (ms) => {
    nowMs += ms
    for (const timer of pending) if (timer.dueMs <= nowMs && pending.delete(timer)) timer.fire()
  }
}
