import { createHash } from 'node:crypto'
import { createReadStream } from 'node:fs'
import { anonymize, releaseHeader, releaseRows } from '../../contracts/anonymization/kernel/index.ts'
import type { Release } from '../../contracts/anonymization/kernel/index.ts'
import { formatCsvRecord } from '../../primitives/csv-writer.ts'
import { SteleError } from '../../primitives/error.ts'
import type { NamedHierarchy } from './columns.ts'
import { findHierarchies, hierarchyPath, readHierarchyFile } from './hierarchy-files.ts'
import { loadTable } from './load-table.ts'
import type { LoadedTable, TableSource } from './load-table.ts'
import { openNewFile } from './new-file.ts'
import { planFromReading } from './plan-reading.ts'
import { needsHierarchy } from './plan.ts'
import type { Plan } from './plan.ts'
import { applyProtections } from './protections.ts'
import { writeParquet } from './parquet.ts'
import type { Warning } from './protections.ts'

export type OnProgress = (phase: string, done: number, total: number | undefined) => void

export interface ReleaseSource extends TableSource {
  readonly hierarchies?: string
  /** The definition file, beside which relative paths of hierarchies are looked up. */
  readonly base: string
  /** Numbers and dates with gaps get labels, not ranges: for data sets on the ledger, and to check a release that has such labels. */
  readonly labelGaps?: boolean
}

export interface Prepared { readonly loaded: LoadedTable; readonly plan: Plan; readonly warnings: readonly Warning[] }

/** Reads the table and completes the definition. Throws `CSV_*`, `TABLE_*`, `DEFINITION_INVALID`, `ANONYMIZATION_*`, naming row, column and rule. */
export async function prepareRelease(source: ReleaseSource): Promise<Prepared> {
  const { spec, hierarchies, base } = source
  const { files, unused } = await findHierarchies(hierarchies, spec.attributes.map(({ name }) => name))
  const own = new Map<string, NamedHierarchy>()
  const unmatched: Warning[] = []
  for (const attribute of spec.attributes.filter((each) => needsHierarchy(each, spec))) {
    const { name: column } = attribute
    const path = hierarchyPath(attribute, files, base)
    if (path !== undefined) own.set(column, { hierarchy: await readHierarchyFile(column, path, spec.reading?.encoding), origin: 'file' })
    else if (hierarchies !== undefined && attribute.hierarchy.kind === 'auto' && unused.length > 0) {
      unmatched.push({ code: 'hierarchy-not-found', column, message: `The folder of hierarchies has no ${column}.csv, so ${column} gets an automatic hierarchy. Files that were not used: ${unused.slice(0, 10).join(', ')}.` })
    }
  }
  const loaded = await loadTable(source, own)
  const { table, plan, warnings } = applyProtections(loaded.table, planFromReading(spec, loaded, own, source.labelGaps))
  return { loaded: { ...loaded, table }, plan, warnings: [...loaded.people.warnings, ...unmatched, ...warnings] }
}

/** Runs the kernel. Throws `ANONYMIZATION_*`. */
export function makeRelease({ loaded: { table, people }, plan: { definition } }: Prepared, onProgress: OnProgress, onPlaced?: (places: Int32Array) => void): Release {
  try {
    return anonymize(table, definition, { onPlaced, onProgress: ({ phase, done, total }) => onProgress(phase, done, total) })
  } catch (cause) {
    if (!(cause instanceof SteleError) || !people.repeats) throw cause
    throw new SteleError({ code: cause.code, message: cause.message, details: { ...cause.details, personColumn: people.summary.column }, cause })
  }
}

/** Rows that are joined before they are written. */
const BATCH_ROWS = 4_096

/** Writes the rows as CSV, or as Parquet when the name ends so. Returns the SHA-256 of the file, in hex. Throws `OUTPUT_EXISTS`, `TABLE_UNREADABLE`. */
export async function writeRelease(release: Release, path: string, onProgress: OnProgress, gapTypes?: Plan['gapTypes']): Promise<string> {
  const out = await openNewFile(path)
  const digest = createHash('sha256')
  const write = async (bytes: Uint8Array): Promise<void> => {
    digest.update(bytes)
    await out.write(bytes)
  }
  try {
    if (path.endsWith('.parquet')) await write(writeParquet(release, gapTypes))
    else {
      let [batch, rows] = [formatCsvRecord(releaseHeader(release)), 0]
      for (const row of releaseRows(release)) {
        batch += formatCsvRecord(row)
        if (++rows % BATCH_ROWS !== 0) continue
        await write(Buffer.from(batch))
        batch = ''
        onProgress('writing', rows, release.rowCount)
      }
      await write(Buffer.from(batch))
    }
    await out.finish()
    return digest.digest('hex')
  } finally {
    await out.discard()
  }
}

/** Makes sure that the original is the file that was read. Throws `TABLE_CHANGED`. */
export async function demandUnchanged(path: string, sha256: string): Promise<void> {
  if (path === '-') return
  const digest = createHash('sha256')
  for await (const chunk of createReadStream(path) as AsyncIterable<Buffer>) digest.update(chunk)
  const now = digest.digest('hex')
  if (now !== sha256) throw new SteleError({ code: 'TABLE_CHANGED', message: 'the original was changed while it was worked on; run it again', details: { file: path, before: sha256, after: now } })
}

