/** Whether Patient resources agree on who it is, and the heading that they give together. */
import { deathOf } from './death.ts'
import { distinct, joined, lookUp, objectOf, textAt, textsAt, valuesAt } from './json.ts'
import { strictWordsOf } from './names.ts'
import type { PatientLine } from './summary/types.ts'
import { dateWords, DAY_MS, nameWords, personName, rankName, writtenMs } from './values.ts'
import { text } from './words/words.ts'

/** Lists each of a Patient's names as words, given names first. "Vale, Ana" is turned round. */
function namesOf(json: unknown): string[][] {
  const names = valuesAt(json, 'name').map((name) => {
    const parts = joined([...textsAt(name, 'given'), ...textsAt(name, 'family')])
    return strictWordsOf(parts || joined(textAt(name, 'text').split(',').reverse()))
  })
  return names.filter((words) => words.length > 0)
}

/**
 * Whether a name is a short form of another, with later names left out or a middle initial. The
 * first names must be equal, since twins differ only there.
 */
function isShortFor(short: readonly string[], long: readonly string[]): boolean {
  if (short.length < 2 || short[0] !== long[0]) return false
  // Each word must be found in the long name, in the same order.
  let from = 0
  for (const [at, word] of short.entries()) {
    const isInitial = word.length === 1 && at < short.length - 1
    const matches = (other: string): boolean => (isInitial ? other[0] : other) === word
    const found = long.slice(from).findIndex(matches)
    if (found < 0) return false
    from += found + 1
  }
  return true
}

/**
 * Tests of whether two Patients differ in name or birth date. One name in common is enough, and a
 * year agrees with its days. A missing value agrees with all.
 */
export const DIFFERS = {
  name(a: unknown, b: unknown): boolean {
    const namesOfA = namesOf(a)
    const namesOfB = namesOf(b)
    const born = textAt(a, 'birthDate')
    const isSameDay = born.length === 10 && born === textAt(b, 'birthDate')
    // The same words agree in any order. A short form agrees only if the day of birth does too.
    function agree(x: string[], y: string[]): boolean {
      if (x.toSorted().join() === y.toSorted().join()) return true
      return isSameDay && (isShortFor(x, y) || isShortFor(y, x))
    }
    if (namesOfA.length === 0 || namesOfB.length === 0) return false
    return !namesOfA.some((x) => namesOfB.some((y) => agree(x, y)))
  },
  birthDate(a: unknown, b: unknown): boolean {
    return disagree(textAt(a, 'birthDate'), textAt(b, 'birthDate'))
  },
}

/** What each of the other details is, or '' if the resource does not say. */
export const DETAILS = {
  gender: (json: unknown): string => textAt(json, 'gender').replace(/^unknown$/, ''),
  deceased(json: unknown): string {
    const died = deathOf(json)
    if (died !== undefined) return joined(['deceased', died.slice(0, 10)])
    return objectOf(json)['deceasedBoolean'] === false ? 'alive' : ''
  },
}

/**
 * Whether two values contradict each other. A value agrees with a more exact one, as a year does
 * with its days.
 */
export const disagree = (a: string, b: string): boolean => !a.startsWith(b) && !b.startsWith(a)

/** Whether the records contradict each other on the sex or a death. */
export function detailsDiffer(people: readonly unknown[]): boolean {
  const details = Object.values(DETAILS).map((valueOf) => distinct(people.map(valueOf)))
  return details.some((all) => all.some((a) => all.some((b) => disagree(a, b))))
}

