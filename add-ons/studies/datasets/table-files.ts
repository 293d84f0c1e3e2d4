/** Writes a study's table with its report and manifest. */
import type { SiteNames, Study, StudyFile, StudyTable } from '../client/study-types.ts'
import {
  releaseHash,
  releaseHeader,
  releaseRows,
} from '../../../contracts/anonymization/kernel/index.ts'
import type { Release } from '../../../contracts/anonymization/kernel/index.ts'
import { headSchema } from '../../../contracts/anonymization/release-format.ts'
import { releaseHead } from '../../../contracts/anonymization/release-forms.ts'
import { utf8Bytes } from '../../../primitives/bytes.ts'
import { toJson } from '../../../primitives/codec.ts'
import { formatCsvRecord } from '../../../primitives/csv-writer.ts'
import { sha256Hex } from '../../../primitives/hash.ts'
import { writeParquet } from '../../../datasets/anonymize/parquet.ts'
import { releaseReport } from '../../../datasets/anonymize/report/release-report.ts'
import { definitionOf } from './definition.ts'
import type { Findings } from './findings.ts'
import { numericColumns, type NumericColumn } from './numeric-columns.ts'
import { severalHospitalsTexts, studySections } from './report.ts'

export type TableFormat = 'csv' | 'parquet'

/** Where a table comes from. Ids are in hex. */
export interface Provenance {
  readonly study: Study
  readonly siteNames?: SiteNames | undefined
  readonly table: StudyTable
  readonly findings?: Findings | undefined
  readonly chain: string
  readonly dataset: string
  readonly request: string
  readonly sites: readonly { readonly member: number; readonly patients: number }[]
}

/** The released columns come first and unchanged, so that a program that reads them keeps working. */
function tableBytes(
  format: TableFormat,
  release: Release,
  { columns }: Study,
): { readonly bytes: Uint8Array; readonly derived: readonly NumericColumn[] } {
  const header = releaseHeader(release)
  const rows = [...releaseRows(release)]
  const derived = numericColumns(columns, header, rows)
  if (format === 'parquet') {
    const measurements = columns.filter(({ kind }) => kind === 'measurement')
    const types = new Map(measurements.map(({ name }) => [name, 'decimal' as const]))
    const integers = new Map(derived.map(({ name, cells }) => [name, cells]))
    return { bytes: writeParquet(release, types, integers), derived }
  }
  const records = [
    [...header, ...derived.map(({ name }) => name)],
    ...rows.map((row, at) => [...row, ...derived.map(({ cells }) => cells[at]!)]),
  ]
  return { bytes: utf8Bytes(records.map(formatCsvRecord).join('')), derived }
}

export function tableFiles(
  format: TableFormat,
  release: Release,
  provenance: Provenance,
): StudyFile[] {
  const { study, siteNames, table, sites, findings, ...ids } = provenance
  const base = `${study.name}-${table.number}`
  const name = `${base}.${format}`
  const { bytes, derived } = tableBytes(format, release, study)
  const file = { name, sha256: sha256Hex(bytes) }
  const at = new Date(table.timeMs).toISOString()
  const manifest = {
    file,
    derived: derived.map(({ cells: _cells, ...column }) => column),
    ledger: { ...ids, release: table.release, releaseHash: releaseHash(release), time: at },
    sites,
    siteNames,
    study,
    findings,
    notes: severalHospitalsTexts(study),
    claims: toJson(headSchema, releaseHead(release)),
  }
  const title = `${study.title}, table ${table.number}`
  const { html } = releaseReport(release, definitionOf(study), {
    title,
    at: at.slice(0, 10),
    preface: studySections(study, findings, siteNames),
  })
  return [
    { name, bytes },
    { name: `${base}.report.html`, bytes: utf8Bytes(html) },
    { name: `${name}.manifest.json`, bytes: utf8Bytes(`${JSON.stringify(manifest, null, 1)}\n`) },
  ]
}
