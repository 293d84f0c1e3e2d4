/** The request for one volume of a large chart (docs/reference/spec/volumes.md). */
import { fixedBytes, struct } from '../../codec.ts'
import { chartRequest } from './chart-requests.ts'

/** In bytes of a chart's log. */
export const VOLUME_LIMITS = {
  /** A larger chart is indexed, and read by volumes. */
  undividedBytes: 250_000,
  bytes: 500_000,
  /** A request for a larger chart must name a volume or records. */
  wholeChartBytes: 2_200_000,
  /** The rows whose entries one decision opens. */
  pageBytes: 1_200_000,
  /** The head counts bytes in 32 bits. The rest is for closing records. */
  chartBytes: 4_000_000_000,
} as const

/** A volume that the chart does not have is empty. */
export const volumeRequest = struct({ request: chartRequest, volume: fixedBytes(32) })
