/** Plans the import of FHIR files from disk, in bounded memory. */
import { listInputFiles } from '../../host/input-files.ts'
import { ScratchStore } from '../../host/scratch-store.ts'
import { planImport, type ImportPlan, type PlanOptions } from '../../interop/fhir/import/plan.ts'

/**
 * Reads files, folders and standard input (`-`), and calls `use` with their plan. The plan can be
 * read until `use` has ended. Throws what `listInputFiles` and `planImport` throw.
 */
export async function withImportPlan<T>(
  paths: readonly string[],
  options: Omit<PlanOptions, 'spool'>,
  use: (plan: ImportPlan) => T | Promise<T>,
): Promise<T> {
  const files = await listInputFiles(paths)
  const spool = new ScratchStore()
  try {
    return await use(await planImport(files, { ...options, spool }))
  } finally {
    spool.close()
  }
}
