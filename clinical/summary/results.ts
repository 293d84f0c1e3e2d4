/**
 * The latest result of each test, with its range and trend. A test's `lead` is its latest valid
 * result, which gives the line its value and unit.
 */
import { groupBy } from '../../primitives/collections/group-by.ts'
import { bloodGroup } from '../blood-group.ts'
import type { ReadOptions } from '../flags.ts'
import type { Entry, Links } from '../links.ts'
import { hasFlag, type RecordFacts } from '../facts.ts'
import { compare, distinct, joined, textAt, textsAt } from '../json.ts'
import { isCulture } from '../microbiology.ts'
import { componentWords } from '../observation.ts'
import { isVoid, coveredRecords, summarizeCultures } from './cultures.ts'
import { ResultTree } from './family.ts'
import { findIsolates } from './isolates.ts'
import {
  buildConflict,
  buildFact,
  firstOfEach,
  flagWords,
  nameKey,
  sourceAndDate,
} from './lines.ts'
import { toSource, whenWords } from './lines.ts'
import { otherSubjectWords, isResultLine, groupByTest, type Row } from './rows.ts'
import {
  numberAs,
  quantityOf,
  codeTokens,
  unitKey,
  usualRanges,
  type Convert,
} from '../units/quantities.ts'
import { mergeParts, type SummaryPart } from './parts.ts'
import type { Measure, Result } from './types.ts'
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
  readonly family: ResultTree
  readonly convert: Convert | undefined
  /** The records that stand in a culture's line, with what grew. */
  readonly grown: ReadonlyMap<RecordFacts, string[]>
  /** The blood groups that contradict another. */
  readonly disputed: readonly RecordFacts[]
}

/** What laboratories write in the place of a value. */
const NO_VALUE =
  /^(?:cancell?ed|pending|tnp|qns|(?:test )?not (?:done|performed))\.?(?:$|;)|^test cancell?ed\b/i
/** Whether a result has a value, and was not cancelled or withdrawn. */
export const hasValidValue = (each: RecordFacts): boolean =>
  each.value !== '' &&
  !NO_VALUE.test(each.value) &&
  !/^cancell?ed$/i.test(each.title) &&
  !each.value.startsWith(text.noResult('')) &&
  !isVoid(each)

/** Ranks the versions of one result: a correction above a final value, and that above an early one. */
export function rankOf(result: RecordFacts): number {
  if (hasFlag(result, 'corrected', 'amended')) return 2
  return hasFlag(result, 'preliminary', 'registered') ? 0 : 1
}

/** Whether a result may be as recent as `newest`, as one with only a day or no readable date may be. */
const mayBeLatest = ({ ms, date }: RecordFacts, newest: RecordFacts): boolean =>
  [newest.ms, -Infinity].includes(ms) ||
  newest.date.startsWith(date) ||
  date.startsWith(newest.date)

/** Whether two records are one measurement, so that their values should agree. */
function isSameMeasurement(one: RecordFacts, lead: RecordFacts, family: ResultTree): boolean {
  if (hasFlag(one, 'possible-duplicate')) return true
  // Two values of one day may be two samples, and a final value is no rival of an early one.
  const isSameInstant = one.ms === lead.ms && one.date.length > 10
  if (!isSameInstant || rankOf(one) !== rankOf(lead)) return false
  if (hasOtherCodes(one, lead) || lacksUnitOnOneSide(one, lead)) return false
  return one.source !== lead.source || !isToldApartBySource(one, lead, family)
}

/** Whether a record has codes, and shares none of them with `lead`. */
function hasOtherCodes(one: RecordFacts, lead: RecordFacts): boolean {
  const codes = codeTokens(one.concept)
  return Boolean(codes[0]) && !codeTokens(lead.concept).some((code) => codes.includes(code))
}

/** Whether only one of two numbers has a unit. The other may be the same height in inches. */
function lacksUnitOnOneSide(one: RecordFacts, lead: RecordFacts): boolean {
  const a = one.json!['valueQuantity']
  const b = lead.json!['valueQuantity']
  if (!a || !b) return false
  return Boolean(unitKey(a)) !== Boolean(unitKey(b))
}

/** Whether one source shows two results of one instant to be two, by their specimens or their report. */
function isToldApartBySource(one: RecordFacts, lead: RecordFacts, family: ResultTree): boolean {
  const specimen = family.specimen(one)?.json
  const leadSpecimen = family.specimen(lead)?.json
  if (specimen && leadSpecimen && specimen !== leadSpecimen) return true
  const report = family.parents(one).find((each) => family.parents(lead).includes(each))
  if (report === undefined) return false
  // One report may repeat a code for the lines of a text, or for each organism's count.
  const isNumber = 'valueQuantity' in one.json!
  return !isNumber || isCulture(report.json!)
}

