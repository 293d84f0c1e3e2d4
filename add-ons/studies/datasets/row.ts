/** Decides whether a patient is in a study's cohort, and builds the patient's row. */
import type { Study, StudyColumn, StudyCriterion, StudyEvents } from '../client/study-types.ts'
import { loadUnits } from '../../../clinical/units/load.ts'
import { asObject, asText, valuesAt, type JsonObject } from '../../../interop/fhir/json.ts'
import { categoryCell, daysCell, measurementCell, type Cell } from './cells.ts'
import { ageBand, NO_CATEGORY, NO_MEASUREMENT, OTHER } from './columns.ts'
import { codesOf, criteriaOf, leavesOf, type Placed } from './criteria.ts'
import { dayNumber, daysBetween, dayText, spanOf, type Span } from './days.ts'
import { withDoubts } from './doubts.ts'
import { cohortAge, createEntry } from './entry.ts'
import type { Fact } from './facts.ts'
import { COMPARISONS_MAX, createMatches, type Matches } from './matches.ts'
import type { Engine, Outcome } from './outcome.ts'
import { codeMatcher } from './terms.ts'
import { hasValue } from './thresholds.ts'
import type { Timeline } from './timeline.ts'

/** One of `leavesOf(study)`. Its matchers give the study's codes that a record's terms match. */
interface Selector {
  readonly path: string
  readonly events: StudyCriterion
  readonly matchCodes: ReturnType<typeof codeMatcher>
  readonly matchAnswers: ReturnType<typeof codeMatcher>
  readonly hasCodes: boolean
  readonly isValue: boolean
}

const selectorsOf = (study: Study): Selector[] =>
  leavesOf(study).map(({ path, criterion, role }) => ({
    path,
    events: criterion,
    matchCodes: codeMatcher(study, criterion),
    matchAnswers: codeMatcher(study, { codes: criterion.answers ?? [] }),
    hasCodes: codesOf(study, criterion).length > 0,
    isValue: role === 'measurement' || (criterion.value ?? criterion.answers) !== undefined,
  }))

export async function loadEngine(study: Study): Promise<Engine> {
  const { columns } = study
  const selectors = selectorsOf(study)
  const criteria = [
    ...leavesOf(study),
    ...criteriaOf(study).filter(({ criterion }) => criterion.observed),
  ]
  const selectorOf = new Map(selectors.map((each) => [each.events, each]))
  const convert = selectors.some(({ isValue }) => isValue) ? await loadUnits() : undefined
  const countsVisits = study.codeRules !== undefined
  const enter = createEntry(study)
  const hasAnswer = (criterion: StudyCriterion, { value }: Fact): boolean =>
    selectorOf.get(criterion)!.matchAnswers(value!.answers).length > 0
  // `withDoubts` runs the engine several times for one patient, and those runs share one budget.
  const budget = { left: 0 }

  const engine: Engine = (chart, { since, until }, carried = []) => {
    const { patient, facts } = chart
    const today = dayNumber(until)
    const known = facts.filter(({ start }) => start.first <= today)
    const codes = new Set<string>()
    const found = new Map(selectors.map((each) => [each.events, matching(known, each, codes)]))
    const eventsOf = (events: StudyEvents): Fact[] => found.get(events)!
    const met = selectors.flatMap(({ path, events }) => (eventsOf(events)[0] ? [path] : []))
    const findings = { matched: [...codes], met }
    const matches = createMatches(
      { patient, today, countsVisits, convert, budget, eventsOf, hasAnswer },
      known,
    )
    const week = since === undefined ? undefined : daysBetween({ since, until })

    const entry = enter(matches, week)
    if (entry.kind === 'left-out') {
      const open = explainOpen(criteria, matches, entry.isUndecided ? [entry.step] : [])
      const isUndecided = entry.isUndecided && open.doubts === undefined
      return { removedBy: entry.step, isUndecided, ...findings, ...open, warnings: [] }
    }
    const { index } = entry
    const ever: Timeline = { matches, index }
    const recent = { ...ever, week }

    const cellOf = (column: StudyColumn): Cell => {
      switch (column.kind) {
        case 'age':
          return study.model ? String(cohortAge(study, ever)) : ageBand(cohortAge(study, ever)!)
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
          return daysCell(column, ever, known)
      }
    }
    const cells = columns.map(cellOf)
    const unsure = cells.flatMap((cell, at) => (typeof cell === 'string' ? [] : [`columns.${at}`]))
    return {
      row: cells.map((cell) => (typeof cell === 'string' ? cell : (cell.text ?? NO_MEASUREMENT))),
      ...(index && { indexDay: dayText(index.start.first) }),
      ...findings,
      ...explainOpen(criteria, matches, unsure),
      warnings: cells.flatMap((cell, at) =>
        typeof cell === 'string'
          ? []
          : [{ column: columns[at]!.name, reason: cell.reason, isEmpty: cell.text === undefined }],
      ),
    }
  }
  const evaluate = withDoubts(study, engine, convert)
  return (...patient) => {
    budget.left = COMPARISONS_MAX
    return evaluate(...patient)
  }
}

/** Finds causes other than a vague date for the open answers at these steps or columns. */
function explainOpen(
  criteria: readonly Placed[],
  { budget, convert, eventsOf, observation }: Matches,
  places: readonly string[],
): Pick<Outcome, 'doubts'> {
  const doubts = criteria
    .filter(({ path }) => places.some((place) => `${path}.`.startsWith(`${place}.`)))
    .flatMap(({ path, criterion: events }): NonNullable<Outcome['doubts']> => {
      if (events.observed) {
        const isUnvisited = events.observed.before !== undefined && !observation().start
        return isUnvisited ? [{ path, reason: 'unvisited' }] : []
      }
      if (budget.left < 0) return [{ path, reason: 'unfinished' }]
      const isOpen = (fact: Fact): boolean => hasValue(fact, events.value!, convert!) === undefined
      return events.value && eventsOf(events).some(isOpen) ? [{ path, reason: 'incomparable' }] : []
    })
  return doubts.length > 0 ? { doubts } : {}
}

/** The facts of a criterion's kind and codes. Adds the codes that matched to `matched`. */
function matching(
  facts: readonly Fact[],
  { events, matchCodes, matchAnswers, hasCodes, isValue }: Selector,
  matched: Set<string>,
): Fact[] {
  const field = isValue ? 'terms' : events.event === undefined ? 'looseTerms' : 'namedTerms'
  const isMatch = (fact: Fact): boolean => {
    if ((events.event ?? fact.event) !== fact.event || (isValue && !fact.value)) return false
    const codes = matchCodes(fact[field])
    if (codes.length > 0 && events.answers) codes.push(...matchAnswers(fact.value!.answers))
    for (const code of codes) matched.add(code)
    return codes.length > 0 || !hasCodes
  }
  // A move to another ward is no further admission.
  return facts.filter((fact) => isMatch(fact) && !(fact.stay && isMatch(fact.stay)))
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
