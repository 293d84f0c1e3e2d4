/** Tells a steward what a model would use and reveal. It releases no rows, so none can be matched. */
import type { Study, StudyRisk } from '../../client/study-types.ts'
import { NO_MEASUREMENT } from '../columns.ts'
import { floorOf } from '../findings.ts'
import { consentHint } from '../unread.ts'
import { columnNames, listAnalyses } from './analyses.ts'
import { total } from './matrix.ts'
import { isComplete, outcomeOf, parameterCount, variablesOf, type Row } from './variables.ts'

const K_LOW = 5
const K_HIGH = 20

/** A site needs k patients, or a model with it and one without it would differ by fewer. */
export const modelFloor = (study: Study): number => Math.max(study.privacy.k, floorOf(study))

/** Names the columns that too few patients have, and gives no count. */
export function incompleteText(study: Study, rows: readonly Row[]): string {
  const needed = modelFloor(study)
  const sparse = study.columns
    .filter((_, at) => rows.filter((row) => row[at] !== NO_MEASUREMENT).length < needed)
    .map(({ name }) => name)
  const hint =
    sparse.length > 0 && rows.length >= needed
      ? `; check the codes and unit of ${sparse.join(', ')}`
      : ''
  return `fewer than ${needed} patients of the cohort have a value in every column${hint}${consentHint(study)}`
}

/** The figures are those of the main model. */
export function modelRisk(whole: Study, consenting: number, cohort: readonly Row[]): StudyRisk {
  const models = listAnalyses(whole).map((analysis) => analysis.study)
  const study = models[0]!
  const isInMainModel = columnNames(whole).map((name) => columnNames(study).includes(name))
  const rows = cohort.map((row) => row.filter((_, at) => isInMainModel[at]))
  const { k, confidentiality } = study.privacy
  const complete = rows.filter(isComplete)
  const outcome = outcomeOf(study, variablesOf(study, complete))
  const warnings = [
    'The results are rounded, but have no noise. This is not differential privacy.',
    models.some(({ model }) => model!.siteIntercepts === true) &&
      "The result shows how your patients' outcome compares with each other site's. Those sites learn your sums and counts, also small ones.",
    study.sites.length === 2 &&
      'With two sites, the other site learns your sums and counts, also small ones.',
    k < K_LOW && `A coefficient may describe as few as ${k} patients.`,
    k > K_HIGH &&
      `It permanently blocks all later models whose patients here differ from its own by 1 to ${k - 1}.`,
    confidentiality !== 'N' && 'It reads sensitive records of patients whose consent covers them.',
  ]
  return {
    consenting,
    cohort: rows.length,
    unique: 0,
    before: { highest: 0, average: 0 },
    drivers: [],
    model: {
      complete: complete.length,
      ...(outcome.level !== undefined && { events: total(outcome.values) }),
      parameters: parameterCount(study),
    },
    warnings: warnings.filter((warning) => warning !== false),
  }
}
