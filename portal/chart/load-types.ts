/** How a screen asks for the records that a long chart lacks. */
import type { ChartPart } from 'stele/summary'

export interface LoadOptions {
  readonly signal?: AbortSignal
  /** Gets the number of records that this load has read so far. */
  readonly onCount?: (count: number) => void
}

/** The way to the records that a chart lacks. A load that is stopped, or that fails, rejects. */
export interface Rest {
  /** The chart has every record of the part from this time on, and the undated ones. */
  sinceMs(part: ChartPart): number
  loadMore(part: ChartPart, options?: LoadOptions): Promise<void>
  loadAll(options?: LoadOptions): Promise<void>
}