/** Compares two values. Returns null if a comparator, as in "< 20", leaves the direction open. */
function findTrend(now: Measure | null, before: Measure | null = null): Result['trend'] {
  if (now === null || before === null) return null
  if (numberWords(now.value) === numberWords(before.value)) {
    const areExact = now.comparator === '' && before.comparator === ''
    return areExact ? 'unchanged' : null
  }
  const isRising = now.value > before.value
  const [lower, higher] = isRising ? [before, now] : [now, before]
  const mayOverlap = lower.comparator.startsWith('>') || higher.comparator.startsWith('<')
  if (mayOverlap) return null
  return isRising ? 'rising' : 'falling'
}

/** The start of the laboratory's comment, such as "haemolysed". */
function commentOf({ json }: RecordFacts): string {
  const whole = textsAt(json, 'note.text').join(' ').replaceAll(/\s+/g, ' ')
  if (whole === '') return ''
  return whole.length > COMMENT_MAX ? `“${whole.slice(0, COMMENT_MAX)}…”` : `“${whole}”`
}

/** A result's number in the unit of `lead`. */
export function measureInUnitOf(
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
  const amount = quantityWords({ ...measureInUnitOf(each, lead, convert), unit })
  return amount ? joined([amount, componentWords(each.json!)], '; ') : each.value
}

export function describeRange({ json }: RecordFacts): string {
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
  const a = measureInUnitOf(each, lead, convert)
  const b = measureInUnitOf(lead, lead, convert)
  if (!a || !b || a.comparator || b.comparator) return false
  const isSameUnit = unitKey(quantityOf(each.json!)) === b.unit
  if (isSameUnit) return false
  return a.value.toPrecision(CONVERTED_DIGITS) === b.value.toPrecision(CONVERTED_DIGITS)
}

/** Reports a test's newest entry if that has no valid value, such as a pending or withdrawn result. */
function reportInvalidEntry(entry: RecordFacts, title: string): SummaryPart {
  if (!entry.value) return {}
  const lines = [buildFact({ ...entry, title }, [entry])]
  return isVoid(entry) ? { past: lines } : { notes: lines }
}

/** Says that a test has a newer entry than its value, and why that entry has none. */
function newerEntryRemark(entry: RecordFacts): string {
  const negations = flagWords(entry.flags.filter(({ negates }) => negates))
  return words.newer(whenWords(entry), negations || entry.value || words.noValue)
}

/** Names what grew at or after `lead`, so that "No growth" does not pass for the latest word. */
function growthRemark(row: Row, lead: RecordFacts, grown: Context['grown']): string {
  const growth = row.all.find((each) => grown.get(each)?.length && each.ms >= lead.ms)
  return growth ? text.results.grew(whenWords(growth), grown.get(growth)!) : ''
}

/** Builds the line of one test from its latest valid result. */
function summarizeTest(row: Row, { family, convert, grown, disputed }: Context): SummaryPart {
  const all = row.all.filter((each) => !grown.has(each))
  const valid = all
    .filter(hasValidValue)
    .sort((a, b) => compare(b.ms, a.ms) || rankOf(b) - rankOf(a))
  const [lead] = valid
  const [newestEntry] = all
  if (newestEntry === undefined) return {}
  const isNewestInvalid = lead === undefined || newestEntry.ms > lead.ms
  const invalid = isNewestInvalid ? reportInvalidEntry(newestEntry, row.labels.name) : {}
  if (lead === undefined) return invalid

  const measure = (each: RecordFacts): Measure | null =>
    measureInUnitOf(isRounded(each, lead, convert) ? lead : each, lead, convert)
  const shown = (each: RecordFacts): string => valueAs(each, lead, convert)
  // Other values that may be as recent are shown too. Those of the same measurement are a conflict.
  const tied = valid.filter((each) => mayBeLatest(each, lead))
  const others = firstOfEach(tied, shown)
    .slice(1)
    .filter((each) => !isRounded(each, lead, convert))
  const conflicting = others.filter(
    (each) => isSameMeasurement(each, lead, family) && !isBloodGroup(each),
  )
  const conflicts = conflicting.length > 0 ? [buildConflict('value', lead, conflicting)] : []

  // Of the earlier results, only the first of each instant counts.
  const older = valid.filter((each, at) => !mayBeLatest(each, lead) && each.ms < valid[at - 1]!.ms)
  const earlier = older.slice(0, EARLIER_MAX).map((one) => ({ ...toSource(one), text: shown(one) }))
  const quantity = measure(lead)
  const { value } = lead
  const trend = others.length > 0 ? null : findTrend(quantity, older[0] && measure(older[0]))
  const range = describeRange(lead)

  const remarks = distinct([
    commentOf(lead),
    ...others.map((each) => words.also(`${toSource(each).text} ${sourceAndDate(each)}`)),
    isNewestInvalid ? newerEntryRemark(newestEntry) : '',
    growthRemark(row, lead, grown),
    disputed.includes(lead) ? words.disputed : '',
  ])
  const parts = [
    joined([otherSubjectWords(lead), row.labels.name, value], ': '),
    flagWords(lead.flags.filter(({ code }) => code !== 'other-subject')),
    range && text.range(range),
    trend ? words.trends[trend] : '',
    whenWords(lead),
    ...remarks,
  ]
  const isAbnormal = tied.some((each) => hasFlag(each, 'abnormal'))
  const fact = buildFact(lead, all, joined(parts, '; '))
  const result = {
    ...fact,
    ...row.labels,
    remarks,
    value,
    quantity,
    range,
    isAbnormal,
    trend,
    earlier,
  }
  return { ...invalid, conflicts, results: [result] }
}

