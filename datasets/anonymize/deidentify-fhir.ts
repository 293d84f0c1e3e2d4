/** Feeds FHIR files to a de-identifier one patient at a time, whichever file holds each resource. */
import { listInputFiles } from '../../host/input-files.ts'
import { ScratchStore } from '../../host/scratch-store.ts'
import { chartsOf, deletionsOf } from '../../interop/deidentify/charts.ts'
import type { Deidentifier } from '../../interop/deidentify/deidentifier.ts'
import { planImport } from '../../interop/fhir/import/plan.ts'
import { warningText, type ImportWarning } from '../../interop/fhir/import/warnings.ts'
import type { Labeller } from '../../interop/labels/labeller.ts'
import { SteleError } from '../../primitives/error.ts'

export interface FhirSources {
  readonly sources: readonly string[]
  readonly labeller: Labeller
  readonly onProgress?:
    | ((phase: string, done: number, total: number | undefined) => void)
    | undefined
  /** Warnings name files and resource ids, so they are not part of the report. */
  readonly onWarning?: ((text: string) => void) | undefined
}

/** The report counts these, or they concern only an import into charts. */
const UNSAID: ReadonlySet<ImportWarning['kind']> = new Set([
  'deleted',
  'duplicate',
  'left-out',
  'replaced',
])

/** Writes each patient's rows, and returns the number of FHIR files. Throws `FHIR_*`, `DEIDENTIFY_*` and `TABLE_UNREADABLE`. */
export async function deidentifyFhir(
  { sources, labeller, onProgress, onWarning }: FhirSources,
  deidentifier: Deidentifier,
  write: (rows: readonly string[][]) => Promise<void>,
): Promise<number> {
  const spool = new ScratchStore()
  try {
    const files = await listInputFiles(sources)
    const numbers = new Map(files.map(({ name }, at) => [name, at + 1]))
    const deleted: ImportWarning[] = []
    let skipped = 0
    const plan = await planImport(files, {
      labeller,
      spool,
      isCohort: true,
      onProgress: (count) => onProgress?.('reading resources', count, undefined),
      onWarning: (warning) => {
        if (warning.kind === 'deleted') deleted.push(warning)
        if (warning.kind === 'skipped-file') skipped++
      },
    })
    for (const warning of plan.warnings)
      if (!UNSAID.has(warning.kind)) onWarning?.(warningText(warning))
    let done = 0
    for (const chart of chartsOf(plan, deletionsOf(deleted))) {
      onProgress?.('writing patients', done++, plan.patients.length)
      await write(deidentifier.addResources(chart, ({ file = '' }) => numbers.get(file)!))
    }
    return files.length - skipped
  } catch (cause) {
    if (!(cause instanceof SteleError) || cause.code !== 'INPUT_UNREADABLE') throw cause
    const { path: file, reason } = cause.details
    throw new SteleError({
      code: 'TABLE_UNREADABLE',
      message: cause.message,
      details: { file, reason },
      cause,
    })
  } finally {
    spool.close()
  }
}
