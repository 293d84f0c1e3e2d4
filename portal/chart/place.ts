/** Where a reader is in a chart, and how she gets back there after a lock. It has only ids of records. */
import { useEffect, useLayoutEffect, useRef, useState } from 'preact/hooks'
import { chosenItems, type Choice } from './choice.ts'
import { NO_FILTER } from './filter.ts'
import type { ScreenReading } from './reading.ts'
import { useSteps } from './steps.ts'
import type { View } from './tabs.tsx'

export interface Place {
  readonly view: View
  /** What she has opened from the tab, in order. */
  readonly steps: readonly Choice[]
}

export interface PlaceKeeper {
  readonly initial: Place | undefined
  /** Gets undefined when the chart leaves the screen. */
  onChange(place: Place | undefined): void
}

interface Position {
  readonly view: View
  readonly choice: Choice | undefined
  setView(view: View): void
  open(choice: Choice): void
}

const START: Place = { view: { tab: 'summary', filter: NO_FILTER, shown: {} }, steps: [] }

export function usePlace(reading: ScreenReading, keeper: PlaceKeeper | undefined): Position {
  const [start] = useState(keeper?.initial ?? START)
  const [view, setView] = useState(start.view)
  const steps = useSteps<Choice>()
  /** The steps to take again. Each waits until its records have loaded, or she goes elsewhere. */
  const waiting = useRef(start.steps)
  useEffect(() => {
    const [next, ...later] = waiting.current
    if (next === undefined || chosenItems(reading, next).length === 0) return
    waiting.current = later
    steps.push(next)
  }, [reading, steps.all])
  useLayoutEffect(() => {
    keeper?.onChange({ view, steps: [...steps.all.map(({ value }) => value), ...waiting.current] })
  }, [view, steps.all])
  useLayoutEffect(() => () => keeper?.onChange(undefined), [])
  return {
    view,
    choice: steps.current,
    setView(next) {
      waiting.current = []
      setView(next)
    },
    open(choice) {
      waiting.current = []
      steps.push(choice)
    },
  }
}