export const isBloodGroup = ({ json }: RecordFacts): boolean =>
  Object.keys(bloodGroup(json!)).length > 0

/** Selects the valid blood groups that are the patient's own, and not her baby's or a donor's. */
export const ownBloodGroups = (results: readonly RecordFacts[]): RecordFacts[] =>
  results.filter((each) => isBloodGroup(each) && hasValidValue(each) && !otherSubjectWords(each))

/**
 * Finds the blood groups that contradict each other. A blood group does not change, so a later one
 * never just replaces an earlier one.
 */
export function disputedGroups(results: readonly RecordFacts[]): RecordFacts[] {
  const tests = ownBloodGroups(results)
  const groups = tests.map(({ json }) => bloodGroup(json!))
  const disputedParts = (['abo', 'rh'] as const).filter(
    (part) => distinct(textsAt(groups, part)).length > 1,
  )
  return tests.filter((_, at) => disputedParts.some((part) => groups[at]![part]))
}

/**
 * Sorts the lines. Recent abnormal results come first, unless a newer line has their name. The rest
 * are newest first.
 */
function sortResults(unsorted: readonly Result[]): Result[] {
  const times = new Map(unsorted.map((each) => [each, instantOf(each.date)]))
  const results = unsorted.toSorted((a, b) => compare(times.get(b), times.get(a)))
  const sinceMs = (times.get(results[0]!) ?? 0) - RECENT_MS
  const byName = groupBy(results, ({ name }) => nameKey(name))
  const urgent = new Set(
    [...byName.values()].flatMap((same) => {
      const fromMs = Math.max(sinceMs, times.get(same[0]!)!)
      return same.filter((each) => each.isAbnormal && times.get(each)! >= fromMs)
    }),
  )
  return results.sort((a, b) => Number(urgent.has(b)) - Number(urgent.has(a)))
}

/** The sets of records that give one measurement different values, however long ago it was. */
export function findConflictingResults(
  records: readonly RecordFacts[],
  links: Links<Entry>,
  { convert }: ReadOptions,
): RecordFacts[][] {
  const results = records.filter(({ kind }) => kind === 'results' || kind === 'vitals')
  const family = new ResultTree(results, (from, reference) => links.target(from, reference))
  const grown = new Set(
    findIsolates(results, family).flatMap((each) => coveredRecords(each, family)),
  )
  // Not by `issued`: a laboratory issues the results of several samples at once.
  const isCompared = (each: RecordFacts): boolean =>
    hasValidValue(each) &&
    !grown.has(each) &&
    !isBloodGroup(each) &&
    textAt(each.json, 'effectiveDateTime', 'effectiveInstant', 'effectivePeriod.start') !== ''
  function differs(each: RecordFacts, lead: RecordFacts): boolean {
    const hasNumber = (one: RecordFacts): boolean => measureInUnitOf(one, lead, convert) !== null
    const shown = (one: RecordFacts): string => valueAs(one, lead, convert).toLowerCase()
    if (hasNumber(each) !== hasNumber(lead)) return false
    if (isRounded(each, lead, convert) || shown(each) === shown(lead)) return false
    const hasOnlyDay = each.date.length <= 10
    return hasOnlyDay || isSameMeasurement(each, lead, family)
  }
  return groupByTest(results, family)
    .flatMap(({ all }) => [...groupBy(all.filter(isCompared), ({ ms }) => ms).values()])
    .filter((same) => {
      // All are compared with one record of each rank and unit.
      const leads = firstOfEach(same, (each) => rankOf(each) + unitKey(quantityOf(each.json!)))
      return leads.some((lead) => same.some((each) => each !== lead && differs(each, lead)))
    })
}

/** Builds the lists of results and cultures. `records` are newest first. */
export function summarizeResults(
  records: RecordFacts[],
  links: Links<Entry>,
  { convert }: ReadOptions,
): SummaryPart {
  const results = records.filter(({ kind }) => kind === 'results' || kind === 'vitals')
  const family = new ResultTree(results, (from, reference) => links.target(from, reference))
  const { part: cultures, grown } = summarizeCultures(results, family)
  const disputed = disputedGroups(results)
  const conflicts = disputed[0] ? [buildConflict('value', disputed[0], disputed.slice(1))] : []
  const context = { family, convert, grown, disputed }
  const tests = groupByTest(results.filter(isResultLine), family).map((row) =>
    summarizeTest(row, context),
  )
  const part = mergeParts([cultures, { conflicts }, ...tests])
  return { ...part, results: sortResults(part.results) }
}
