/** Decides whether a patient is in a study's cohort, and builds the patient's row. */
import type { Study, StudyColumn, StudyEvents } from '../../client/studies/study-types.ts'
import { deathOf } from '../../clinical/death.ts'
import { loadUnits } from '../../clinical/units/load.ts'
import { asObject, asText, valuesAt, type JsonObject } from '../../interop/fhir/json.ts'
import { DAY_MS } from '../../primitives/time.ts'
import { categoryCell, daysCell, measurementCell, type Cell } from './cells.ts'
import { ageBand, NO_CATEGORY, NO_MEASUREMENT, OTHER } from './columns.ts'
import { codesOf, leavesOf, needsAge, type VALUE_WARNINGS } from './criteria.ts'
import { dayNumber, isExact, spanOf, type Span } from './days.ts'
import { withDoubts, type DOUBTS } from './doubts.ts'
import type { Fact, PatientFacts } from './facts.ts'
import { termOf } from './terms.ts'
import { indexOf, meets, periodOf, type Timeline } from './timeline.ts'

/** Days as `YYYY-MM-DD`, both included. Without an index event, ages are those on `until`. */
export interface Period {
  readonly since?: string | undefined
  readonly until: string
}

export interface ValueWarning {
  readonly column: string
  readonly reason: keyof typeof VALUE_WARNINGS
  readonly isEmpty: boolean
}

export interface Outcome {
  /** Set if the patient is in the cohort. */
  readonly row?: string[]
  /** Otherwise the first of `stepsOf(study)` that the patient fails. */
  readonly removedBy?: string
  /** That step could not be decided, because a record lacks an exact day. */
  readonly isUndecided?: boolean
  /** The study's codes that an event of the right kind has, whatever its date. */
  readonly matched: string[]
  /** The paths of those of `leavesOf(study)` that match an event, whatever its date. */
  readonly met: string[]
  /** Why the answer to one of those criteria may be wrong. Absent if there is no reason. */
  readonly doubts?: readonly { readonly path: string; readonly reason: keyof typeof DOUBTS }[]
  /** The cells of the row for which a record could not be used. */
  readonly warnings: ValueWarning[]
}

/**
 * With `period.since`, only `cohort.lacks` and columns of kind `presence` look further back.
 * `carried` are those of the study's variants that the patient has.
 */
export type Engine = (chart: PatientFacts, period: Period, carried?: readonly string[]) => Outcome

/** For each search term of a criterion, the codes as they are written in the study. */
type Terms = ReadonlyMap<string, readonly string[]>

export async function loadEngine(study: Study): Promise<Engine> {
  const { cohort, columns } = study
  const convert = columns.some(({ kind }) => kind === 'measurement') ? await loadUnits() : undefined
  const selectors = leavesOf(study).map(({ path, criterion, role }) => {
    const terms = Map.groupBy(codesOf(study, criterion), termOf)
    return { path, events: criterion, terms, isValue: role === 'measurement' }
  })
  const needsEnd = selectors.some(({ events }) => events.window?.anchor === 'end')

  const engine: Engine = (chart, period, carried = []) => {
    const { patient, facts } = chart
    const today = dayNumber(period.until)
    const known = facts.filter(({ start }) => start.first <= today)
    const codes = new Set<string>()
    const found = new Map(selectors.map((each) => [each.events, matching(known, each, codes)]))
    const eventsOf = (events: StudyEvents): Fact[] => found.get(events)!
    const matched = [...codes]
    const met = selectors.flatMap(({ path, events }) => (eventsOf(events)[0] ? [path] : []))
    const findings = { matched, met }
    const removed = (removedBy: string, isUndecided = false): Outcome => {
      return { removedBy, isUndecided, ...findings, warnings: [] }
    }

    const index = cohort.index && indexOf({ eventsOf }, cohort.index)
    if (index === null) return removed('cohort.index')
    const hasEnd = index?.end !== undefined && isExact(index.end)
    if (cohort.index && (!index || (needsEnd && !hasEnd))) return removed('cohort.index', true)
    const years = ageOf(patient, index ? dayText(index.start.first) : period.until)
    const { ageMin = 0, ageMax = Infinity } = cohort
    if (needsAge(study) && (years === undefined || years < ageMin || years > ageMax))
      return removed('cohort.age')
    if (cohort.sex !== undefined && cohort.sex !== patient['gender']) return removed('cohort.sex')
    const ever: Timeline = { eventsOf, index }
    const { since, until } = period
    const week = since === undefined ? undefined : periodOf({ codes: [], since, until }, undefined)
    const recent = { ...ever, week }
    for (const list of ['has', 'lacks'] as const)
      for (const [at, criterion] of cohort[list].entries()) {
        const answer = meets(list === 'has' ? recent : ever, criterion)
        if (answer !== (list === 'has'))
          return removed(`cohort.${list}.${at}`, answer === undefined)
      }

    const cellOf = (column: StudyColumn): Cell => {
      switch (column.kind) {
        case 'age':
          return study.model ? String(years) : ageBand(years!)
        case 'sex':
          return ['female', 'male'].find((sex) => sex === patient['gender']) ?? OTHER
        case 'region':
          return regionOf(patient, column.values, today)
        case 'presence':
          return categoryCell([{ name: 'yes', criterion: column }], 'no', ever)
        case 'variant':
          return carried.includes(column.variant) ? 'yes' : 'no'
        case 'category': {
          const named = column.categories.map((criterion) => ({ name: criterion.name, criterion }))
          return categoryCell(named, NO_CATEGORY, recent)
        }
        case 'measurement':
          return measurementCell(column, ever, convert!)
        case 'days':
          return daysCell(column, ever, known, today)
      }
    }
    const cells = columns.map(cellOf)
    return {
      row: cells.map((cell) => (typeof cell === 'string' ? cell : (cell.text ?? NO_MEASUREMENT))),
      ...findings,
      warnings: cells.flatMap((cell, at) =>
        typeof cell === 'string'
          ? []
          : [{ column: columns[at]!.name, reason: cell.reason, isEmpty: cell.text === undefined }],
      ),
    }
  }
  return withDoubts(study, engine, convert)
}

