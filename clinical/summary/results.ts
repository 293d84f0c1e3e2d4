/**
 * The latest result of each test, with its range and trend. A test's `lead` is its latest valid
 * result, which gives the line its value and unit.
 */
import { bloodGroup } from '../blood-group.ts'
import type { ReadOptions } from '../flags.ts'
import type { Entry, Links } from '../links.ts'
import { hasFlag, type RecordFacts } from '../facts.ts'
import { compare, distinct, joined, listOf, textAt, textsAt } from '../json.ts'
import { isCulture } from '../microbiology.ts'
import { componentWords } from '../observation.ts'
import { coveredRecords, summarizeCultures } from './cultures.ts'
import { isVoid, ResultTree } from './family.ts'
import { isReportRecord, studyOf, type Study } from './findings.ts'
import { findIsolates, isInDoubt } from './isolates.ts'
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
import { summarizeReports } from './reports.ts'
import type { Conflict, Measure, Result } from './types.ts'
import { conceptWords, numberWords, quantityWords, rangeWords, unitWords } from '../values.ts'
import { codesOf, DAY_MS, instantOf } from '../values.ts'
import { text } from '../words/words.ts'

const words = text.summary
const EARLIER_MAX = 3
const COMMENT_MAX = 120
/**
 * An abnormal result leads the list only if it is this close to the newest result. An entry without a
 * value is shown only if it is this close to today.
 */
const RECENT_MS = 90 * DAY_MS
/** Two laboratories' values in different units agree no further than this. */
const CONVERTED_DIGITS = 3

interface Context {
  readonly family: ResultTree
  readonly convert: Convert | undefined
  readonly nowMs: number
  /** The records that stand in the line of a culture or a study. */
  readonly shownElsewhere: ReadonlySet<RecordFacts>
  /** The blood groups that contradict another. */
  readonly disputedBloodGroups: readonly RecordFacts[]
}

/** What laboratories write in the place of a value. */
const NO_VALUE =
  /^(?:cancell?ed|pending|tnp|qns|(?:test )?not (?:done|performed))\.?(?:$|;)|^test cancell?ed\b/i
/** The reasons for a missing value that do not say that a test is awaited, or has failed. */
const NO_REASON =
  /^(?:(?:asked-)?unknown|not-asked|not-applicable|masked|not-permitted|unsupported|MSK|UNK|NI|NA|ASKU|NASK)$/

const hasValue = (each: RecordFacts): boolean =>
  each.value !== '' &&
  !NO_VALUE.test(each.value) &&
  !/^cancell?ed$/i.test(each.title) &&
  !each.value.startsWith(text.noResult(''))

/** Whether a result has a value, and was not cancelled or withdrawn. */
export const hasValidValue = (each: RecordFacts): boolean => hasValue(each) && !isVoid(each)

/** Ranks the versions of one result: a correction above a final value, and that above an early one. */
export function rankOf(result: RecordFacts): number {
  if (hasFlag(result, 'corrected', 'amended')) return 2
  return hasFlag(result, 'preliminary', 'registered') ? 0 : 1
}

/** Whether a result may be as recent as `newest`, as one with only a day or no readable date may be. */
function mayBeLatest({ ms, date }: RecordFacts, newest: RecordFacts): boolean {
  const isUndated = ms === -Infinity
  if (isUndated || ms === newest.ms) return true
  // One date may lie within the other, as a time does within its day.
  return newest.date.startsWith(date) || date.startsWith(newest.date)
}

/** Whether two records are one measurement, so that their values should agree. */
function isSameMeasurement(one: RecordFacts, lead: RecordFacts, family: ResultTree): boolean {
  if (hasFlag(one, 'possible-duplicate')) return true
  // Two values of one day may be two samples, and a final value is no rival of an early one.
  const hasTimeOfDay = one.date.length > 10
  const isSameInstant = hasTimeOfDay && one.ms === lead.ms
  if (!isSameInstant || rankOf(one) !== rankOf(lead)) return false
  if (hasOtherCodes(one, lead) || lacksUnitOnOneSide(one, lead)) return false
  if (one.source !== lead.source) return true
  return !isToldApartBySource(one, lead, family)
}

