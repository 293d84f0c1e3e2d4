/**
 * Decides which of its eligible patients a site lets into one analysis, so that no combination with
 * its earlier results isolates anyone. The steward's review, the selection and the fit all call this.
 *
 * A main model of nearly the same patients as earlier models is refused. Every other conflict is
 * resolved by withholding a few patients from the new analysis (ADR 0181).
 */
import { utf8Bytes } from '../../../../../primitives/bytes.ts'
import { sha256Hex } from '../../../../../primitives/hash.ts'
import type { Study } from '../../../client/study-types.ts'
import type { Analysis } from '../analyses.ts'
import { findCloseColumn } from '../differences.ts'
import { modelFloor } from '../risk.ts'
import { countOtherSex, foldRareSex, isFew, patientsAtRisk, variablesOf } from '../variables.ts'
import type { RowsByPatient } from '../variables.ts'
import { findModelConflict, findTableConflict, isolating } from './close-results.ts'
import type { Conflict, NewResult } from './close-results.ts'
import { buildEarlierSpans, findExposedPatient } from './exposed-patients.ts'
import type { EarlierSpan, Exposure } from './exposed-patients.ts'
import { difference, type Released, type ReleasedValues } from './released.ts'
import { allVariables, linearOutcome, outcomeByCategory, summedColumns } from './summands.ts'
import { toReleasedValues } from './summands.ts'

/** A site counts as small if it has fewer patients than this for each variable. */
const SMALL_SITE_PATIENTS = 5

export const hashPatients = (rows: RowsByPatient): string =>
  sha256Hex(utf8Bytes([...rows.keys()].toSorted().join()))

/** Returns the rows that may be analysed. Throws `STUDY_MODEL_OVERLAP`. */
export async function guardAnalysis(
  analysis: Analysis,
  eligible: RowsByPatient,
  released: Released,
): Promise<RowsByPatient> {
  const rows = withholdAsBefore(eligible, released)
  if (analysis.name === undefined) await refuseCloseModel(analysis.study, rows, released)
  const safe = await withholdUntilSafe(analysis, rows, released)
  if (safe !== undefined) return safe
  if (!isRepeatAtSmallSite(analysis.study, rows, released)) throw isolating()
  if (await isExposedByIntercept(analysis, rows, released)) throw isolating()
  return rows
}

/** A model with the same eligible patients as an earlier one begins with the patients that it used. */
function withholdAsBefore(eligible: RowsByPatient, { models }: Released): RowsByPatient {
  const hash = hashPatients(eligible)
  const [largest] = models
    .filter(({ eligibleHash }) => eligibleHash === hash)
    .toSorted((a, b) => b.patients.size - a.patients.size)
  if (largest === undefined) return eligible
  return new Map([...eligible].filter(([patient]) => largest.patients.has(patient)))
}

async function refuseCloseModel(
  study: Study,
  rows: RowsByPatient,
  { models }: Released,
): Promise<void> {
  const conflict = await findModelConflict(asNewResult(study, rows), models)
  if (conflict !== undefined) throw conflict.refusal
  // Several sites add up their differences of columns during the fit.
  if (study.sites.length > 1) return
  const closeColumn = await findCloseColumn(study, rows, models)
  if (closeColumn !== undefined) throw closeColumn
}

/** Withholds patients until nobody is isolated. Returns undefined if that would take too many. */
async function withholdUntilSafe(
  analysis: Analysis,
  eligible: RowsByPatient,
  released: Released,
): Promise<RowsByPatient | undefined> {
  const { study } = analysis
  const withheldMax = 3 * (study.privacy.k + variablesOf(study, []).length)
  const sizeMin = Math.max(modelFloor(study), eligible.size - withheldMax)
  const patients = new Set(eligible.keys())
  const spans = await buildEarlierSpans(released, patients, summedColumns)
  if (study.model!.kind === 'linear')
    spans.push(...(await buildEarlierSpans(released, patients, outcomeByCategory)))
  const order = shufflePatients(eligible)
  const rows = new Map(eligible)
  while (rows.size >= sizeMin) {
    const candidates = order.filter((patient) => rows.has(patient))
    const present = asNewResult(study, rows)
    const conflict =
      (await findModelConflict(present, released.models)) ?? findTableConflict(present, released)
    if (conflict !== undefined) {
      for (const patient of resolveConflict(conflict, candidates)) rows.delete(patient)
      continue
    }
    const exposure =
      (await findExposedByColumns(analysis, rows, spans)) ??
      (await findExposedByEvents(analysis, rows, released))
    if (exposure === undefined) return rows
    rows.delete(resolveExposure(exposure, candidates))
  }
  return undefined
}

