/** Whether Patient resources agree on who it is, and the heading that they give together. */
import { distinct, joined, lookUp, textAt, textsAt, valuesAt } from './json.ts'
import type { PatientLine } from './summary/types.ts'
import { dateWords, DAY_MS, foldedWords, personName, writtenMs } from './values.ts'
import { text } from './words/words.ts'

function namesOf(json: unknown): string[][] {
  const names = valuesAt(json, 'name').map((name) => {
    const parts = joined([...textsAt(name, 'given'), ...textsAt(name, 'family')])
    return foldedWords(parts || joined(textAt(name, 'text').split(',').reverse()))
  })
  return names.filter((words) => words.length > 0)
}

/** It may lack later names, or have a middle initial. Twins differ in the first name. */
function isShortFor(short: readonly string[], long: readonly string[]): boolean {
  if (short.length < 2 || short[0] !== long[0]) return false
  let next = 0
  return short.every((word, at) => {
    const isInitial = word.length === 1 && at < short.length - 1
    next = long.findIndex((each, i) => i >= next && (isInitial ? each[0] : each) === word) + 1
    return next > 0
  })
}

/** One name in common is enough, and a year agrees with its days. A missing value agrees with all. */
export const DIFFERS = {
  name(a: unknown, b: unknown): boolean {
    const ours = namesOf(a)
    const theirs = namesOf(b)
    const born = textAt(a, 'birthDate')
    const isSameDay = born.length === 10 && born === textAt(b, 'birthDate')
    const agree = (x: string[], y: string[]): boolean =>
      x.toSorted().join() === y.toSorted().join() ||
      (isSameDay && (isShortFor(x, y) || isShortFor(y, x)))
    return ours.length * theirs.length > 0 && !ours.some((x) => theirs.some((y) => agree(x, y)))
  },
  birthDate(a: unknown, b: unknown): boolean {
    const x = textAt(a, 'birthDate')
    const y = textAt(b, 'birthDate')
    return !x.startsWith(y) && !y.startsWith(x)
  },
}

function ageWords(birthDate: string, atMs: number): string {
  const born = new Date(writtenMs(birthDate))
  const at = new Date(atMs)
  if (birthDate.length < 10 || !(born <= at)) return ''
  const monthOf = (day: Date): number => 12 * day.getUTCFullYear() + day.getUTCMonth()
  const months = monthOf(at) - monthOf(born) - Number(at.getUTCDate() < born.getUTCDate())
  const { age } = text.summary
  if (months >= 24) return age(Math.floor(months / 12), 'year')
  return months >= 2 ? age(months, 'month') : age(Math.floor((atMs - +born) / DAY_MS), 'day')
}

export const sexWords = (sex: string): string =>
  sex.replaceAll(/\w+/g, (code) => lookUp(text.summary.sexes, code) ?? code)

/** The fullest details count. A death in any of `all` does too, merged duplicates included. */
export function patientOf(people: unknown[], nowMs: number, all = people): PatientLine {
  const fullest = (texts: string[]): string => texts.sort((a, b) => b.length - a.length)[0] ?? ''
  const name = fullest(people.map(personName))
  const birthDate = fullest(textsAt(people, 'birthDate'))
  const sex = distinct(textsAt(people, 'gender').filter((each) => each !== 'unknown')).join('/')
  const deathDate =
    fullest(textsAt(all, 'deceasedDateTime')) ||
    (valuesAt(all, 'deceasedBoolean').includes(true) ? '' : null)
  const isOwn = (id: unknown): boolean => /^(?:MR|PI|)$/.test(textAt(id, 'type.coding.code'))
  const numbers = distinct(textsAt(valuesAt(people, 'identifier').filter(isOwn), 'value'))
  const age = ageWords(birthDate, deathDate === null ? nowMs : writtenMs(deathDate))
  const parts = [
    name,
    deathDate === null ? '' : text.summary.died(dateWords(deathDate)),
    age,
    sexWords(sex),
    birthDate && text.summary.born(dateWords(birthDate)),
    numbers.length > 0 ? text.summary.numbers(numbers.join(', ')) : '',
  ]
  const line = joined(parts, ', ') || text.summary.nobody
  return { text: line, name, age, sex, birthDate, numbers, deathDate, records: [] }
}
