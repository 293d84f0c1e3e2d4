/** Writes a fitted model as tables of numbers, with a manifest. */
import { unitOf } from '../../client/describe-fit.ts'
import type {
  FittedModel,
  ModelFit,
  NumberSummary,
  SensitivityResult,
} from '../../client/model-types.ts'
import type { Study, StudyFile, StudyStatus } from '../../client/study-types.ts'
import { utf8Bytes } from '../../../../primitives/bytes.ts'
import { formatCsvRecord } from '../../../../primitives/csv-writer.ts'
import { sha256Hex } from '../../../../primitives/hash.ts'
import { studyError } from '../errors.ts'

/** Cells by their heading. */
type CsvRow = Readonly<Record<string, string | number | undefined>>
type NamedFit = Extract<SensitivityResult, { fit: ModelFit }>

const TERM_HEADER = [
  'term',
  'reference',
  'estimate',
  'standard_error',
  'low',
  'high',
  'ratio',
  'ratio_low',
  'ratio_high',
  'level_patients',
  'patients',
  'events',
]
const SENSITIVITY_HEADER = ['analysis', 'kind', 'outcome', ...TERM_HEADER, 'refusal']
const PATIENT_HEADER = [
  'analysis',
  'column',
  'level',
  'level_patients',
  'unit',
  'mean',
  'standard_deviation',
  'rounded_to',
  'person_days',
  'patients',
  'events',
]
const FLOW_HEADER = ['analysis', 'step', 'column', 'at_least', 'at_most']

/** Finds a fit by its number, or else the newest. Throws `STUDY_NO_RESULT`. */
export function findModel(
  { models = [], message }: StudyStatus,
  number: number = models.length,
): FittedModel {
  const model = models[number - 1]
  if (model !== undefined) return model
  const reason = models.length > 0 ? `The newest model is ${models.length}.` : message
  throw studyError('STUDY_NO_RESULT', `there is no such result yet. ${reason}`)
}

/**
 * Gives the main model's CSV and its manifest, which programs find by their places, and then each
 * further table that has rows. Throws `STUDY_NO_RESULT`.
 */
export function modelFiles(status: StudyStatus, format: string, number?: number): StudyFile[] {
  if (format !== 'csv') throw studyError('STUDY_NO_RESULT', 'a model comes as CSV only')
  const { id, study, siteNames } = status
  const model = findModel(status, number)
  const base = `${study.name}-${model.number}`
  const name = `${base}.csv`
  const bytes = csvBytes(TERM_HEADER, termRows(model))
  const manifest = {
    file: { name, sha256: sha256Hex(bytes) },
    ledger: { dataset: id },
    study,
    siteNames,
    model,
  }
  const { sensitivity = [] } = model
  const fits = [{ name: 'main', fit: model }, ...sensitivity.filter((each) => 'fit' in each)]
  const further = (part: string, header: readonly string[], rows: CsvRow[]): StudyFile[] =>
    rows.length > 0 ? [{ name: `${base}.${part}.csv`, bytes: csvBytes(header, rows) }] : []
  return [
    { name, bytes },
    { name: `${name}.manifest.json`, bytes: utf8Bytes(`${JSON.stringify(manifest, null, 1)}\n`) },
    ...further('sensitivity', SENSITIVITY_HEADER, sensitivity.flatMap(sensitivityRows)),
    ...further(
      'patients',
      PATIENT_HEADER,
      fits.flatMap((each) => patientRows(study, each)),
    ),
    ...further('flow', FLOW_HEADER, fits.flatMap(flowRows)),
  ]
}

function csvBytes(header: readonly string[], rows: readonly CsvRow[]): Uint8Array {
  const records = rows.map((row) => header.map((heading) => String(row[heading] ?? '')))
  return utf8Bytes([header, ...records].map(formatCsvRecord).join(''))
}

function termRows({ terms, patients, events }: ModelFit): CsvRow[] {
  return terms.map((term) => ({
    term: term.name,
    reference: term.reference && `${term.column}=${term.reference}`,
    estimate: term.estimate,
    standard_error: term.standardError,
    low: term.low,
    high: term.high,
    ratio: term.ratio?.estimate,
    ratio_low: term.ratio?.low,
    ratio_high: term.ratio?.high,
    level_patients: term.patients,
    patients,
    events,
  }))
}

function sensitivityRows(result: SensitivityResult): CsvRow[] {
  const analysis = result.name
  if ('refusal' in result) return [{ analysis, refusal: result.refusal.message }]
  const { kind, outcome } = result.fit
  return termRows(result.fit).map((row) => ({ analysis, kind, outcome, ...row }))
}

function patientRows(study: Study, { name, fit }: NamedFit): CsvRow[] {
  const { table, patients, events } = fit
  if (table === undefined) return []
  const numberRow = ({ column, mean, standardDeviation, roundedTo }: NumberSummary): CsvRow => ({
    column,
    unit: unitOf(study, column),
    mean,
    standard_deviation: standardDeviation,
    rounded_to: roundedTo,
  })
  const rows = table.columns.flatMap((summary): CsvRow[] => {
    if ('mean' in summary) return [numberRow(summary)]
    const { column, levels } = summary
    return levels.map((each) => ({ column, level: each.level, level_patients: each.patients }))
  })
  const { followUp } = table
  if (followUp) rows.push({ ...numberRow(followUp), person_days: followUp.personDays })
  return rows.map((row) => ({ analysis: name, ...row, patients, events }))
}

/** Gives both ends of each range, so that no program takes a rounded count for an exact one. */
function flowRows({ name: analysis, fit: { flow, patients } }: NamedFit): CsvRow[] {
  if (flow === undefined) return []
  const { outsideSubgroup, roundedTo } = flow
  const range = (step: string, count: number, column?: string): CsvRow => ({
    analysis,
    step,
    column,
    at_least: count,
    at_most: count + roundedTo - 1,
  })
  return [
    range('consenting', flow.consenting),
    range('cohort', flow.cohort),
    ...(outsideSubgroup === undefined ? [] : [range('outside_subgroup', outsideSubgroup)]),
    range('incomplete', flow.incomplete),
    ...flow.missing.map((each) => range('missing', each.patients, each.column)),
    range('withheld', flow.withheld),
    { analysis, step: 'analysed', at_least: patients, at_most: patients },
  ]
}
