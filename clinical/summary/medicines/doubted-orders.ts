/**
 * Sets an order against a stop, hold or change that may be meant for it. The update rules keep both
 * records in such a case, and mark them as possible duplicates. A change that has reached its order,
 * but may not overrule the prescriber, is a note on it.
 */
import { hasFlag, type RecordFacts } from '../../facts.ts'
import { textAt, textsAt, valuesAt } from '../../json.ts'
import { DISPUTE_NOTE_PREFIX, orderNumberOf } from '../../order-marks.ts'
import { standingOf } from '../../standing.ts'
import { ingredientsIn } from '../../terminology/drugs.ts'
import { text } from '../../words/words.ts'
import { buildConflict, nameKey, recordWords, toSource } from '../lines.ts'
import type { Conflict } from '../types.ts'

/** The most marked orders that are compared with each one in force. */
const COMPARED_MAX = 200

export const isDoubtedOrder = (json: unknown): boolean =>
  /^(?:Medication|Service)Request$/.test(textAt(json, 'resourceType')) &&
  textsAt(json, 'meta.tag.code').includes('possible-duplicate')

/** Lists what other departments say against the prescriber of an order. */
export const disputesOf = (json: unknown): string[] =>
  textsAt(json, 'note.text')
    .filter((note) => note.startsWith(DISPUTE_NOTE_PREFIX))
    .map((note) => note.slice(DISPUTE_NOTE_PREFIX.length).replace(/\.$/, ''))

const numbersOf = ({ json }: RecordFacts): string[] =>
  valuesAt(json, 'identifier').map(orderNumberOf).filter(Boolean)
const drugsOf = ({ kind, title }: RecordFacts): string[] =>
  kind === 'medicines' ? [nameKey(title), ...ingredientsIn(title)] : []
const overlap = (a: readonly string[], b: readonly string[]): boolean =>
  a.some((each) => b.includes(each))

const isInForce = (order: RecordFacts, nowMs: number): boolean =>
  order.title !== order.type && !hasFlag(order, 'revoked') && standingOf(order, nowMs) === 'current'

/** Reports a marked order whose counterpart the reader may not see. */
const buildLoneConflict = (order: RecordFacts): Conflict => ({
  text: `${text.summary.conflicts.status}: ${recordWords(order)}`,
  kind: 'status',
  records: [toSource(order)],
})

/** Reports each order in force whose dosage or end another department gives differently. */
const findDisputes = (readings: readonly RecordFacts[], nowMs: number): Conflict[] =>
  readings.flatMap((order) => {
    if (order.kind !== 'medicines') return []
    const disputes = disputesOf(order.json)
    if (disputes.length === 0 || !isInForce(order, nowMs)) return []
    const words = text.summary.sides(recordWords(order), disputes.map(text.dosage.written))
    return { ...buildLoneConflict(order), text: `${text.summary.conflicts.status}: ${words}` }
  })

/**
 * Reports each disputed or marked order that is in force. A marked one is left out if one of the
 * `known` conflicts has its records.
 */
export function findOrderConflicts(
  readings: readonly RecordFacts[],
  known: readonly Conflict[],
  nowMs: number,
): Conflict[] {
  const marked = readings
    .filter(({ json }) => isDoubtedOrder(json))
    .map((order) => ({ order, numbers: numbersOf(order), drugs: drugsOf(order) }))
  const compared = marked.slice(0, COMPARED_MAX)
  const reported = known.map(({ records }) => new Set(records.map(({ record }) => record)))
  const conflicts = findDisputes(readings, nowMs)
  for (const { order, numbers, drugs } of marked) {
    if (!isInForce(order, nowMs)) continue
    const others = compared
      .filter((each) => each.order !== order && each.order.source === order.source)
      .filter((each) => overlap(numbers, each.numbers) || overlap(drugs, each.drugs))
      .map((each) => each.order)
    const records = [order, ...others].map(({ record }) => record)
    if (reported.some((cited) => records.every((each) => cited.has(each)))) continue
    reported.push(new Set(records))
    conflicts.push(
      others.length > 0 ? buildConflict('status', order, others) : buildLoneConflict(order),
    )
  }
  return conflicts
}
