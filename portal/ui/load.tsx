/** Loads data for a screen, with its loading, offline and error states. */
import type { ComponentChildren, JSX } from 'preact'
import { useEffect, useState } from 'preact/hooks'
import { Loading, Problem } from './states.tsx'

export interface Load<T> {
  /** Stays while a reload is under way, and after one has failed. */
  readonly value: T | undefined
  readonly error: unknown
  reload(): void
}

export function useOnline(): boolean {
  const [isOnline, setOnline] = useState(navigator.onLine)
  useEffect(() => {
    const update = (): void => setOnline(navigator.onLine)
    const stop = new AbortController()
    for (const name of ['online', 'offline'])
      addEventListener(name, update, { signal: stop.signal })
    return () => stop.abort()
  }, [])
  return isOnline
}

/** Runs `load` again when `inputs` change. A failed load is repeated when the device is back online. */
export function useLoad<T>(
  load: (signal: AbortSignal) => Promise<T>,
  inputs: readonly unknown[],
): Load<T> {
  const [round, setRound] = useState(0)
  const [state, setState] = useState<{ inputs: readonly unknown[]; value?: T; error?: unknown }>()
  const isCurrent = (other: readonly unknown[] = []): boolean =>
    inputs.every((each, at) => Object.is(each, other[at]))
  const current = state !== undefined && isCurrent(state.inputs) ? state : undefined
  const reload = (): void => {
    setState((old) => old && { ...old, error: undefined })
    setRound((count) => count + 1)
  }
  useEffect(() => {
    const stop = new AbortController()
    const { signal } = stop
    load(signal).then(
      (value) => signal.aborted || setState({ inputs, value }),
      (error: unknown) => {
        if (signal.aborted) return
        setState((old) => ({ ...(isCurrent(old?.inputs) && old), inputs, error }))
        addEventListener('online', reload, { signal })
      },
    )
    return () => stop.abort()
  }, [...inputs, round])
  return { value: current?.value, error: current?.error, reload }
}

export function Loaded<T>(props: {
  readonly load: Load<T>
  readonly label?: string
  readonly children: (value: T) => ComponentChildren
}): JSX.Element {
  const { value, error, reload } = props.load
  return (
    <>
      {error !== undefined && <Problem error={error} onRetry={reload} />}
      {value !== undefined && props.children(value)}
      {value === undefined && error === undefined && <Loading label={props.label} />}
    </>
  )
}