/** Chooses whom to withhold: the isolated patients if the analysis has them, else enough to hide them. */
function resolveConflict({ patients, k }: Conflict, candidates: readonly string[]): string[] {
  const isolated = new Set(patients)
  const included = candidates.filter((patient) => isolated.has(patient))
  return included.length > 0 ? included : candidates.slice(0, k - patients.length)
}

function resolveExposure(exposure: Exposure, candidates: readonly string[]): string {
  if (candidates.includes(exposure.patient)) return exposure.patient
  return candidates.find((other) => exposure.isCoveredBy(other)) ?? candidates[0]!
}

/** Orders the patients independently of their values, and alike for a review and its fit. */
function shufflePatients(rows: RowsByPatient): string[] {
  const seed = hashPatients(rows)
  return [...rows.keys()]
    .map((patient) => ({ patient, rank: sha256Hex(utf8Bytes(seed + patient)) }))
    .toSorted((a, b) => (a.rank < b.rank ? -1 : 1))
    .map(({ patient }) => patient)
}

const asNewResult = (study: Study, rows: RowsByPatient): NewResult => ({
  k: study.privacy.k,
  patients: new Set(rows.keys()),
  atRisk: patientsAtRisk(study, rows),
})

/**
 * Lists the values that the fit may use, the finer ones first. One of several sites cannot know
 * whether its few patients of another sex will count as female, and must be safe in both cases.
 */
function listPossibleValues(analysis: Analysis, rows: RowsByPatient): ReleasedValues[] {
  const { study } = analysis
  const cells = [...rows.values()]
  const folded = foldRareSex(study, cells)
  const isOpen = study.sites.length > 1 && isFew(countOtherSex(study, cells), study.privacy.k)
  const possible = isOpen ? [cells, folded] : [folded]
  return possible.map((each) => toReleasedValues(analysis, rows, variablesOf(study, each)))
}

async function findExposedByColumns(
  analysis: Analysis,
  rows: RowsByPatient,
  spans: readonly EarlierSpan[],
): Promise<Exposure | undefined> {
  for (const values of listPossibleValues(analysis, rows)) {
    const exposure = await findExposedPatient(spans, values)
    if (exposure !== undefined) return exposure
  }
  return undefined
}

/**
 * Finds a patient whom the events of three or more models of the same patients expose. Two outcomes
 * often differ by one patient at a site, so the fit judges such a pair on the totals of all sites.
 */
async function findExposedByEvents(
  analysis: Analysis,
  rows: RowsByPatient,
  released: Released,
): Promise<Exposure | undefined> {
  const patients = new Set(rows.keys())
  const models = released.models.filter(
    (model) => difference(patients, model.patients).length === 0,
  )
  if (analysis.study.model!.kind === 'linear' || models.length < 2) return undefined
  const findWith = async (some: Released['models']): Promise<Exposure | undefined> =>
    findExposedByColumns(
      analysis,
      rows,
      await buildEarlierSpans({ models: some, tables: [] }, patients, allVariables),
    )
  const exposure = await findWith(models)
  if (exposure === undefined) return undefined
  for (const model of models) {
    const inPair = await findWith([model])
    if (inPair?.patient === exposure.patient) return undefined
  }
  return exposure
}

/**
 * Whether a small site contributes the same patients as before to a model of several sites. A few
 * models give such a site more columns than patients, so only the totals of all sites can be judged.
 */
function isRepeatAtSmallSite(study: Study, rows: RowsByPatient, { models }: Released): boolean {
  const isSmall = rows.size < SMALL_SITE_PATIENTS * variablesOf(study, []).length
  const patients = new Set(rows.keys())
  const isRepeat = models.some((model) => difference(patients, model.patients).length === 0)
  return study.sites.length > 1 && isSmall && isRepeat
}

/** Whether the site's own intercept, which shows its sum of a linear outcome, exposes a patient. */
async function isExposedByIntercept(
  analysis: Analysis,
  rows: RowsByPatient,
  released: Released,
): Promise<boolean> {
  if (analysis.study.model!.siteIntercepts !== true) return false
  const spans = await buildEarlierSpans(released, new Set(rows.keys()), linearOutcome)
  return (await findExposedByColumns(analysis, rows, spans)) !== undefined
}