/** Whether a record has codes, and shares none of them with `lead`. */
function hasOtherCodes(one: RecordFacts, lead: RecordFacts): boolean {
  const codes = codeTokens(one.concept)
  if (codes.length === 0) return false
  return !codeTokens(lead.concept).some((code) => codes.includes(code))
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
function findTrend(now: Measure | null, before: Measure | null): Result['trend'] {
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
  const comment = textsAt(json, 'note.text').join(' ').replaceAll(/\s+/g, ' ')
  if (comment === '') return ''
  return comment.length > COMMENT_MAX ? `“${comment.slice(0, COMMENT_MAX)}…”` : `“${comment}”`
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

/** Whether an entry without a value still tells a reader something, as a recent pending test does. */
function stillMatters(entry: RecordFacts, nowMs: number): boolean {
  if (hasFlag(entry, 'abnormal')) return true
  const isOld = entry.ms !== -Infinity && Math.abs(nowMs - entry.ms) > RECENT_MS
  if (isOld) return false
  const reasons = ['dataAbsentReason', 'valueCodeableConcept'].flatMap((key) =>
    codesOf(entry.json![key]),
  )
  const isUnexplained = reasons.some((code) => NO_REASON.test(code))
  return !isUnexplained || isVoid(entry) || hasFlag(entry, 'registered', 'preliminary')
}

/** Reports an entry that has no valid value, such as a pending or withdrawn result. */
function reportInvalidEntry(entry: RecordFacts, title: string, nowMs: number): SummaryPart {
  if (!entry.value || !(hasValue(entry) || stillMatters(entry, nowMs))) return {}
  const lines = [buildFact({ ...entry, title }, [entry])]
  return isVoid(entry) ? { past: lines } : { notes: lines }
}

/** Says that a test has a newer entry than its value, and why that entry has none. */
function newerEntryRemark(entry: RecordFacts): string {
  const negations = flagWords(entry.flags.filter(({ negates }) => negates))
  const reason = negations || entry.value || words.noValue
  return words.newer(whenWords(entry), reason)
}

/** A test's valid results, divided around the latest. */
interface Timeline {
  /** The results that may be as recent as the lead, the lead included. */
  readonly latestResults: readonly RecordFacts[]
  /** Of those, one for each value that differs from the lead's by more than rounding. */
  readonly rivalResults: readonly RecordFacts[]
  /** The first result of each earlier instant, newest first. */
  readonly earlierResults: readonly RecordFacts[]
}

/** Divides a test's valid results, which are newest first and so begin with the lead. */
function buildTimeline(results: readonly RecordFacts[], convert: Convert | undefined): Timeline {
  const lead = results[0]!
  const latestResults = results.filter((each) => mayBeLatest(each, lead))
  const rivalResults = firstOfEach(latestResults, (each) => valueAs(each, lead, convert))
    .slice(1)
    .filter((each) => !isRounded(each, lead, convert))
  const earlierResults = results.filter((each, at) => {
    if (mayBeLatest(each, lead)) return false
    const isFirstOfInstant = each.ms < results[at - 1]!.ms
    return isFirstOfInstant
  })
  return { latestResults, rivalResults, earlierResults }
}

/** The trend from the previous result to the lead. There is none while the latest value is in doubt. */
function trendToLead(
  lead: RecordFacts,
  { rivalResults, earlierResults: [previous] }: Timeline,
  convert: Convert | undefined,
): Result['trend'] {
  if (rivalResults.length > 0 || previous === undefined) return null
  if (isRounded(previous, lead, convert)) return 'unchanged'
  return findTrend(measureInUnitOf(lead, lead, convert), measureInUnitOf(previous, lead, convert))
}

/** Puts a test's line into words: its name, value, flags, range, trend, date and remarks. */
function describeResult(
  lead: RecordFacts,
  { name, range, trend, remarks }: Pick<Result, 'name' | 'range' | 'trend' | 'remarks'>,
): string {
  const phrases = [
    joined([otherSubjectWords(lead), name, lead.value], ': '),
    flagWords(lead.flags.filter(({ code }) => code !== 'other-subject')),
    range ? text.range(range) : '',
    trend ? words.trends[trend] : '',
    whenWords(lead),
    ...remarks,
  ]
  return joined(phrases, '; ')
}

/**
 * Builds the line of one test from its latest valid result. It also reports a newer entry that has no
 * valid value, and a conflict if one measurement has several values.
 */
function summarizeTest(row: Row, context: Context): SummaryPart {
  const { family, convert, nowMs, shownElsewhere, disputedBloodGroups } = context
  const { name } = row.labels
  const entries = row.all.filter((each) => !shownElsewhere.has(each))
  const [newestEntry] = entries
  if (newestEntry === undefined) return {}
  const validResults = entries
    .filter(hasValidValue)
    .sort((a, b) => compare(b.ms, a.ms) || rankOf(b) - rankOf(a))
  const [lead] = validResults
  if (lead === undefined) {
    const isOvertaken = row.all.some((each) => shownElsewhere.has(each) && each.ms > newestEntry.ms)
    return isOvertaken ? {} : reportInvalidEntry(newestEntry, name, nowMs)
  }
  const isNewestInvalid = newestEntry.ms > lead.ms
  const invalidEntryLines = isNewestInvalid ? reportInvalidEntry(newestEntry, name, nowMs) : {}

  const timeline = buildTimeline(validResults, convert)
  const { latestResults, rivalResults, earlierResults } = timeline
  const conflicting = rivalResults.filter(
    (each) => isSameMeasurement(each, lead, family) && !isBloodGroup(each),
  )
  const conflicts = conflicting.length > 0 ? [buildConflict('value', lead, conflicting)] : []
  const remarks = distinct([
    commentOf(lead),
    ...rivalResults.map((each) => words.also(`${toSource(each).text} ${sourceAndDate(each)}`)),
    isNewestInvalid ? newerEntryRemark(newestEntry) : '',
    disputedBloodGroups.includes(lead) ? words.disputed : '',
  ])
  const range = describeRange(lead)
  const trend = trendToLead(lead, timeline, convert)
  const result = {
    ...buildFact(lead, entries, describeResult(lead, { name, range, trend, remarks })),
    ...row.labels,
    remarks,
    value: lead.value,
    quantity: measureInUnitOf(lead, lead, convert),
    range,
    isAbnormal: latestResults.some((each) => hasFlag(each, 'abnormal')),
    trend,
    earlier: earlierResults
      .slice(0, EARLIER_MAX)
      .map((each) => ({ ...toSource(each), text: valueAs(each, lead, convert) })),
  }
  return { ...invalidEntryLines, conflicts, results: [result] }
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
  const instantByLine = new Map(unsorted.map((each) => [each, instantOf(each.date)]))
  const results = unsorted.toSorted((a, b) => compare(instantByLine.get(b), instantByLine.get(a)))
  const sinceMs = (instantByLine.get(results[0]!) ?? 0) - RECENT_MS
  const byName = Map.groupBy(results, ({ name }) => nameKey(name))
  const recentAbnormal = new Set(
    [...byName.values()].flatMap((group) => {
      const fromMs = Math.max(sinceMs, instantByLine.get(group[0]!)!)
      return group.filter((each) => each.isAbnormal && instantByLine.get(each)! >= fromMs)
    }),
  )
  return results.sort((a, b) => Number(recentAbnormal.has(b)) - Number(recentAbnormal.has(a)))
}

/** The sets of records that give one measurement different values, however long ago it was. */
export function findConflictingResults(
  records: readonly RecordFacts[],
  links: Links<Entry>,
  { convert }: ReadOptions,
): RecordFacts[][] {
  const results = records.filter(({ kind }) => kind === 'results' || kind === 'vitals')
  const family = new ResultTree(results, (from, reference) => links.target(from, reference))
  const coveredByCultures = new Set(
    findIsolates(results, family).flatMap((each) => coveredRecords(each, family)),
  )
  // Not by `issued`: a laboratory issues the results of several samples at once.
  const isCompared = (each: RecordFacts): boolean =>
    hasValidValue(each) &&
    !coveredByCultures.has(each) &&
    !isBloodGroup(each) &&
    (isInDoubt(each) || studyOf(each, family) === undefined) &&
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
    .flatMap(({ all }) => [...Map.groupBy(all.filter(isCompared), ({ ms }) => ms).values()])
    .filter((group) => {
      // All are compared with one record of each rank and unit.
      const leads = firstOfEach(group, (each) => rankOf(each) + unitKey(quantityOf(each.json!)))
      return leads.some((lead) => group.some((each) => each !== lead && differs(each, lead)))
    })
}

/** Finds the valid findings that stand in no culture's line, each with its study. */
function findFindings(
  results: readonly RecordFacts[],
  organismsByRecord: ReadonlyMap<RecordFacts, string[]>,
  family: ResultTree,
): Map<RecordFacts, Study> {
  const hasOwnContent = (report: RecordFacts): boolean =>
    isReportRecord(report) &&
    !isVoid(report) &&
    report.value === '' &&
    ['presentedForm', 'conclusionCode'].some((key) => listOf(report.json![key]).length > 0)
  const studyByFinding = new Map<RecordFacts, Study>()
  for (const each of results) {
    if (organismsByRecord.has(each) || !(hasValidValue(each) || hasOwnContent(each))) continue
    const study = studyOf(each, family)
    if (study) studyByFinding.set(each, study)
  }
  return studyByFinding
}

/** Reports the findings that the update rules have kept as rival versions of one. */
function findRivalFindings(findings: Iterable<RecordFacts>, family: ResultTree): Conflict[] {
  const keyOf = (each: RecordFacts): string =>
    [each.source, each.date, each.title, family.head(each)?.title].join('\n')
  return [...Map.groupBy([...findings].filter(isInDoubt), keyOf).values()].flatMap((versions) => {
    const [first, ...others] = firstOfEach(versions, ({ value }) => value)
    return others.length > 0 ? [buildConflict('value', first!, others)] : []
  })
}

/** Builds the lists of results, cultures and reports. `records` are newest first. */
export function summarizeResults(
  records: RecordFacts[],
  links: Links<Entry>,
  { convert, nowMs }: ReadOptions,
): SummaryPart {
  const results = records.filter(({ kind }) => kind === 'results' || kind === 'vitals')
  const family = new ResultTree(results, (from, reference) => links.target(from, reference))
  const { part: cultures, organismsByRecord } = summarizeCultures(results, family)
  const disputedBloodGroups = disputedGroups(results)
  const [firstGroup, ...otherGroups] = disputedBloodGroups
  const conflicts = firstGroup ? [buildConflict('value', firstGroup, otherGroups)] : []
  const studyByFinding = findFindings(results, organismsByRecord, family)
  const reports = summarizeReports(studyByFinding, organismsByRecord, family)
  conflicts.push(...findRivalFindings(studyByFinding.keys(), family))
  const shownElsewhere = new Set([...organismsByRecord.keys(), ...studyByFinding.keys()])
  const context = { family, convert, nowMs, shownElsewhere, disputedBloodGroups }
  const tests = groupByTest(results.filter(isResultLine), family).map((row) =>
    summarizeTest(row, context),
  )
  const part = mergeParts([cultures, reports, { conflicts }, ...tests])
  return { ...part, results: sortResults(part.results) }
}
