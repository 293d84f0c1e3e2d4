/** A study's analyses and their results, for the terminal. */
import { describeFit, type TextTable } from '../client/describe-fit.ts'
import type { FittedModel, ModelFit } from '../client/model-types.ts'
import type { SiteNames, Study } from '../client/study-types.ts'
import { listAnalyses } from '../datasets/models/analyses.ts'
import { analysisWords } from '../datasets/models/words.ts'
import { bad, plain, table } from '../../../cli/support/output.ts'
import { dayText } from '../../../cli/support/usage.ts'

export const tableText = ({ columns, rows }: Omit<TextTable, 'label'>): string =>
  table([columns.map((column) => column.toUpperCase()), ...rows])

/** Gives a table row for each analysis that the study asks for, and for each named reference. */
export function analysisRows(study: Study): string[][] {
  if (study.model === undefined) return []
  const analyses = listAnalyses(study).map((analysis) => [
    analysis.name === undefined ? 'model' : `sensitivity ${analysis.name}`,
    analysisWords(study, analysis),
  ])
  const references = Object.entries(study.model.references ?? {}).map(([column, value]) => [
    'reference',
    `the other values of ${column} are compared with ${value}`,
  ])
  return [...analyses, ...references]
}

function fitText(study: Study, fit: ModelFit, siteNames: SiteNames | undefined): string {
  const { patients, flow, missing, coefficients } = describeFit(study, fit, siteNames)
  const steps = flow.map((step) => [
    step.isExclusion ? `  ${step.label}` : step.label,
    step.patients,
  ])
  const tables = [{ columns: ['Flow', 'Patients'], rows: steps }, missing, patients, coefficients]
  return tables
    .filter(({ rows }) => rows.length > 0)
    .map(tableText)
    .join('\n\n')
}

export function modelText(study: Study, model: FittedModel, siteNames?: SiteNames): string {
  const sections = listAnalyses(study).map((analysis) => {
    const words = plain(analysisWords(study, analysis))
    if (analysis.name === undefined)
      return `model ${model.number}, ${dayText(model.timeMs)}: ${words}\n\n${fitText(study, model, siteNames)}`
    const heading = `sensitivity analysis ${analysis.name}: ${words}`
    const result = model.sensitivity!.find(({ name }) => name === analysis.name)!
    if ('fit' in result) return `${heading}\n\n${fitText(study, result.fit, siteNames)}`
    const { message, code } = result.refusal
    return `${heading}\n${bad(plain(`refused: ${message} (${code})`))}`
  })
  return `\n${sections.join('\n\n')}\n`
}
