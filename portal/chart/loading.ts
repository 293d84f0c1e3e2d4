/** Runs one load of a long chart for a component, which can show its progress and stop it. */
import { createContext } from 'preact'
import { useEffect, useLayoutEffect, useRef, useState } from 'preact/hooks'
import type { ShownChart } from './gaps.tsx'
import type { LoadOptions } from './load-types.ts'

type Work = (options: LoadOptions) => Promise<unknown>

export interface Loading {
  readonly isPending: boolean
  /** The records read so far. */
  readonly count: number
  readonly error: unknown
  stop(): void
}

interface State {
  readonly isPending?: true
  readonly count?: number
  readonly error?: unknown
}

/** A load ends with its component. `run` does nothing while one is under way. */
export function useLoading(): Loading & { run(work: Work): void } {
  const [state, setState] = useState<State>({})
  const running = useRef<AbortController | undefined>(undefined)
  useLayoutEffect(() => () => running.current?.abort(), [])
  function end(next: State): void {
    running.current?.abort()
    running.current = undefined
    setState(next)
  }
  function run(work: Work): void {
    if (running.current) return
    running.current = new AbortController()
    const { signal } = running.current
    const onCount = (count: number): void => {
      if (!signal.aborted) setState({ isPending: true, count })
    }
    onCount(0)
    work({ signal, onCount }).then(
      () => signal.aborted || end({}),
      (error: unknown) => signal.aborted || end({ error }),
    )
  }
  const { isPending = false, count = 0, error } = state
  return { isPending, count, error, run, stop: () => end({}) }
}

/** The reading of the whole chart. It goes on while the reader moves within the chart. */
export interface WholeLoading extends Loading {
  start(): void
}

export const WholeContext = createContext<WholeLoading | undefined>(undefined)

export function useWholeLoading({ rest }: ShownChart): WholeLoading {
  const { run, ...loading } = useLoading()
  // After a refresh, the load belongs to a chart that is no longer shown.
  useLayoutEffect(() => loading.stop, [rest])
  return { ...loading, start: () => rest && run(rest.loadAll) }
}

/** Returns a function that runs `action` once the chart is whole, unless its reading is stopped or refused. */
export function useWhenWhole(
  { rest, failed }: ShownChart,
  whole: WholeLoading,
  action: () => void,
): () => void {
  /** While it waits: the number of accounts that had failed before. */
  const [failedBefore, setFailedBefore] = useState<number>()
  useEffect(() => {
    if (failedBefore === undefined) return
    if (rest && (whole.isPending || whole.error !== undefined)) return
    setFailedBefore(undefined)
    if (rest === undefined && failed.length <= failedBefore) action()
  }, [failedBefore, rest, whole.isPending, whole.error])
  return () => {
    if (rest === undefined) return action()
    whole.start()
    setFailedBefore(failed.length)
  }
}
