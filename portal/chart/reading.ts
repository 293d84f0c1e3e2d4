/** Reads a chart's records for the screen: the summary at once, and the rest on first use. */
import { useEffect, useLayoutEffect, useMemo, useState } from 'preact/hooks'
import {
  isDeviceData,
  inGroupOrder,
  itemsOf,
  loadUnits,
  panelsOf,
  setLocalTime,
  summarizeChart,
  trendsOf,
} from 'stele/summary'
import type { Convert, Flag, Item, Panel, Summary, Trend } from 'stele/summary'
import type { Network } from '../app/network.ts'
import { text } from '../text/chart/summary.ts'
import type { ShownChart } from './gaps.tsx'
import { withPlaceNames } from './sources.ts'

export interface ScreenReading {
  readonly summary: Summary
  /** Units differ, and the library that converts them could not be loaded. */
  readonly lacksUnits: boolean
  items(): readonly Item[]
  withDeviceData(): readonly Item[]
  panels(): readonly Panel[]
  trends(): readonly Trend[]
}

function once<T>(make: () => T): () => T {
  let value: T | undefined
  return () => (value ??= make())
}

/** A search finds a result without the report that may have withdrawn it. */
function asHit(item: Item): Item {
  if (item.json?.['resourceType'] !== 'Observation') return item
  const flag: Flag = { code: 'unchecked', words: text.reportUnchecked, tone: 'warning' }
  return { ...item, flags: [...item.flags, flag] }
}

/** Times are local while the screen shows. A file or a link that is handed over keeps its zones. */
export function useReading(network: Network, chart: ShownChart): ScreenReading {
  setLocalTime(true)
  useLayoutEffect(() => () => setLocalTime(false), [])
  const [needsUnits, setNeedsUnits] = useState(false)
  const [units, setUnits] = useState<{ convert?: Convert }>()
  useEffect(() => {
    if (!needsUnits) return
    loadUnits().then(
      (convert) => setUnits({ convert }),
      () => setUnits({}),
    )
  }, [needsUnits])
  return useMemo(() => {
    const resources = withPlaceNames(network, chart.resources)
    const nowMs = Date.now()
    // The library is large, so it is loaded only when two units meet.
    const convert = units?.convert ?? ((): undefined => void setNeedsUnits(true))
    const withDeviceData = once(() => {
      // References resolve by position in the array of `itemsOf`, so it must keep its order.
      const all = inGroupOrder(
        itemsOf(resources, nowMs, convert).toSorted((a, b) => b.ms - a.ms || 0),
      )
      return chart.isSelection ? all.map(asHit) : all
    })
    const items = once(() => withDeviceData().filter((each) => !isDeviceData(each)))
    return {
      summary: summarizeChart(resources, { nowMs, convert }),
      lacksUnits: units !== undefined && units.convert === undefined,
      items,
      withDeviceData,
      panels: once(() => panelsOf(items(), convert)),
      trends: once(() => (chart.isSelection ? [] : trendsOf(items(), convert))),
    }
  }, [chart.resources, units])
}
