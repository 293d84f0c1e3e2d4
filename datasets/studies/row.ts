/** Decides whether a patient is in a study's cohort, and builds the patient's row. */
import type { Study, StudyColumn, StudyCriterion } from '../../client/studies/study-types.ts'
import { asObject, asText, valuesAt, type JsonObject } from '../../interop/fhir/json.ts'
import { parseTerm } from '../../privacy/search/terms.ts'
import { ageBand, measurementText, NO_CATEGORY, NO_MEASUREMENT, OTHER } from './columns.ts'
import type { Fact, PatientFacts } from './facts.ts'

/** Days as `YYYY-MM-DD`, both included. Ages are those on `until`. */
export interface Period {
  readonly since?: string | undefined
  readonly until: string
}

/**
 * Undefined if the patient is not in the cohort, or has no birth date although the study needs the
 * age. With `period.since`, only `cohort.lacks` and columns of kind `presence` look further back.
 * `carried` are those of the study's variants that the patient has.
 */
export function rowOf(
  { cohort, columns }: Study,
  { patient, facts }: PatientFacts,
  period: Period,
  carried: readonly string[] = [],
): string[] | undefined {
  const years = ageOf(patient, period.until)
  const { ageMin = 0, ageMax = Infinity } = cohort
  const needsAge = ageMin > 0 || ageMax < Infinity || columns.some(({ kind }) => kind === 'age')
  if (needsAge && (years === undefined || years < ageMin || years > ageMax)) return undefined
  if (cohort.sex !== undefined && cohort.sex !== patient['gender']) return undefined
  const known = facts.filter(({ date }) => date === undefined || date.slice(0, 10) <= period.until)
  const recent = period.since === undefined ? known : known.filter((each) => isWithin(each, period))
  if (!cohort.has.every((criterion) => matching(recent, criterion).length > 0)) return undefined
  if (cohort.lacks.some((criterion) => matching(known, criterion).length > 0)) return undefined

  const cellOf = (column: StudyColumn): string => {
    switch (column.kind) {
      case 'age':
        return ageBand(years!)
      case 'sex':
        return ['female', 'male'].find((sex) => sex === patient['gender']) ?? OTHER
      case 'region':
        return regionOf(patient, column.values)
      case 'presence':
        return matching(known, column).length > 0 ? 'yes' : 'no'
      case 'variant':
        return carried.includes(column.variant) ? 'yes' : 'no'
      case 'category':
        return column.categories.find((each) => matching(recent, each)[0])?.name ?? NO_CATEGORY
      case 'measurement': {
        const found = matching(recent, column).filter(({ quantity }) =>
          quantity?.units.includes(column.unit),
        )
        const value = found.toSorted((a, b) => timeOf(a) - timeOf(b)).at(-1)?.quantity?.value
        return value === undefined ? NO_MEASUREMENT : measurementText(column, value)
      }
    }
  }
  return columns.map(cellOf)
}

function matching(facts: readonly Fact[], criterion: StudyCriterion): Fact[] {
  const terms = criterion.codes.map((code) => parseTerm('code', code).value)
  return facts.filter(
    (fact) => terms.some((term) => fact.terms.has(term)) && isWithin(fact, criterion),
  )
}

/** A date such as `2024` counts only if the whole year lies within the period. */
function isWithin({ date }: Fact, { since, until }: Partial<Period>): boolean {
  if (since === undefined && until === undefined) return true
  if (date === undefined) return false
  const day = date.slice(0, 10)
  const first = day + '0000-01-01'.slice(day.length)
  const last = day + '0000-12-31'.slice(day.length)
  return first >= (since ?? '') && last <= (until ?? last)
}

function timeOf({ date = '' }: Fact): number {
  const time = Date.parse(date)
  return Number.isNaN(time) ? Number.MIN_SAFE_INTEGER : time
}

/** Whole years, at death for those who have died. A missing month or day counts as the middle. */
function ageOf(patient: JsonObject, day: string): number | undefined {
  const written = asText(patient['birthDate'])
  if (written === undefined || !/^\d{4}(-\d\d){0,2}$/.test(written)) return undefined
  const born = written + '0000-07-15'.slice(written.length)
  const died = asText(patient['deceasedDateTime'])?.slice(0, 10)
  const end = died !== undefined && died < day ? died + '0000-07-15'.slice(died.length) : day
  const years = Number(end.slice(0, 4)) - Number(born.slice(0, 4))
  const age = years - (end.slice(5) < born.slice(5) ? 1 : 0)
  return age >= 0 ? age : undefined
}

const fold = (text: unknown): string =>
  (asText(text) ?? '').normalize('NFKC').replaceAll(/\s/g, '').toLowerCase()

/** The first of `values` that fits the current address. */
function regionOf(patient: JsonObject, values: readonly string[]): string {
  const current = valuesAt(patient, 'address')
    .map((each): JsonObject => asObject(each) ?? {})
    .filter(({ use, period }) => use !== 'old' && asObject(period)?.['end'] === undefined)
  const address = current.find(({ use }) => use === 'home') ?? current[0] ?? {}
  const places = ['city', 'district', 'state', 'country'].map((field) => fold(address[field]))
  const postalCode = fold(address['postalCode'])
  const fits = (value: string): boolean => places.includes(value) || postalCode.startsWith(value)
  return values.find((value) => fits(fold(value))) ?? OTHER
}