/** The age in years from two years on, in months from two months on, and in days before that. */
function ageWords(birthDate: string, atMs: number): string {
  const born = new Date(writtenMs(birthDate))
  const at = new Date(atMs)
  const isBornByThen = born <= at
  if (birthDate.length < 10 || !isBornByThen) return ''
  const monthOf = (day: Date): number => 12 * day.getUTCFullYear() + day.getUTCMonth()
  const isLastMonthIncomplete = at.getUTCDate() < born.getUTCDate()
  const months = monthOf(at) - monthOf(born) - (isLastMonthIncomplete ? 1 : 0)
  const { age } = text.summary
  if (months >= 24) return age(Math.floor(months / 12), 'year')
  if (months >= 2) return age(months, 'month')
  return age(Math.floor((atMs - born.getTime()) / DAY_MS), 'day')
}

export const sexWords = (sex: string): string =>
  sex.replaceAll(/\w+/g, (code) => lookUp(text.summary.sexes, code) ?? code)

const RECORD_NUMBER = /^(?:MRN?|PI)$|\bMRN\b|medical record|hospital number/i
/** Social security numbers, which C-CDA gives without a type. */
const NOT_SHOWN = /us-ssn$|2\.16\.840\.1\.113883\.4\.1$/
/** Nobody reads a longer one from a wristband: it is a database's key. */
const NUMBER_LENGTH_MAX = 20
const UNTYPED_MAX = 2

/** The identifiers that are marked as record numbers, or else the first that may be one. */
function recordNumbers(patient: unknown): string[] {
  const all = valuesAt(patient, 'identifier').filter((id) => textAt(id, 'value'))
  const typesOf = (id: unknown): string[] => [
    ...textsAt(id, 'type.coding.code'),
    ...textsAt(id, 'type.text'),
    ...textsAt(id, 'system'),
  ]
  const markedIds = all.filter((id) => typesOf(id).some((type) => RECORD_NUMBER.test(type)))
  if (markedIds.length > 0) return textsAt(markedIds, 'value')
  const untypedIds = all.filter(
    (id) => !textAt(id, 'type.coding.code') && !NOT_SHOWN.test(textAt(id, 'system')),
  )
  const values = distinct(textsAt(untypedIds, 'value'))
  const short = values.filter((value) => value.length <= NUMBER_LENGTH_MAX)
  return short.length > 0 ? short.slice(0, UNTYPED_MAX) : values.slice(0, 1)
}

/** Each record's name, without those that another hospital knows to be out of use. */
function namesInUse(people: readonly unknown[], nowMs: number): string[] {
  const names = distinct(people.map((each) => personName(each, nowMs)))
  const outOfUse = valuesAt(people, 'name')
    .filter((name) => rankName(name, nowMs) > 0)
    .map(nameWords)
  const inUse = names.filter((name) => !outOfUse.includes(name))
  return inUse.length > 0 ? inUse : names
}

/**
 * Builds the patient's heading from her Patient resources, taking the fullest of each detail. `all`
 * also has the merged duplicates, in which a recorded death counts too.
 */
export function patientOf(people: unknown[], nowMs: number, all = people): PatientLine {
  const longestOf = (texts: string[]): string => texts.sort((a, b) => b.length - a.length)[0] ?? ''
  const name = longestOf(namesInUse(people, nowMs))
  const birthDate = longestOf(textsAt(people, 'birthDate'))
  const sex = distinct(textsAt(people, 'gender').filter((each) => each !== 'unknown')).join('/')
  const deaths = all.flatMap((each) => deathOf(each) ?? [])
  const deathDate = deaths.length > 0 ? longestOf(deaths) : null
  const numbers = distinct(people.flatMap(recordNumbers))
  const ageAtMs = deathDate === null ? nowMs : writtenMs(deathDate)
  const age = ageWords(birthDate, ageAtMs)
  const parts = [
    name,
    deathDate === null ? '' : text.summary.died(dateWords(deathDate)),
    age,
    sexWords(sex),
    birthDate === '' ? '' : text.summary.born(dateWords(birthDate)),
    numbers.length > 0 ? text.summary.numbers(numbers.join(', ')) : '',
  ]
  const line = joined(parts, ', ') || text.summary.nobody
  return { text: line, name, age, sex, birthDate, numbers, deathDate, records: [] }
}
