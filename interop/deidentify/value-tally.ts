/** Counts how many different people have each value of a column. */
import { foldText } from '../table/text.ts'

/** A value that this many people have is a category. With fewer people it is rare. */
export const SHARED_PEOPLE_MIN = 10
/** Beyond this many distinct values, a new fraction is recorded only if it is a new extreme. */
const DISTINCT_FRACTIONS_MAX = 50_000
/** A number, with either decimal mark, or a bound such as `<5`. A leading zero marks a code. */
const NUMBER =
  /^(?:[<>]=?|[≤≥])? ?([-+]?(?:(?:0|[1-9]\d*)(?:[.,]\d*)?|[.,]\d+)(?:e[-+]?\d{1,3})?) ?%?$/i

export interface TalliedValue {
  /** The first spelling that was seen. Letter case and blanks do not tell values apart. */
  readonly text: string
  readonly number: number | undefined
  /** The first people who have the value, up to `SHARED_PEOPLE_MIN`. */
  readonly people: string[]
  occurrences: number
}

export function parseNumber(text: string): number | undefined {
  const digits = NUMBER.exec(text)?.[1]
  if (digits === undefined) return undefined
  const number = Number(digits.replace(',', '.'))
  return Math.abs(number) < 1e300 ? number : undefined
}

export const isShared = ({ people }: TalliedValue): boolean => people.length >= SHARED_PEOPLE_MIN

export const countOccurrences = (values: readonly TalliedValue[]): number =>
  values.reduce((sum, { occurrences }) => sum + occurrences, 0)

export class ValueTally {
  readonly #values = new Map<string, TalliedValue>()
  #min = Infinity
  #max = -Infinity
  #previous: TalliedValue | undefined
  #runs = 0

  /** Counts one occurrence of a value, and its person if the value is not yet shared. */
  add(text: string, person: string): void {
    const key = foldText(text)
    const known = this.#values.get(key)
    const value = known ?? { text, number: parseNumber(text), people: [person], occurrences: 0 }
    if (known === undefined) this.#insert(key, value)
    if (value !== this.#previous) this.#runs++
    this.#previous = value
    value.occurrences++
    if (!isShared(value) && !value.people.includes(person)) value.people.push(person)
  }

  isShared(text: string): boolean {
    const value = this.#values.get(foldText(text))
    return value !== undefined && isShared(value)
  }

  values(): TalliedValue[] {
    return [...this.#values.values()]
  }

  /** How many stretches of rows with the same value there were. */
  get runs(): number {
    return this.#runs
  }

  #insert(key: string, value: TalliedValue): void {
    const { number } = value
    if (number !== undefined) {
      const isInnerFraction = !Number.isInteger(number) && number > this.#min && number < this.#max
      if (isInnerFraction && this.#values.size >= DISTINCT_FRACTIONS_MAX) return
      this.#min = Math.min(this.#min, number)
      this.#max = Math.max(this.#max, number)
    }
    this.#values.set(key, value)
  }
}
