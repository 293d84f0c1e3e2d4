/** Plans, at one site, which patients go into each analysis of a study, and which analyses it refuses. */
import { fromHex, toHex, u32Bytes } from '../../../../primitives/bytes.ts'
import { SteleError } from '../../../../primitives/error.ts'
import { hash } from '../../../../primitives/hash.ts'
import type { ModelRefusal } from '../../client/model-types.ts'
import type { Study } from '../../client/study-types.ts'
import { studyError } from '../errors.ts'
import { listAnalyses, type Analysis } from './analyses.ts'
import { keepAnalysedColumns, selectEligible, type SiteCohort, type SiteFlow } from './flow.ts'
import { guardAnalysis, hashPatients } from './guard/guard-analysis.ts'
import { difference, type Released, type ReleasedModel } from './guard/released.ts'
import { toReleasedValues } from './guard/summands.ts'
import { total } from './matrix.ts'
import { incompleteText, modelFloor } from './risk.ts'
import { foldRareSex, isFew, outcomeOf, variablesOf, type RowsByPatient } from './variables.ts'

export interface SiteStudy {
  readonly studyId: string
  readonly study: Study
  readonly cohort: SiteCohort
  readonly released: Released
}

export interface PlannedAnalysis {
  readonly analysis: Analysis
  readonly flow: SiteFlow
  /** The patients of its subgroup who have every value. */
  readonly eligible: RowsByPatient
  /** Those of them who may be analysed. It is empty if the analysis is refused. */
  readonly rows: RowsByPatient
  readonly refusal?: ModelRefusal
  /** The site's earlier models, and the analyses that come before this one. */
  readonly earlier: readonly ReleasedModel[]
}

/** Identifies one analysis of a request. The main model has the request's own id. */
export const analysisId = (request: string, position: number): string =>
  position === 0 ? request : toHex(hash('study', fromHex(request), u32Bytes(position)))

/** Plans the analyses in order, so that the main model never depends on its sensitivity analyses. */
export async function planAnalyses(site: SiteStudy): Promise<PlannedAnalysis[]> {
  const { studyId, study, cohort, released } = site
  const plans: PlannedAnalysis[] = []
  let models = released.models
  for (const [position, analysis] of listAnalyses(study).entries()) {
    const { eligible, flow } = selectEligible(study, analysis, cohort)
    const plan = { analysis, flow, eligible, earlier: models }
    try {
      demandEnoughPatients(site, analysis, eligible)
      demandFewCloseTables(study, eligible, released)
      const rows = await guardAnalysis(analysis, eligible, { ...released, models })
      demandEventsForIntercept(analysis.study, rows)
      await demandComparableRepeat(site, analysis, rows)
      plans.push({ ...plan, rows })
      models = [...models, asReleased(studyId, position, { ...plan, rows })]
    } catch (error) {
      plans.push({ ...plan, rows: new Map(), refusal: toRefusal(error) })
    }
  }
  return plans
}

/** Turns the error of one of a study's checks into a refusal, and throws any other error again. */
export function toRefusal(error: unknown): ModelRefusal {
  if (!(error instanceof SteleError) || !error.code.startsWith('STUDY_')) throw error
  return { code: error.code, message: error.message }
}

function demandEnoughPatients(
  { study, cohort }: SiteStudy,
  analysis: Analysis,
  eligible: RowsByPatient,
): void {
  const needed = modelFloor(study)
  if (eligible.size >= needed) return
  if (analysis.where.length > 0)
    throw studyError(
      'STUDY_COHORT_SMALL',
      `fewer than ${needed} patients of a site are in the subgroup`,
    )
  const rows = keepAnalysedColumns(study, analysis, cohort.rows)
  throw studyError('STUDY_COHORT_SMALL', incompleteText(analysis.study, [...rows.values()]))
}

/** As for a table, the steward has approved how many tables of nearly the same patients there may be. */
function demandFewCloseTables(study: Study, rows: RowsByPatient, { tables }: Released): void {
  const { k, overlaps } = study.privacy
  const patients = new Set(rows.keys())
  const close = tables.filter((table) => isFew(difference(patients, table.patients).length, k))
  if (close.length <= overlaps) return
  throw studyError(
    'STUDY_BUDGET_SPENT',
    `more tables than privacy.overlaps allows (${overlaps}) differ from the model by fewer than ${k} patients`,
  )
}

/** A site's own intercept shows its share of events, so no other site hides a small count. */
function demandEventsForIntercept(study: Study, rows: RowsByPatient): void {
  const { kind, outcome, siteIntercepts } = study.model!
  if (kind !== 'logistic' || siteIntercepts !== true) return
  const { k } = study.privacy
  const events = total(outcomeOf(study, variablesOf(study, [...rows.values()])).values)
  if (Math.min(events, rows.size - events) >= k) return
  throw studyError(
    'STUDY_MODEL_SMALL',
    `siteIntercepts needs k = ${k} patients with ${outcome} and as many without at each site`,
  )
}

/** A repeat needs no new approval, so it must not pass merely because the earlier values have expired. */
async function demandComparableRepeat(
  { studyId, released }: SiteStudy,
  { name }: Analysis,
  rows: RowsByPatient,
): Promise<void> {
  const patients = new Set(rows.keys())
  const last = released.models
    .filter((model) => model.studyId === studyId && model.analysis === name)
    .findLast(
      (model) => model.variableCount > 0 && difference(patients, model.patients).length === 0,
    )
  if (last === undefined || (await last.readValues()) !== undefined) return
  throw studyError(
    'STUDY_MODEL_OVERLAP',
    'the last fit of these patients is too old to compare with; request the study under a new name',
  )
}

/** What the site will remember of an analysis once it is fitted. */
function asReleased(
  studyId: string,
  position: number,
  { analysis, eligible, rows }: PlannedAnalysis,
): ReleasedModel {
  const { name, study } = analysis
  const variables = variablesOf(study, foldRareSex(study, [...rows.values()]))
  const values = toReleasedValues(analysis, rows, variables)
  return {
    request: analysisId(studyId, position),
    studyId,
    analysis: name,
    k: study.privacy.k,
    sites: study.sites,
    patients: new Set(rows.keys()),
    eligibleHash: hashPatients(eligible),
    variableCount: variables.length,
    readValues: () => Promise.resolve(values),
  }
}
