/** The latest result of each test, with its range and trend. */
import { groupBy } from '../../primitives/group-by.ts'
import { bloodGroup } from '../blood-group.ts'
import type { ReadOptions } from '../flags.ts'
import type { Entry, Links } from '../links.ts'
import { hasFlag, type RecordFacts } from '../facts.ts'
import { compare, distinct, joined, textAt, textsAt } from '../json.ts'
import { isCulture } from '../microbiology.ts'
import { componentWords } from '../observation.ts'
import { addCultures, isVoid, recordsOf } from './cultures.ts'
import { Family } from './family.ts'
import { isolatesOf } from './isolates.ts'
import { conflictOf, factOf, firstOfEach, flagWords, nameKey, placeOf } from './lines.ts'
import { sourceOf, whenOf } from './lines.ts'
import { focusOf, isResultLine, rowsOf, type Row } from './rows.ts'
import {
  numberAs,
  quantityOf,
  termsOf,
  unitKey,
  usualRanges,
  type Convert,
} from '../units/quantities.ts'
import type { Measure, Result, Summary } from './types.ts'
import { conceptWords, numberWords, quantityWords, rangeWords, unitWords } from '../values.ts'
import { DAY_MS, instantOf } from '../values.ts'
import { text } from '../words/words.ts'

const words = text.summary
const EARLIER_MAX = 3
const COMMENT_MAX = 120
/** An abnormal result leads the list only if it is this close to the newest result. */
const RECENT_MS = 90 * DAY_MS
/** Two laboratories' values in different units agree no further than this. */
const CONVERTED_DIGITS = 3

interface Context {
  readonly summary: Summary
  readonly family: Family
  readonly convert: Convert | undefined
  /** The records that stand in a culture's line, with what grew. */
  readonly grown: ReadonlyMap<RecordFacts, string[]>
  /** The blood groups that contradict another. */
  readonly disputed: readonly RecordFacts[]
}

/** What laboratories write in the place of a value. */
const NO_VALUE =
  /^(?:cancell?ed|pending|tnp|qns|(?:test )?not (?:done|performed))\.?(?:$|;)|^test cancell?ed\b/i
export const holds = (each: RecordFacts): boolean =>
  each.value !== '' &&
  !NO_VALUE.test(each.value) &&
  !/^cancell?ed$/i.test(each.title) &&
  !each.value.startsWith(text.noResult('')) &&
  !isVoid(each)
export const rankOf = (each: RecordFacts): number =>
  hasFlag(each, 'corrected', 'amended') ? 2 : hasFlag(each, 'preliminary', 'registered') ? 0 : 1

/** A result that has only a day, or no readable date, may be the later one. */
const mayBeLatest = ({ ms, date }: RecordFacts, newest: RecordFacts): boolean =>
  [newest.ms, -Infinity].includes(ms) ||
  newest.date.startsWith(date) ||
  date.startsWith(newest.date)

/** Whether two records are one measurement, so that their values should agree. */
function isRival(one: RecordFacts, lead: RecordFacts, family: Family): boolean {
  if (hasFlag(one, 'possible-duplicate')) return true
  // Two values of one day may be two samples, and a final value is no rival of an early one.
  if (one.ms !== lead.ms || one.date.length <= 10 || rankOf(one) !== rankOf(lead)) return false
  const terms = termsOf(one.concept)
  if (terms[0] && !termsOf(lead.concept).some((term) => terms.includes(term))) return false
  // A number without its unit may be the same height in inches.
  const own = one.json!['valueQuantity']
  const its = lead.json!['valueQuantity']
  if (own && its && !unitKey(own) !== !unitKey(its)) return false
  if (one.source !== lead.source) return true
  const a = family.specimen(one)?.json
  const b = family.specimen(lead)?.json
  if (a && b && a !== b) return false
  // One report may repeat a code for the lines of a text, or for each organism's count.
  const report = family.parents(one).find((each) => family.parents(lead).includes(each))
  return !report || ('valueQuantity' in one.json! && !isCulture(report.json!))
}

function trendOf(now: Measure | null, before: Measure | null = null): Result['trend'] {
  if (now === null || before === null) return null
  const a = now.comparator[0]
  const b = before.comparator[0]
  if (numberWords(now.value) === numberWords(before.value)) return a || b ? null : 'unchanged'
  if (now.value > before.value) return a === '<' || b === '>' ? null : 'rising'
  return a === '>' || b === '<' ? null : 'falling'
}

