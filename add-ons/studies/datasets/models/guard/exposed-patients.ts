/**
 * Finds single patients whom the columns of several models would expose together.
 *
 * A model releases, in effect, each column's sum and the outcome's sum weighted by each covariate. If
 * two models differ by five patients of whom one is a man, their sums over men differ by his value.
 * In general, each variable of each model is a vector over the site's patients, and a patient is
 * exposed if a combination of these vectors is zero for everyone else. Her leverage is then 1.
 *
 * A lone column singles out a patient in its own model, as smoking does for the site's only smoker.
 * The other sites' smokers hide her there, but in no other column. So each check runs twice: with all
 * columns, passing over such patients, and without the lone columns, which protects them too.
 */
import { total, type Vector } from '../matrix.ts'
import { countShared, findConnected, type PatientSet, type Released } from './released.ts'
import type { ReleasedModel, ReleasedValues } from './released.ts'
import { extendBasis, leverages, type BasisVector } from './span.ts'
import type { Summands } from './summands.ts'

/** It is below 1 because a column that is rounded to another step cancels nearly, but not quite. */
const LEVERAGE_MAX = 0.99
/** Bounds the patients times the square of the variables, which is a few seconds' work. */
const WORK_MAX = 4e9
/** A patient covers for an exposed one if she weighs at least this much beside her. */
const COVER_WEIGHT_MIN = 0.3

/** The variables of one model, by patient. */
type ValuesByPatient = ReadonlyMap<string, Vector>
type Result = Pick<ReleasedModel, 'patients' | 'variableCount' | 'readValues'>

/** The span of the earlier results' variables. */
export interface EarlierSpan {
  readonly summands: Summands
  readonly keepsLoneColumns: boolean
  /** Each patient's entry in the vectors. */
  readonly positions: ReadonlyMap<string, number>
  readonly basis: readonly Float64Array[]
  readonly leverages: Float64Array
}

export interface Exposure {
  readonly patient: string
  /** Whether leaving that patient out of the new model would mix her value into the exposed one. */
  isCoveredBy(other: string): boolean
}

/**
 * Builds the span of the earlier results that could be combined with a model of these patients.
 *
 * Erased values are unknown, so they take two sets of spans. The first has all models, without the patients
 * who erased theirs. The second protects these patients, and has only the values of intact models.
 */
export async function buildEarlierSpans(
  { models, tables }: Released,
  present: PatientSet,
  summands: Summands,
): Promise<EarlierSpan[]> {
  const wholeTables = tables.map(({ patients }): Result => {
    return { patients, variableCount: 0, readValues: () => Promise.resolve(undefined) }
  })
  const results = chooseMostSimilar(findConnected([...models, ...wholeTables], present), present)
  const everyone = new Set([...present, ...results.flatMap(({ patients }) => [...patients])])
  const withKnownValues = new Set(everyone)
  const known: ValuesByPatient[] = []
  const intact: ValuesByPatient[] = []
  for (const result of results) {
    const withoutValues = new Map([...result.patients].map((patient) => [patient, []]))
    const values = await result.readValues()
    const rows = values === undefined ? withoutValues : listSummands(values, summands)
    for (const patient of result.patients) if (!rows.has(patient)) withKnownValues.delete(patient)
    known.push(rows)
    intact.push(rows.size === result.patients.size ? rows : withoutValues)
  }
  const spans = await buildSpans(withKnownValues, known, summands)
  if (withKnownValues.size === everyone.size) return spans
  return [...spans, ...(await buildSpans(everyone, intact, summands))]
}

/** Builds the span of the results with their lone columns, and the span without them. */
async function buildSpans(
  patients: PatientSet,
  results: readonly ValuesByPatient[],
  summands: Summands,
): Promise<EarlierSpan[]> {
  const positions = new Map([...patients].map((patient, position) => [patient, position]))
  const vectors = results.map((rows) => toVectors(rows, positions))
  const withoutLone: Float64Array[][] = []
  for (const ofResult of vectors) withoutLone.push(await dropLoneColumns(ofResult))
  const basis = await buildBasis(vectors)
  const isSame = withoutLone.flat().length === vectors.flat().length
  const narrowBasis = isSame ? basis : await buildBasis(withoutLone)
  const toSpan = (keepsLoneColumns: boolean, spanBasis: readonly Float64Array[]): EarlierSpan => {
    const spanLeverages = leverages(spanBasis, positions.size)
    return { summands, keepsLoneColumns, positions, basis: spanBasis, leverages: spanLeverages }
  }
  return [toSpan(true, basis), toSpan(false, narrowBasis)]
}

