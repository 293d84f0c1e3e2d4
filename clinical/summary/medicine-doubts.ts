/** Finds the medicines whose line would mislead: old ones, those with two names, and those with none. */
import { expiryOf, lastDayOf, startOf } from '../course.ts'
import { hasFlag, type RecordFacts } from '../facts.ts'
import type { Flag } from '../flags.ts'
import { compare, textAt, textsAt, valuesAt } from '../json.ts'
import { standingOf } from '../standing.ts'
import { drugIndex, drugNamed, ingredientsIn, rxNormCodings } from '../terminology/drugs.ts'
import { codesOf, codeWords, dateWords, DAY_MS, hasPassed, instantOf } from '../values.ts'
import { text } from '../words/words.ts'
import { recordWords, toSource } from './lines.ts'
import type { CurrentItem } from './reconcile.ts'
import type { Conflict } from './types.ts'

/** The age at which a medicine is flagged as old: two years, so one missed yearly renewal is not. */
const OLD_MS = 731 * DAY_MS

const withFlag = (one: RecordFacts, flag: Flag): RecordFacts => ({
  ...one,
  flags: [...one.flags, flag],
})

/** Whether it records that the drug was handed out or given. */
const isSupply = ({ json, flags }: RecordFacts): boolean =>
  /^Medication(?:Dispense|Administration)$/.test(textAt(json, 'resourceType')) &&
  !flags.some(({ negates }) => negates)

/**
 * Returns the record that gives a medicine its line. It is flagged as old if no current record or
 * supply of the medicine has a date in the last two years.
 */
export function markIfOld({ lead, current, all }: CurrentItem, nowMs: number): RecordFacts {
  if (hasFlag(lead, 'due-to-end', 'expired', 'earlier-list')) return lead
  const dates = [...current, ...all.filter(isSupply)].flatMap(({ json = {}, date }) => [
    date,
    startOf(json),
    lastDayOf(json),
    expiryOf(json),
    textAt(json, 'dateAsserted', 'dispenseRequest.validityPeriod.start'),
    ...textsAt(json, 'dosageInstruction.timing.event'),
  ])
  const [latest = ''] = dates.sort((a, b) => compare(instantOf(b), instantOf(a)))
  if (!hasPassed(latest, nowMs - OLD_MS)) return lead
  return withFlag(lead, { code: 'old', words: text.dosage.old(dateWords(latest)), tone: 'warning' })
}

/** The drug that a record's code names, if its text names only other known drugs. */
function otherCodedName({ concept, title }: RecordFacts): string | undefined {
  const coded = [
    ...textsAt(concept, 'coding.display'),
    ...rxNormCodings(concept).flatMap((each) => drugIndex().byCode.get(textAt(each, 'code')) ?? []),
  ]
  if (coded.length === 0 || coded.includes(title) || !textAt(concept, 'text')) return undefined
  const written = ingredientsIn(title)
  // "Insulin" agrees with "insulin glargine".
  const agrees = (a: string): boolean => written.some((b) => a.includes(b) || b.includes(a))
  if (written.length === 0 || coded.flatMap(ingredientsIn).some(agrees)) return undefined
  return coded.find((each) => drugNamed(each))
}

/** Gives an allergy both drugs' names, and a warning, if its code and its text disagree. */
export function withBothNames(one: RecordFacts): RecordFacts {
  const name = otherCodedName(one)
  if (name === undefined) return one
  return withFlag(
    { ...one, title: `${name} / ${one.title}` },
    { code: 'other-name', words: text.dosage.twoDrugs, tone: 'danger' },
  )
}

/** A medicine whose code and text disagree is named by its code, and its text becomes a warning. */
export function withCodedName(one: RecordFacts): RecordFacts {
  const { concept, title } = one
  const name = otherCodedName(one)
  if (name === undefined) return one
  const renamed = {
    ...one,
    title: name,
    concept: { coding: valuesAt(concept, 'coding'), text: name },
  }
  return withFlag(renamed, {
    code: 'other-name',
    words: text.dosage.otherName(title),
    tone: 'danger',
  })
}

/** Reports a conflict for each current record whose code and text name different drugs. */
export const nameConflicts = ({ current }: CurrentItem): Conflict[] =>
  current
    .filter((each) => hasFlag(each, 'other-name'))
    .map((each) => ({
      kind: 'products',
      text: `${text.dosage.twoDrugs}: ${recordWords(each)}`,
      records: [toSource(each)],
    }))

/** Whether a record's only name is a code, with the URL of a system that no reader can look up. */
const hasOnlyLocalCode = ({ title, concept }: RecordFacts): boolean =>
  /\b(?:https?|urn):/.test(title) && title === codeWords(concept)

/**
 * Whether to leave out a record that has only a local code. A dose or an ended order of an unnamed
 * drug tells the reader nothing. An open order is a reason to ask.
 */
export function isUnreadable(one: RecordFacts, nowMs: number): boolean {
  if (!hasOnlyLocalCode(one)) return false
  const standing = standingOf(one, nowMs)
  return standing === 'past' || (standing === 'note' && isSupply(one))
}

/** Shortens the title of a medicine that has only a local code, by leaving out the system's URL. */
export const withoutSystemUrl = (one: RecordFacts): RecordFacts =>
  hasOnlyLocalCode(one) ? { ...one, title: text.dosage.localCode(codesOf(one.concept)[0]!) } : one
