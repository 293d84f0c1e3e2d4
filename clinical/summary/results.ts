/** The latest result of each test, with its range and trend. */
import { groupBy } from '../../primitives/group-by.ts'
import type { ReadOptions } from '../flags.ts'
import type { Entry, Links } from '../links.ts'
import { hasFlag, type RecordFacts } from '../facts.ts'
import { compare, distinct, joined, textAt, textsAt } from '../json.ts'
import { conflictOf, factOf, firstOfEach, flagWords, nameOf, placeOf } from './lines.ts'
import { sameThings, sourceOf, whenOf } from './lines.ts'
import { numberAs, quantityOf, unitKey, usualRanges, type Convert } from '../units/quantities.ts'
import type { Measure, Result, Summary } from './types.ts'
import { conceptWords, numberWords, quantityWords, rangeWords, unitWords } from '../values.ts'
import { text } from '../words/words.ts'

const words = text.summary
const EARLIER_MAX = 3
const COMMENT_MAX = 120

const VOID = ['entered-in-error', 'cancelled', 'withdrawn']
/** What laboratories write in the place of a value. */
const NO_VALUE = /^(?:cancell?ed|pending|tnp|qns|(?:test )?not (?:done|performed))\.?$/i
export const holds = (each: RecordFacts): boolean =>
  each.value !== '' &&
  !NO_VALUE.test(each.value) &&
  !each.value.startsWith(text.noResult('')) &&
  !hasFlag(each, ...VOID)
const focusOf = ({ flags }: RecordFacts): string =>
  flagWords(flags.filter(({ code }) => code === 'other-subject'))
export const rankOf = (each: RecordFacts): number =>
  hasFlag(each, 'corrected', 'amended') ? 2 : hasFlag(each, 'preliminary', 'registered') ? 0 : 1

/** A result that has only a day, or no readable date, may be the later one. */
const mayBeLatest = ({ ms, date }: RecordFacts, newest: RecordFacts): boolean =>
  [newest.ms, -Infinity].includes(ms) ||
  newest.date.startsWith(date) ||
  date.startsWith(newest.date)

/** Two values of one day may be two samples, and a final value is no rival of an early one. */
const isRival = (one: RecordFacts, lead: RecordFacts): boolean =>
  hasFlag(one, 'possible-duplicate') ||
  (one.ms === lead.ms && one.date.length > 10 && rankOf(one) === rankOf(lead))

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

function resultOf(all: readonly RecordFacts[], summary: Summary, convert?: Convert): Result[] {
  const valid = all.filter(holds).sort((a, b) => compare(b.ms, a.ms) || rankOf(b) - rankOf(a))
  const lead = valid[0]
  const top = all[0]!
  const isTopLost = lead === undefined || top.ms > lead.ms
  if (isTopLost && top.value)
    summary[hasFlag(top, ...VOID) ? 'past' : 'notes'].push(factOf(top, [top]))
  if (lead === undefined) return []
  const own = quantityOf(lead.json!)
  const measure = ({ json }: RecordFacts): Measure | null => {
    const quantity = quantityOf(json!)
    const unit = unitKey(own)
    const value = numberAs(quantity, unit, lead.concept, convert)
    const comparator = textAt(quantity, 'comparator')
    return Number.isFinite(value) ? { value, comparator, unit } : null
  }
  const shown = (each: RecordFacts): string =>
    quantityWords({ ...measure(each), unit: unitWords(own) }) || each.value
  const tied = valid.filter((each) => mayBeLatest(each, lead))
  const others = firstOfEach(tied, shown).slice(1)
  const rivals = others.filter((each) => isRival(each, lead))
  if (rivals.length > 0) summary.conflicts.push(conflictOf('value', lead, rivals))
  const older = valid.filter((each, at) => !mayBeLatest(each, lead) && each.ms < valid[at - 1]!.ms)
  const earlier = older.slice(0, EARLIER_MAX).map((one) => ({ ...sourceOf(one), text: shown(one) }))
  const quantity = measure(lead)
  const { value } = lead
  const trend = others.length > 0 ? null : trendOf(quantity, older[0] && measure(older[0]))
  const ranges = usualRanges(lead.json!).map((each) =>
    joined([conceptWords(each['appliesTo']), rangeWords(each) || textAt(each, 'text')]),
  )
  const range = distinct(ranges).join(', ')
  const why = flagWords(top.flags.filter(({ negates }) => negates)) || top.value || words.noValue
  const remarks = distinct([
    commentOf(lead),
    ...others.map((each) => words.also(`${sourceOf(each).text} ${placeOf(each)}`)),
    isTopLost ? words.newer(whenOf(top), why) : '',
  ])
  const parts = [
    joined([focusOf(lead), nameOf(lead), value], ': '),
    flagWords(lead.flags.filter(({ code }) => code !== 'other-subject')),
    range && text.range(range),
    trend ? words.trends[trend] : '',
    whenOf(lead),
    ...remarks,
  ]
  const isAbnormal = tied.some((each) => hasFlag(each, 'abnormal'))
  const fact = factOf(lead, all, joined(parts, '; '))
  return [{ ...fact, remarks, value, quantity, range, isAbnormal, trend, earlier }]
}

/** Abnormal results come first, and then the newest. */
export function addResults(
  readings: RecordFacts[],
  _links: Links<Entry>,
  summary: Summary,
  { convert }: ReadOptions,
): void {
  const results = readings.filter(({ kind }) => kind === 'results' || kind === 'vitals')
  // A report may have the code of its only result.
  for (const own of groupBy(results, (each) => each.type + focusOf(each)).values())
    summary.results.push(...sameThings(own, true).flatMap((all) => resultOf(all, summary, convert)))
  summary.results.sort((a, b) => Number(b.isAbnormal) - Number(a.isAbnormal))
}
