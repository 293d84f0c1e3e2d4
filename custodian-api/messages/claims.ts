/** How the gateway asks the custodian for the visits that a claim's lines are for. */
import { tag } from '../../primitives/calls/labels.ts'
import { array, fixedBytes, optional, struct, text, type Infer } from '../../primitives/codec.ts'

const LINES = { max: 999 }
const day = text({ max: 10 })
const id = fixedBytes(32)

export const CODE_LENGTH_MAX = 48

export const visitsRequest = struct({
  subject: id,
  /** The chart's tag for the type Encounter. Only records with it are opened. */
  tag,
  timeZone: optional(text({ max: 64 })),
  /** The records that the claim cites for other lines. */
  cited: array(id, LINES),
  lines: array(
    struct({ date: day, endDate: day, code: text({ max: 4 * CODE_LENGTH_MAX }) }),
    LINES,
  ),
})
export type VisitsRequest = Infer<typeof visitsRequest>

/** For each line, the record id of its visit. */
export const visitsAnswer = array(optional(id), LINES)
export type VisitsAnswer = Infer<typeof visitsAnswer>
