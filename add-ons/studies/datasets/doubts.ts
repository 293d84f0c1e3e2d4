/**
 * Finds why a patient's row may be wrong, so that the report can say so.
 *
 * Nearly every real chart has a record that a criterion cannot judge. Such a record is a doubt only
 * if it matters: the engine runs again with the record read the other way, and gives another result.
 */
import type { Study } from '../client/study-types.ts'
import { numberIn, unitKey, type Convert } from '../../../clinical/units/quantities.ts'
import { SYSTEM } from '../../../interop/fhir/codings.ts'
import { codesOf, leavesOf, type Placed } from './criteria.ts'
import { isBefore } from './days.ts'
import type { Denial, Fact } from './facts.ts'
import { nearReader } from './near-results.ts'
import type { Engine, Outcome } from './outcome.ts'
import { systemOf, termOf } from './terms.ts'

/** Each run reads the chart once for every criterion. Beyond this many, a doubt stands untested. */
const RERUNS_MAX = 32

type Doubt = NonNullable<Outcome['doubts']>[number]

interface Question {
  readonly path: string
  readonly terms: ReadonlySet<string>
  /** Whether the fact may be one that the criterion seeks, under a code that it cannot compare. */
  readonly mayHide: (fact: Fact) => boolean
  /** Rewrites a result whose answer or unit nearly matches, and returns any other fact itself. */
  readonly readNear: (fact: Fact) => Fact
}

/** The national versions of ICD-10 share their categories, such as E11. */
const icd10Category = (term: string): string[] =>
  /icd-10(?:-[a-z]{2})?\|([a-z]\d\w)/i.exec(term)?.slice(1) ?? []

const denies = (denial: Denial, fact: Fact): boolean =>
  denial.event === fact.event &&
  !isBefore(denial.recorded, fact.recorded) &&
  denial.terms.some((term) => fact.terms.includes(term))

function questionOf(study: Study, leaf: Placed, convert: Convert | undefined): Question {
  const { path, criterion, role } = leaf
  const terms = codesOf(study, criterion).map(termOf)
  const systems = new Set(terms.map(systemOf))
  const seeksDiagnosis = [...systems].some((system) => system.includes('/icd-'))
  const categories = new Set(terms.flatMap(icd10Category))
  const event = role === 'measurement' ? 'result' : criterion.event

  const fitsUnit = ({ value }: Fact): boolean =>
    value !== undefined &&
    convert!(numberIn(value.quantity), unitKey(value.quantity), unitKey(criterion), terms) !==
      undefined

  function mayHide(fact: Fact): boolean {
    if (fact.event !== event || systems.size === 0) return false
    const own = [...fact.terms, ...fact.namedTerms]
    if (own.some((term) => systems.has(systemOf(term)))) return false
    if (role === 'measurement') return fitsUnit(fact)
    // A visit that states only its class has no type or diagnosis that could be misread.
    if (own.length > 0 && own.every((term) => systemOf(term) === SYSTEM.actCode)) return false
    // Nor can the type of a visit stand for a diagnosis.
    if (event === 'visit' && seeksDiagnosis && fact.namedTerms.length === fact.terms.length)
      return false
    const ownCategories = categories.size > 0 ? own.flatMap(icd10Category) : []
    return ownCategories.length === 0 || ownCategories.some((each) => categories.has(each))
  }
  return { path, terms: new Set(terms), mayHide, readNear: nearReader(study, criterion, convert) }
}

function asMatch(fact: Fact, { terms: [term], readNear }: Question): Fact {
  return readNear({
    ...fact,
    terms: [...fact.terms, term!],
    namedTerms: [...fact.namedTerms, term!],
  })
}

const isUnder = ({ path }: Pick<Question, 'path'>, step: string | undefined): boolean =>
  `${path}.`.startsWith(`${step}.`)

/** Adds the doubts to an engine's outcomes. `convert` is needed if the study has a measurement. */
export function withDoubts(study: Study, engine: Engine, convert: Convert | undefined): Engine {
  const questions = leavesOf(study).map((leaf) => questionOf(study, leaf, convert))
  return (chart, ...rest) => {
    const { facts, denials } = chart
    const outcome = engine(chart, ...rest)
    const denied = facts.filter((fact) => fact.isCurrent && denials.some((it) => denies(it, fact)))

    const near = questions.filter(({ readNear }) => facts.some((fact) => readNear(fact) !== fact))

    let reruns = 0
    function changesResult(path: string, otherFacts: readonly Fact[]): boolean {
      if (++reruns > RERUNS_MAX) return true
      const { row, removedBy, isUndecided } = engine({ ...chart, facts: otherFacts }, ...rest)
      // Another column may seek the same code, and it reports its own doubt.
      const column = study.columns.findIndex((_, at) => isUnder({ path }, `columns.${at}`))
      if (column >= 0 && row) return row[column] !== outcome.row?.[column]
      if (row || outcome.row) return JSON.stringify(row) !== JSON.stringify(outcome.row)
      // The patient stays out, but perhaps only because of a further doubt.
      if (removedBy === outcome.removedBy) return isUndecided !== outcome.isUndecided
      return questions.some((each) => isUnder(each, removedBy) && facts.some(each.mayHide))
    }

    function doubtsOf(question: Question): Doubt[] {
      const { path, terms, mayHide } = question
      const counted = new Set(denied.filter((fact) => fact.terms.some((term) => terms.has(term))))
      if (
        counted.size > 0 &&
        changesResult(
          path,
          facts.filter((fact) => !counted.has(fact)),
        )
      )
        return [{ path, reason: 'contradicted' }]
      if (!facts.some(mayHide)) return []
      const widened = facts.map((fact) => (mayHide(fact) ? asMatch(fact, question) : fact))
      return changesResult(path, widened) ? [{ path, reason: 'uncoded' }] : []
    }

    /** A definition may need several results, of which none changes the outcome by itself. */
    function nearDoubts(asked: readonly Question[]): Doubt[] {
      const reread = (by: readonly Question[]): Fact[] =>
        by.reduce((read, { readNear }) => read.map(readNear), [...facts])
      const alone = asked.filter((each) => changesResult(each.path, reread([each])))
      const together = alone.length === 0 && near.length > 1 ? reread(near) : undefined
      const doubted = together ? asked.filter(({ path }) => changesResult(path, together)) : alone
      return doubted.map(({ path }) => ({ path, reason: 'near-match' }))
    }

    // Only the step that removed a patient, or another index event, can bring the patient back.
    const mayMatter = (each: Question): boolean =>
      outcome.row !== undefined || isUnder(each, outcome.removedBy) || isUnder(each, 'cohort.index')
    const doubts = [
      ...questions.filter(mayMatter).flatMap(doubtsOf),
      ...nearDoubts(near.filter(mayMatter)),
    ]
    return doubts.length > 0
      ? { ...outcome, doubts: [...(outcome.doubts ?? []), ...doubts] }
      : outcome
  }
}
