/** Writes a fitted model as a table of numbers, with a manifest. */
import type { FittedModel } from '../../client/model-types.ts'
import type { StudyFile, StudyStatus } from '../../client/study-types.ts'
import { utf8Bytes } from '../../../../primitives/bytes.ts'
import { formatCsvRecord } from '../../../../primitives/csv-writer.ts'
import { sha256Hex } from '../../../../primitives/hash.ts'
import { studyError } from '../errors.ts'

const HEADER = [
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

function modelCsv({ terms, patients, events }: FittedModel): string {
  const rows = terms.map(({ ratio, ...term }) => {
    const reference = term.reference && `${term.column}=${term.reference}`
    const coefficient = [term.estimate, term.standardError, term.low, term.high]
    const ratios = [ratio?.estimate, ratio?.low, ratio?.high]
    const cells = [term.name, reference, ...coefficient, ...ratios, term.patients, patients, events]
    return cells.map((cell) => String(cell ?? ''))
  })
  return [HEADER, ...rows].map((row) => formatCsvRecord(row)).join('')
}

/** Throws `STUDY_NO_RESULT`. Without a number, it takes the newest fit. */
export function modelFiles(
  { id, study, models = [], message }: StudyStatus,
  format: string,
  number: number = models.length,
): StudyFile[] {
  if (format !== 'csv') throw studyError('STUDY_NO_RESULT', 'a model comes as CSV only')
  const model = models[number - 1]
  if (model === undefined) {
    const reason = models.length > 0 ? `The newest model is ${models.length}.` : message
    throw studyError('STUDY_NO_RESULT', `there is no such result yet. ${reason}`)
  }
  const name = `${study.name}-${number}.csv`
  const bytes = utf8Bytes(modelCsv(model))
  const manifest = {
    file: { name, sha256: sha256Hex(bytes) },
    ledger: { dataset: id },
    study,
    model,
  }
  return [
    { name, bytes },
    { name: `${name}.manifest.json`, bytes: utf8Bytes(`${JSON.stringify(manifest, null, 1)}\n`) },
  ]
}
