/** Computes the cells that depend on events: a category, a measurement, and the days to an event. */
import type { StudyCriterion } from '../client/study-types.ts'
import { textAt } from '../../../clinical/json.ts'
import { numberIn, unitKey, type Convert } from '../../../clinical/units/quantities.ts'
import { some, type Answer } from './answers.ts'
import { isUnderWay, newEntries, type Occurrence } from './column-entries.ts'
import {
  daysText,
  measurementText,
  NO_MEASUREMENT,
  type Days,
  type Measurement,
} from './columns.ts'
import type { VALUE_WARNINGS } from './criteria.ts'
import { isExact, isWithin, mayBeWithin, type Span } from './days.ts'
import type { Fact } from './facts.ts'
import { outermost } from './matches.ts'
import { followsIndex, isPartOf, meets, originOf, periodOf, type Timeline } from './timeline.ts'

/** Its text, or why a record could not be used. Then it is empty, unless `text` is set. */
export type Cell = string | { readonly reason: keyof typeof VALUE_WARNINGS; readonly text?: string }

function isPresent(timeline: Timeline, criterion: StudyCriterion): Answer {
  const { matches, index } = timeline
  const { entries, when } = criterion
  if (entries === undefined) return meets(timeline, criterion)
  const period = periodOf(criterion, index)
  const isEver = period.first === -Infinity
  if (when === 'overlaps' || isEver) return isUnderWay(entries, matches, period)
  const isIgnored = (fact: Fact): boolean => followsIndex(criterion) && isPartOf(index!, fact)
  return some(newEntries(entries, matches, { period, isIgnored }), ({ answer }) => answer)
}

/** The first name whose criterion is certainly met. */
export function categoryCell(
  categories: readonly { readonly name: string; readonly criterion: StudyCriterion }[],
  otherwise: string,
  timeline: Timeline,
): Cell {
  const answers = categories.map(({ criterion }) => isPresent(timeline, criterion))
  const text = categories[answers.indexOf(true)]?.name ?? otherwise
  const first = answers.findIndex((answer) => answer !== false)
  return first === -1 || answers[first] ? text : { reason: 'undated', text }
}

/** The result is chosen before its value is read, so that no older value takes its place. */
export function measurementCell(column: Measurement, timeline: Timeline, convert: Convert): Cell {
  const period = periodOf(column, timeline.index)
  const possible = timeline.matches
    .eventsOf(column)
    .filter(({ start }) => mayBeWithin(start, period))
  const tied = outermost(possible, column.pick ?? 'last')
  if (tied.length === 0 || period.first > period.last) return NO_MEASUREMENT
  if (!tied.every(({ start }) => isWithin(start, period))) return { reason: 'undated' }
  // A corrected result replaces a final one of the same day, and that a preliminary one.
  const isDated = tied.every(({ start }) => isExact(start))
  const rank = tied.reduce((most, { value }) => Math.max(most, value!.rank), 0)
  const cells = tied
    .filter(({ value }) => !isDated || value!.rank === rank)
    .map((fact) => valueCell(column, fact, convert))
  const texts = cells.map((cell) => (typeof cell === 'string' ? cell : cell.text))
  if (texts.includes(undefined)) return cells[texts.indexOf(undefined)]!
  return new Set(texts).size === 1 ? cells[0]! : { reason: isDated ? 'conflict' : 'undated' }
}

function valueCell(column: Measurement, { value, terms }: Fact, convert: Convert): Cell {
  const { quantity } = value!
  if (!Number.isFinite(numberIn(quantity))) return { reason: 'not-a-number' }
  if (textAt(quantity, 'comparator') !== '') return { reason: 'comparator' }
  const unit = textAt(quantity, 'unit') === column.unit ? column : quantity
  const converted = convert(numberIn(quantity), unitKey(unit), unitKey(column), terms)
  if (converted === undefined) return { reason: 'unit' }
  const text = measurementText(column, converted)
  return Math.abs(converted - Number(text)) > column.step ? { reason: 'outside', text } : text
}

/** The events of which one may be the first in the period. */
function firstEvents(column: Days, { matches, index }: Timeline, period: Span): Occurrence[] {
  const isIgnored = (fact: Fact): boolean => isPartOf(index!, fact)
  if (column.entries) return newEntries(column.entries, matches, { period, isIgnored })
  const possible = matches
    .eventsOf(column)
    .filter((fact) => mayBeWithin(fact.start, period) && period.first <= period.last)
    .filter((fact) => !fact.value?.isMissing && !isIgnored(fact))
  return outermost(possible, 'first').map((fact) => ({ fact, answer: true }))
}

/** `known` are all the patient's facts up to today. */
export function daysCell(column: Days, timeline: Timeline, known: readonly Fact[]): Cell {
  const { today } = timeline.matches
  const index = timeline.index!
  const origin = originOf(column, index)
  const death = known.find(({ event }) => event === 'death')?.start
  const asked = periodOf({ ...column, window: { from: 1, ...column.window } }, index)
  const period = { ...asked, last: Math.min(asked.last, today, death?.last ?? Infinity) }
  const first = firstEvents(column, timeline, period)
  if (first[0] !== undefined) {
    const day = first[0].fact.start.first
    const isKnown =
      first.every(({ fact }) => isExact(fact.start)) &&
      first.some(({ fact, answer }) => answer && fact.start.first === day)
    return isKnown ? daysText(column, day - origin, true) : { reason: 'undated' }
  }
  const isFollowed = column.censor === 'end-of-follow-up' && death === undefined
  const last = Math.min(
    period.last,
    isFollowed ? Infinity : timeline.matches.observation().end.first,
  )
  return daysText(column, Math.max(0, last - origin), false)
}