/** The facts of a criterion's kind and codes. Adds the codes that matched to `matched`. */
function matching(
  facts: readonly Fact[],
  { events, terms, isValue }: { events: StudyEvents; terms: Terms; isValue: boolean },
  matched: Set<string>,
): Fact[] {
  const field = isValue ? 'terms' : events.event === undefined ? 'looseTerms' : 'namedTerms'
  const isMatch = (fact: Fact): boolean => {
    if ((events.event ?? fact.event) !== fact.event || (isValue && !fact.value)) return false
    const codes = fact[field].flatMap((term) => terms.get(term) ?? [])
    for (const code of codes) matched.add(code)
    return codes.length > 0 || terms.size === 0
  }
  // A move to another ward is no further admission.
  return facts.filter((fact) => isMatch(fact) && !(fact.stay && isMatch(fact.stay)))
}

const dayText = (day: number): string =>
  new Date((day - dayNumber('1970-01-01')) * DAY_MS).toISOString().slice(0, 10)

/** Whole years, at death for those who have died. A missing month or day counts as the middle. */
function ageOf(patient: JsonObject, day: string): number | undefined {
  const written = asText(patient['birthDate'])
  if (written === undefined || !/^\d{4}(-\d\d){0,2}$/.test(written)) return undefined
  const born = written + '0000-07-15'.slice(written.length)
  const died = deathOf(patient)?.slice(0, 10) || undefined
  const end = died !== undefined && died < day ? died + '0000-07-15'.slice(died.length) : day
  const years = Number(end.slice(0, 4)) - Number(born.slice(0, 4))
  const age = years - (end.slice(5) < born.slice(5) ? 1 : 0)
  return age >= 0 ? age : undefined
}

const fold = (text: unknown): string =>
  (asText(text) ?? '').normalize('NFKC').replaceAll(/\s/g, '').toLowerCase()

/** The first of `values` that fits the current address. */
function regionOf(patient: JsonObject, values: readonly string[], today: number): string {
  const dayOf = ({ period }: JsonObject, side: string): Span =>
    spanOf(asText(asObject(period)?.[side]))
  const current = valuesAt(patient, 'address')
    .map((each): JsonObject => asObject(each) ?? {})
    .filter((each) => each['use'] !== 'old' && dayOf(each, 'end').last >= today)
    .filter((each) => dayOf(each, 'start').first <= today)
    .sort((a, b) => Math.max(0, dayOf(b, 'start').first) - Math.max(0, dayOf(a, 'start').first))
  const address =
    current.find(({ use }) => use === 'home') ??
    current.find(({ use }) => use === undefined) ??
    current[0] ??
    {}
  const places = ['city', 'district', 'state', 'country'].map((field) => fold(address[field]))
  const postalCode = fold(address['postalCode'])
  const fits = (value: string): boolean => places.includes(value) || postalCode.startsWith(value)
  return values.find((value) => fits(fold(value))) ?? OTHER
}
