/** Finds the clinical values of a message that no mapping read, so that none is dropped silently. */
import { Decimal } from './json.ts'
import type { Segment } from './message.ts'

/**
 * The fields that say what was found, diagnosed, ordered or given. A status or a time that is not
 * understood is reported where it is read, through `Chart.omit`. A dose's unit goes with its amount.
 */
const CLINICAL_FIELDS: Readonly<Record<string, readonly number[]>> = {
  ADD: [1],
  AIS: [3],
  AL1: [3, 5],
  DG1: [3, 4],
  GOL: [3],
  IAM: [3, 5, 8],
  IAR: [1],
  NTE: [3],
  OBR: [4, 13, 15, 31, 39],
  OBX: [3, 5, 6, 7, 8, 17, 20],
  ODS: [3, 4],
  PR1: [3, 4, 15],
  PRB: [3, 17, 22, 26],
  PV2: [3],
  RXA: [5, 18, 19],
  RXC: [2],
  RXD: [2, 9, 15],
  RXE: [2, 3, 4, 6, 7, 21, 25, 27],
  RXO: [1, 2, 3, 5, 6, 7, 18, 20],
  RXR: [1, 2, 4, 6],
  SCH: [7, 8],
  SPM: [4, 7, 8, 9, 14, 21, 24],
  TQ1: [10, 11],
}
/** Amounts that are charted only as one number. A RAS message keeps any other RXA-6 as text. */
const AMOUNT_FIELDS: Readonly<Record<string, number>> = { RXA: 6, RXC: 3, RXE: 23, RXO: 21, TQ1: 2 }
/** The drug, and its form and strength, which its name usually repeats. */
const DRUG_FIELDS: Readonly<Record<string, { drug: number; repeated: readonly number[] }>> = {
  RXE: { drug: 2, repeated: [6, 25] },
  RXO: { drug: 1, repeated: [5, 18] },
}
/** The messages that repeat a segment only to name its order or visit, which has its own messages. */
const REPEATED_IN: Readonly<Record<string, RegExp>> = {
  OBR: /MDM|PPR/,
  PV2: /^(?!ADT)/,
  RXC: /RAS|RDS/,
  RXE: /RAS|RDS/,
  RXO: /RAS|RDS/,
  RXR: /RDS/,
  TQ1: /ORU|OUL|MDM|RAS|RDS|VXU|SIU/,
}
/**
 * What the prescriber asked for. These are not reported if an RXE follows, which has the pharmacy's
 * version.
 */
const REQUEST_SEGMENTS = /RXO|RXR|RXC|TQ1/

/**
 * Lists the positions of the unread clinical values, such as `OBX-5.2`, and never the values. Call
 * it after the mapping.
 */
export function unchartedIn(segments: readonly Segment[], type: string): string[] {
  const lists: string[][] = []
  // Going backwards shows whether an RXE follows in the same order.
  let isFollowedByRxe = false
  for (const segment of segments.toReversed()) {
    const { name } = segment
    if (name === 'RXE' || name === 'ORC') isFollowedByRxe = name === 'RXE'
    if (REPEATED_IN[name]?.test(type) || (isFollowedByRxe && REQUEST_SEGMENTS.test(name))) continue
    const fields = (CLINICAL_FIELDS[name] ?? []).filter((field) => !isInDrugName(segment, field))
    const amount = type === 'RAS' ? undefined : AMOUNT_FIELDS[name]
    const unusable = amount && !isAmount(segment, amount) ? [`${name}-${amount}`] : []
    lists.push([...segment.unreadComponents(fields), ...unusable])
  }
  return lists.reverse().flat()
}

/** Whether a field is empty or holds just one number. TQ1-2 has its unit in a second component. */
function isAmount(segment: Segment, field: number): boolean {
  const [value, second] = segment.all(field)
  if (value === undefined) return true
  const hasMore = value.parts.slice(segment.name === 'TQ1' ? 2 : 1).some(Boolean)
  return !second && !hasMore && Decimal.parse(value.whole(1)) !== undefined
}

/**
 * Whether a field has only a form or a strength that the drug's name repeats, so nothing is lost.
 */
function isInDrugName(segment: Segment, field: number): boolean {
  const fields = DRUG_FIELDS[segment.name]
  if (!fields?.repeated.includes(field)) return false
  const [code = '', text, , ...rest] = segment.raw(field).toLowerCase().split('^')
  const name = segment.raw(fields.drug).toLowerCase()
  return rest.length === 0 && !/[\s&~]/.test(code) && name.includes(` ${text || code}`)
}
