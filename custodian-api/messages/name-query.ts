/** A search by name and birth date, as the gateway asks it of the custodian. */
import { wordsOf } from '../../clinical/names.ts'
import { array, boolean, fixedBytes, struct, text, type Infer } from '../../primitives/codec.ts'

/** The size of the request is the only limit. */
const unbounded = { max: 2 ** 24 }

/** Each word must start a word of the patient's names or, with `isInside`, occur in one. */
const nameTerm = struct({ words: array(text(unbounded), unbounded), isInside: boolean })
/** The first and the last day, as YYYY-MM-DD. */
const daySpan = struct({ from: text({ max: 10 }), to: text({ max: 10 }) })

/** Every list must have a member that fits. */
export const nameQuery = struct({
  names: array(array(nameTerm, unbounded), unbounded),
  born: array(array(daySpan, unbounded), unbounded),
})
export const foundAccounts = array(fixedBytes(32), unbounded)

export type NameQuery = Infer<typeof nameQuery>
export type NameTerm = Infer<typeof nameTerm>
export type DaySpan = Infer<typeof daySpan>

export interface Searchable {
  /** Each word follows a space. */
  readonly words: string
  readonly birthDates: readonly string[]
}

/** O'Brien is found as OBrien and as Brien. */
export function searchable(names: readonly string[], birthDates: readonly string[]): Searchable {
  const words = names.flatMap((name) => [name, ...name.split(/['’ʼ]/).slice(1)]).flatMap(wordsOf)
  return { words: ['', ...new Set(words)].join(' '), birthDates }
}

/** A birth date may be only a year or a month. */
export const overlaps = (date: string, { from, to }: DaySpan): boolean =>
  date <= to && date >= from.slice(0, date.length)

export function fitsQuery({ words, birthDates }: Searchable, { names, born }: NameQuery): boolean {
  const hasTerm = (term: NameTerm): boolean =>
    term.words.every((word) => words.includes(term.isInside ? word : ` ${word}`))
  const hasDay = (span: DaySpan): boolean => birthDates.some((date) => overlaps(date, span))
  return names.every((terms) => terms.some(hasTerm)) && born.every((spans) => spans.some(hasDay))
}
