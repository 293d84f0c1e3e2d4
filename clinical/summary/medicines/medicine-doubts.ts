/** Finds the medicines whose line would mislead: old ones, those with two names, and those with none. */
import { expiryOf, lastDayOf, startOf } from '../../course.ts'
import { hasFlag, type RecordFacts } from '../../facts.ts'
import type { Flag } from '../../flags.ts'
import { compare, textAt, textsAt, valuesAt } from '../../json.ts'
import { standingOf } from '../../standing.ts'
import { drugIndex, drugNamed, ingredientsIn, rxNormCodings } from '../../terminology/drugs.ts'
import { codesOf, codeWords, dateWords, DAY_MS, hasPassed, instantOf } from '../../values.ts'
import { text } from '../../words/words.ts'
import { recordWords, toSource } from '../lines.ts'
import type { CurrentItem } from '../reconcile.ts'
import type { Conflict } from '../types.ts'

/** The age at which a medicine is flagged as old: two years, so one missed yearly renewal is not. */
const OLD_MS = 731 * DAY_MS

export const withFlag = (record: RecordFacts, flag: Flag): RecordFacts => ({
  ...record,
  flags: [...record.flags, flag],
})

/** Whether it records that the drug was handed out or given. */
const isSupply = ({ json, flags }: RecordFacts): boolean =>
  /^Medication(?:Dispense|Administration)$/.test(textAt(json, 'resourceType')) &&
  !flags.some(({ negates }) => negates)

/**
 * Returns the record that the summary shows for a medicine. It is flagged as old if the latest date
 * among the medicine's current records and supplies is more than two years ago.
 */
export function withFlagIfOld(
  { lead: shownRecord, current, all }: CurrentItem,
  nowMs: number,
): RecordFacts {
  // These flags already cast doubt on the medicine, so it gets no second one.
  if (hasFlag(shownRecord, 'due-to-end', 'expired', 'earlier-list')) return shownRecord
  const dates = [...current, ...all.filter(isSupply)].flatMap(({ json = {}, date }) => [
    date,
    startOf(json),
    lastDayOf(json),
    expiryOf(json),
    textAt(json, 'dateAsserted', 'dispenseRequest.validityPeriod.start'),
    ...textsAt(json, 'dosageInstruction.timing.event'),
  ])
  const [latest = ''] = dates.sort((a, b) => compare(instantOf(b), instantOf(a)))
  if (!hasPassed(latest, nowMs - OLD_MS)) return shownRecord
  return withFlag(shownRecord, {
    code: 'old',
    words: text.dosage.old(dateWords(latest)),
    tone: 'warning',
  })
}

/**
 * Returns the drug that a record's code names, if its text names only other known drugs. Undefined
 * means that code and text agree, or cannot be compared.
 */
function otherCodedName({ concept, title }: RecordFacts): string | undefined {
  const codedNames = [
    ...textsAt(concept, 'coding.display'),
    ...rxNormCodings(concept).flatMap((each) => drugIndex().byCode.get(textAt(each, 'code')) ?? []),
  ]
  if (codedNames.length === 0 || codedNames.includes(title) || !textAt(concept, 'text'))
    return undefined
  const ingredientsInText = ingredientsIn(title)
  // "Insulin" agrees with "insulin glargine".
  const agrees = (a: string): boolean =>
    ingredientsInText.some((b) => a.includes(b) || b.includes(a))
  if (ingredientsInText.length === 0 || codedNames.flatMap(ingredientsIn).some(agrees))
    return undefined
  return codedNames.find((each) => drugNamed(each))
}

/** Gives an allergy both drugs' names, and a warning, if its code and its text disagree. */
export function withBothNames(record: RecordFacts): RecordFacts {
  const name = otherCodedName(record)
  if (name === undefined) return record
  return withFlag(
    { ...record, title: `${name} / ${record.title}` },
    { code: 'other-name', words: text.dosage.twoDrugs, tone: 'danger' },
  )
}

/** A medicine whose code and text disagree is named by its code, and its text becomes a warning. */
export function withCodedName(record: RecordFacts): RecordFacts {
  const { concept, title } = record
  const name = otherCodedName(record)
  if (name === undefined) return record
  const renamed = {
    ...record,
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

/** The letters of a lone formulary code, such as "ator" for ATOR20, or ''. They may begin its drug's name. */
export const formularyStem = (record: RecordFacts): string =>
  (hasOnlyLocalCode(record) &&
    /^[a-z]{4,}(?=\d)/.exec(textAt(record.concept, 'coding.code').toLowerCase())?.[0]) ||
  ''

/**
 * Whether to leave out a record that has only a local code. A dose or an ended order of an unnamed
 * drug tells the reader nothing. An open order is a reason to ask.
 */
export function isUninformative(record: RecordFacts, nowMs: number): boolean {
  if (!hasOnlyLocalCode(record)) return false
  const standing = standingOf(record, nowMs)
  // `note` means neither current nor past. Of those, a recent dose or dispense is left out, while a
  // draft order or an order not to give the drug stays.
  return standing === 'past' || (standing === 'note' && isSupply(record))
}

/** Shortens the title of a medicine that has only a local code, by leaving out the system's URL. */
export const withoutSystemUrl = (record: RecordFacts): RecordFacts =>
  hasOnlyLocalCode(record)
    ? { ...record, title: text.dosage.localCode(codesOf(record.concept)[0]!) }
    : record