/** The start of the laboratory's comment, such as "haemolysed". */
function commentOf({ json }: RecordFacts): string {
  const whole = textsAt(json, 'note.text').join(' ').replaceAll(/\s+/g, ' ')
  return whole && `“${whole.slice(0, COMMENT_MAX)}${whole.length > COMMENT_MAX ? '…' : ''}”`
}

/** A result's number in the unit of `lead`. */
export function measureOf(
  { json }: RecordFacts,
  lead: RecordFacts,
  convert?: Convert,
): Measure | null {
  const quantity = quantityOf(json!)
  const unit = unitKey(quantityOf(lead.json!))
  const value = numberAs(quantity, unit, lead.concept, convert)
  const comparator = textAt(quantity, 'comparator')
  return Number.isFinite(value) ? { value, comparator, unit } : null
}

/** A result's value, in the unit of `lead` where it converts. */
export function valueAs(each: RecordFacts, lead: RecordFacts, convert?: Convert): string {
  const unit = unitWords(quantityOf(lead.json!))
  const amount = quantityWords({ ...measureOf(each, lead, convert), unit })
  return amount ? joined([amount, componentWords(each.json!)], '; ') : each.value
}

export function rangeOf({ json }: RecordFacts): string {
  const ranges = usualRanges(json!).map((each) =>
    joined([conceptWords(each['appliesTo']), rangeWords(each) || textAt(each, 'text')]),
  )
  // Some senders write only the unit where they have no range.
  const unit = textAt(json, 'valueQuantity.unit')
  return distinct(ranges)
    .filter((each) => each !== unit)
    .join(', ')
}

/** Whether a result in another unit differs from `lead` only by rounding. */
function isRounded(each: RecordFacts, lead: RecordFacts, convert?: Convert): boolean {
  const a = measureOf(each, lead, convert)
  const b = measureOf(lead, lead, convert)
  if (!a || !b || a.comparator || b.comparator || unitKey(quantityOf(each.json!)) === b.unit)
    return false
  return a.value.toPrecision(CONVERTED_DIGITS) === b.value.toPrecision(CONVERTED_DIGITS)
}

function resultOf(row: Row, { summary, family, convert, grown, disputed }: Context): Result[] {
  const all = row.all.filter((each) => !grown.has(each))
  const valid = all.filter(holds).sort((a, b) => compare(b.ms, a.ms) || rankOf(b) - rankOf(a))
  const [lead] = valid
  const [top] = all
  if (top === undefined) return []
  const isTopLost = lead === undefined || top.ms > lead.ms
  if (isTopLost && top.value)
    summary[isVoid(top) ? 'past' : 'notes'].push(factOf({ ...top, title: row.labels.name }, [top]))
  if (lead === undefined) return []
  const measure = (each: RecordFacts): Measure | null =>
    measureOf(isRounded(each, lead, convert) ? lead : each, lead, convert)
  const shown = (each: RecordFacts): string => valueAs(each, lead, convert)
  const tied = valid.filter((each) => mayBeLatest(each, lead))
  const others = firstOfEach(tied, shown)
    .slice(1)
    .filter((each) => !isRounded(each, lead, convert))
  const rivals = others.filter((each) => isRival(each, lead, family) && !isBloodGroup(each))
  if (rivals.length > 0) summary.conflicts.push(conflictOf('value', lead, rivals))
  const older = valid.filter((each, at) => !mayBeLatest(each, lead) && each.ms < valid[at - 1]!.ms)
  const earlier = older.slice(0, EARLIER_MAX).map((one) => ({ ...sourceOf(one), text: shown(one) }))
  const quantity = measure(lead)
  const { value } = lead
  const trend = others.length > 0 ? null : trendOf(quantity, older[0] && measure(older[0]))
  const range = rangeOf(lead)
  // "No growth" must not pass for the latest word on a culture.
  const growth = row.all.find((each) => grown.get(each)?.length && each.ms >= lead.ms)
  const why = flagWords(top.flags.filter(({ negates }) => negates)) || top.value || words.noValue
  const remarks = distinct([
    commentOf(lead),
    ...others.map((each) => words.also(`${sourceOf(each).text} ${placeOf(each)}`)),
    isTopLost ? words.newer(whenOf(top), why) : '',
    growth ? text.results.grew(whenOf(growth), grown.get(growth)!) : '',
    disputed.includes(lead) ? words.disputed : '',
  ])
  const parts = [
    joined([focusOf(lead), row.labels.name, value], ': '),
    flagWords(lead.flags.filter(({ code }) => code !== 'other-subject')),
    range && text.range(range),
    trend ? words.trends[trend] : '',
    whenOf(lead),
    ...remarks,
  ]
  const isAbnormal = tied.some((each) => hasFlag(each, 'abnormal'))
  const fact = factOf(lead, all, joined(parts, '; '))
  return [{ ...fact, ...row.labels, remarks, value, quantity, range, isAbnormal, trend, earlier }]
}

