/** Checks a written release against its original table, whichever version of Stele made it. */
import type { TableReading } from '../../interop/table/options.ts'
import { SteleError } from '../../primitives/error.ts'
import { checkFile } from './check-file.ts'
import type { FileCheck } from './check-file.ts'
import { prepareLiterally } from './literal-table.ts'
import { prepareRelease } from './make-release.ts'
import type { ReleaseSource } from './make-release.ts'
import type { FoundPeople } from './people/person-finder.ts'
import type { Plan } from './plan.ts'
import { applyProtections } from './protections.ts'
import { bytesOfPipe, namingFile } from './table-file.ts'

export interface OriginalCheck {
  readonly found: FileCheck
  readonly plan: Plan
  readonly people: FoundPeople
  /** Undefined if the release fits only the cells as written, which is how version 0.1.0 read them. */
  readonly reading: TableReading | undefined
}

/** If no way of reading the original fits the release, gives today's findings or error. */
export async function checkAgainstOriginal(
  path: string,
  manifest: string,
  given: ReleaseSource,
): Promise<OriginalCheck> {
  const bytes = await namingFile(given.input, () => bytesOfPipe(given.input))
  const source = { ...given, ...(bytes && { bytes }) }
  const check = (labelGaps: boolean): Promise<OriginalCheck | SteleError> =>
    orRefusal(async () => {
      const { loaded, plan } = await prepareRelease({ ...source, labelGaps })
      const found = await checkFile(path, manifest, plan, loaded.table)
      return { found, plan, people: loaded.people, reading: loaded.reading }
    })
  const current = await check(false)
  if (!(current instanceof SteleError) && current.found.ok) return current
  if (
    current instanceof SteleError ||
    current.plan.definition.attributes.some(({ gaps }) => gaps)
  ) {
    const labelled = await check(true)
    if (!(labelled instanceof SteleError) && labelled.found.ok) return labelled
  }
  const literal = await orRefusal(async () => {
    const read = await prepareLiterally(source)
    const { plan } = applyProtections(read.table, read.plan)
    const found = await checkFile(path, manifest, plan, read.table)
    return { found, plan, people: read.people, reading: undefined }
  })
  if (!(literal instanceof SteleError) && literal.found.ok) return literal
  if (current instanceof SteleError) throw current
  return current
}

async function orRefusal(run: () => Promise<OriginalCheck>): Promise<OriginalCheck | SteleError> {
  try {
    return await run()
  } catch (error) {
    if (error instanceof SteleError) return error
    throw error
  }
}
