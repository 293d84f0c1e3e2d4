/** What a caller can tell the readers of wearable files. */
import type { DateOrder, DecimalMark } from '../../../interop/table/options.ts'
import type { Progress } from './input.ts'
import type { SchemaSet } from './omh-schemas.ts'

export const WEIGHT_UNITS = ['kg', 'lb', 'st'] as const
export const DISTANCE_UNITS = ['km', 'mi'] as const

/** Each field but `localTimeZone` and `onProgress` has the name of its command-line option. */
export interface WearableOptions {
  /** IANA name of the zone of times that state none. The default is UTC. */
  readonly timeZone?: string | undefined
  /** Takes the place of UTC, if neither `timeZone` nor the file names a zone. */
  readonly localTimeZone?: string | undefined
  /** Open mHealth: validate against these schemas too. */
  readonly schemas?: SchemaSet | undefined
  /** Open mHealth: the file is one body without a header, such as `omh:heart-rate:2.0`. */
  readonly bodySchema?: string | undefined
  /** Tables: these four are derived from the file if they are absent. */
  readonly dateOrder?: DateOrder | undefined
  readonly decimal?: DecimalMark | undefined
  readonly weightUnit?: (typeof WEIGHT_UNITS)[number] | undefined
  readonly distanceUnit?: (typeof DISTANCE_UNITS)[number] | undefined
  /** Is called after each chunk. If it throws, the reading stops with that error. */
  readonly onProgress?: ((progress: Progress) => void) | undefined
}