export const isBloodGroup = ({ json }: RecordFacts): boolean =>
  Object.keys(bloodGroup(json!)).length > 0

export const ownBloodGroups = (results: readonly RecordFacts[]): RecordFacts[] =>
  results.filter((each) => isBloodGroup(each) && holds(each) && !focusOf(each))

/** A blood group does not change, so a later one never just replaces an earlier one. */
export function disputedGroups(results: readonly RecordFacts[]): RecordFacts[] {
  const own = ownBloodGroups(results)
  const groups = own.map(({ json }) => bloodGroup(json!))
  const parts = (['abo', 'rh'] as const).filter(
    (part) => distinct(textsAt(groups, part)).length > 1,
  )
  return own.filter((_, at) => parts.some((part) => groups[at]![part]))
}

/** Recent abnormal results come first, unless a newer line has their name. The rest are newest first. */
function sortResults(results: Result[]): void {
  const times = new Map(results.map((each) => [each, instantOf(each.date)]))
  results.sort((a, b) => compare(times.get(b), times.get(a)))
  const sinceMs = (times.get(results[0]!) ?? 0) - RECENT_MS
  const newest = groupBy(results, ({ name }) => nameKey(name))
  const leading = new Set(
    [...newest.values()].flatMap((same) =>
      same.filter(
        (each) => each.isAbnormal && times.get(each)! >= Math.max(sinceMs, times.get(same[0]!)!),
      ),
    ),
  )
  results.sort((a, b) => Number(leading.has(b)) - Number(leading.has(a)))
}

/** The sets of records that give one measurement different values, however long ago it was. */
export function rivalResults(
  readings: readonly RecordFacts[],
  links: Links<Entry>,
  { convert }: ReadOptions,
): RecordFacts[][] {
  const results = readings.filter(({ kind }) => kind === 'results' || kind === 'vitals')
  const family = new Family(results, (from, reference) => links.target(from, reference))
  const grown = new Set(isolatesOf(results, family).flatMap((each) => recordsOf(each, family)))
  // Not by `issued`: a laboratory issues the results of several samples at once.
  const isCompared = (each: RecordFacts): boolean =>
    holds(each) &&
    !grown.has(each) &&
    !isBloodGroup(each) &&
    textAt(each.json, 'effectiveDateTime', 'effectiveInstant', 'effectivePeriod.start') !== ''
  const differs = (each: RecordFacts, lead: RecordFacts): boolean =>
    !measureOf(each, lead, convert) === !measureOf(lead, lead, convert) &&
    !isRounded(each, lead, convert) &&
    valueAs(each, lead, convert).toLowerCase() !== valueAs(lead, lead, convert).toLowerCase() &&
    (each.date.length <= 10 || isRival(each, lead, family))
  return rowsOf(results, family)
    .flatMap(({ all }) => [...groupBy(all.filter(isCompared), ({ ms }) => ms).values()])
    .filter((same) => {
      const leads = firstOfEach(same, (each) => rankOf(each) + unitKey(quantityOf(each.json!)))
      return leads.some((lead) => same.some((each) => each !== lead && differs(each, lead)))
    })
}

/** Adds results and cultures. `readings` are newest first. */
export function addResults(
  readings: RecordFacts[],
  links: Links<Entry>,
  summary: Summary,
  { convert }: ReadOptions,
): void {
  const results = readings.filter(({ kind }) => kind === 'results' || kind === 'vitals')
  const family = new Family(results, (from, reference) => links.target(from, reference))
  const grown = addCultures(results, family, summary)
  const disputed = disputedGroups(results)
  if (disputed[0]) summary.conflicts.push(conflictOf('value', disputed[0], disputed.slice(1)))
  const context = { summary, family, convert, grown, disputed }
  for (const row of rowsOf(results.filter(isResultLine), family))
    summary.results.push(...resultOf(row, context))
  sortResults(summary.results)
}
