/** Summarizes the `resources` of a chart that was read. Record ids are in hex. */
import type { ReadOptions } from '../../clinical/flags.ts'
import type { Json } from '../../clinical/json.ts'
import type { Entry } from '../../clinical/links.ts'
import { ipsOf, type IpsOptions } from '../../clinical/summary/ips.ts'
import { isSummarized, summarize } from '../../clinical/summary/summarize.ts'
import type { Summary } from '../../clinical/summary/types.ts'
import type { ChartResource } from '../charts/types.ts'
import { entryOf } from './items.ts'

/** One at a time, so that the content of documents does not stay in memory. */
const entriesOf = (resources: readonly ChartResource[]): Entry[] =>
  resources.flatMap((each) => [entryOf(each)].filter(isSummarized))

export function summarizeChart(resources: readonly ChartResource[], options: ReadOptions): Summary {
  return summarize(entriesOf(resources), options)
}

export function ipsOfChart(resources: readonly ChartResource[], options: IpsOptions): Json {
  return ipsOf(entriesOf(resources), options)
}
