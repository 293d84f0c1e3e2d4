/** A value that outlives a screen. It is only in memory, and goes when the session ends. */
import { useEffect, useState } from 'preact/hooks'

export interface Memory<T> {
  get(): T
  set(value: T): void
  /** A hook: the component is drawn again after each change. */
  use(): T
  /** Calls `listener` after each change, for as long as the page lives. */
  subscribe(listener: () => void): void
}

export function memory<T>(initial: T): Memory<T> {
  let value = initial
  const listeners = new Set<() => void>()
  return {
    get: () => value,
    set(next) {
      value = next
      for (const listener of listeners) listener()
    },
    subscribe: (listener) => void listeners.add(listener),
    use() {
      const [, redraw] = useState({})
      const drawn = value
      useEffect(() => {
        const listener = (): void => redraw({})
        listeners.add(listener)
        if (value !== drawn) listener()
        return () => listeners.delete(listener)
      }, [])
      return value
    },
  }
}
