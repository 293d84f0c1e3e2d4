/** Reads the table that says which patient each sample is from, and with which use limits. */
import { SteleError } from '../../../primitives/error.ts'
import { scanRows } from '../../../interop/table/reader.ts'
import { parseLimits } from '../../../interop/genomes/data-use.ts'
import { genomicsError, quote } from '../../../interop/genomes/errors.ts'
import { VCF_LIMITS, type Chunks } from '../../../interop/genomes/lines.ts'

export interface SampleRow {
  /** An identifier, `system|identifier` or an account id. Empty: leave the sample out. */
  readonly patient: string
  /** Undefined if the row gives none. */
  readonly limits: readonly string[] | undefined
}

const ROWS_MAX = 10 * VCF_LIMITS.samplesMax
const COLUMNS = ['sample', 'patient', 'limits']

/** Throws `GENOME_SAMPLES_INVALID`, `GENOME_LIMITS_INVALID`, `CSV_*` and `TABLE_*`. */
export async function readSampleSheet(chunks: Chunks): Promise<Map<string, SampleRow>> {
  const rows = new Map<string, SampleRow>()
  const invalid = (message: string): Error => genomicsError('GENOME_SAMPLES_INVALID', message)
  let positions: number[] = []
  const onHeader = (header: readonly string[]): void => {
    const names = header.map((name) => name.trim().toLowerCase())
    positions = COLUMNS.map((name) => names.indexOf(name))
    // A misspelt column of limits must not pass for an absent one.
    const isKnown = names.every((name, at) => name === '' || positions.includes(at))
    if (!isKnown || positions[0]! < 0 || positions[1]! < 0)
      throw invalid('the sample sheet must have the columns sample, patient and perhaps limits')
  }
  const onRow = (cells: readonly string[], line: number): void => {
    const [sample = '', patient = '', limits = ''] = positions.map((at) => cells[at]?.trim())
    const place = `line ${line} of the sample sheet`
    if (rows.has(sample)) throw invalid(`${place} lists ${quote(sample)} again`)
    if (rows.size === ROWS_MAX) throw invalid(`a sample sheet may have at most ${ROWS_MAX} rows`)
    try {
      rows.set(sample, { patient, limits: limits === '' ? undefined : parseLimits(limits) })
    } catch (error) {
      if (!(error instanceof SteleError)) throw error
      throw genomicsError('GENOME_LIMITS_INVALID', `${place}: ${error.message}`, { line })
    }
  }
  await scanRows(chunks, { columns: [], required: COLUMNS.slice(0, 2) }, {}, { onHeader, onRow })
  return rows
}