async function buildBasis(results: readonly Float64Array[][]): Promise<Float64Array[]> {
  const basis: Float64Array[] = []
  for (const vectors of results) basis.push(...units(await extendBasis(basis, vectors)))
  return basis
}

/** Leaves out each of one model's vectors that would single out a patient with those before it. */
async function dropLoneColumns(vectors: readonly Float64Array[]): Promise<Float64Array[]> {
  const kept: Float64Array[] = []
  const basis: Float64Array[] = []
  for (const vector of vectors) {
    const added = units(await extendBasis(basis, [vector]))
    const isLone = leverages([...basis, ...added], vector.length).some(
      (each) => each > LEVERAGE_MAX,
    )
    if (isLone) continue
    kept.push(vector)
    basis.push(...added)
  }
  return kept
}

const listSummands = ({ rows, roles }: ReleasedValues, summands: Summands): ValuesByPatient =>
  new Map([...rows].map(([patient, row]) => [patient, summands(row, roles)]))

/** Takes as many results as `WORK_MAX` allows, beginning with those of the most similar patients. */
function chooseMostSimilar(results: readonly Result[], present: PatientSet): Result[] {
  const ranked = results
    .map((result) => {
      const shared = countShared(result.patients, present)
      return { result, similarity: shared / (result.patients.size + present.size - shared) }
    })
    .toSorted((a, b) => b.similarity - a.similarity)
  const chosen: Result[] = []
  const everyone = new Set(present)
  let vectors = 0
  for (const { result } of ranked) {
    for (const patient of result.patients) everyone.add(patient)
    vectors += 1 + result.variableCount
    if (everyone.size * vectors ** 2 > WORK_MAX) break
    chosen.push(result)
  }
  return chosen
}

/**
 * Finds a patient whom a new model exposes together with the earlier results. A span passes over
 * a patient whom either side exposes alone: the fit checks on the totals of all sites that others hide
 * her.
 */
export async function findExposedPatient(
  spans: readonly EarlierSpan[],
  present: ReleasedValues,
): Promise<Exposure | undefined> {
  for (const span of spans) {
    const exposure = await findExposedInSpan(span, listSummands(present, span.summands))
    if (exposure !== undefined) return exposure
  }
  return undefined
}

async function findExposedInSpan(
  earlier: EarlierSpan,
  present: ValuesByPatient,
): Promise<Exposure | undefined> {
  const { positions, basis } = earlier
  if (basis.length === 0) return undefined
  const vectors = toVectors(present, positions)
  const checked = earlier.keepsLoneColumns ? vectors : await dropLoneColumns(vectors)
  const own = units(await extendBasis([], checked))
  const added = await extendBasis(basis, own)
  const ownLeverages = leverages(own, positions.size)
  const addedLeverages = leverages(units(added), positions.size)

  for (const [patient, at] of positions) {
    const alone = Math.max(earlier.leverages[at]!, ownLeverages[at]!)
    const together = earlier.leverages[at]! + addedLeverages[at]!
    if (alone > LEVERAGE_MAX || together <= LEVERAGE_MAX) continue
    const isCoveredBy = (other: string): boolean => {
      const position = positions.get(other)
      if (position === undefined) return false
      const weight = total(added.map(({ unit, addedPart }) => unit[at]! * addedPart[position]!))
      return Math.abs(weight) >= COVER_WEIGHT_MIN
    }
    return { patient, isCoveredBy }
  }
  return undefined
}

const units = (basis: readonly BasisVector[]): Float64Array[] => basis.map(({ unit }) => unit)

/** The vector of a model's patients, and one for each variable. All are zero for other patients. */
function toVectors(rows: ValuesByPatient, positions: EarlierSpan['positions']): Float64Array[] {
  // Counting from the first patient's values spans the same space, and keeps large numbers precise.
  const [origin = []] = rows.values()
  const members = new Float64Array(positions.size)
  const variables = origin.map(() => new Float64Array(positions.size))
  for (const [patient, row] of rows) {
    const position = positions.get(patient)
    if (position === undefined) continue
    members[position] = 1
    for (const [at, vector] of variables.entries()) vector[position] = row[at]! - origin[at]!
  }
  return [members, ...variables]
}
