/** What the check of a release reports. */
import type { ReleaseFindingCode } from '../errors.ts'

/** One thing that is wrong: which rule, and where. `classIndex` and `row` are 0-based places in canonical order. */
export interface Finding {
  readonly code: ReleaseFindingCode
  readonly rule: string
  readonly column?: string
  readonly classIndex?: number
  readonly row?: number
  readonly expected?: string
  readonly actual?: string
}
