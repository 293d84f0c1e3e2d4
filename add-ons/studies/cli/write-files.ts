/** Writes downloaded files into a folder. */
import { existsSync, mkdirSync, readFileSync } from 'node:fs'
import { basename, join } from 'node:path'
import type { StudyFile } from '../client/study-types.ts'
import { refuseTaken } from '../../../datasets/anonymize/new-file.ts'
import { writeBytes } from '../../../datasets/federated/files.ts'
import { print, printJson } from '../../../cli/support/output.ts'

/** A file that is there with the same content stays. One with other content is refused. */
export async function writeFiles(
  files: readonly StudyFile[],
  { out, json }: { readonly out: string; readonly json?: boolean },
): Promise<void> {
  mkdirSync(out, { recursive: true })
  const placed = files.map(({ name, bytes }) => ({ path: join(out, basename(name)), bytes }))
  const missing = placed.filter(
    ({ path, bytes }) => !existsSync(path) || !readFileSync(path).equals(bytes),
  )
  await refuseTaken(...missing.map(({ path }) => path))
  for (const { path, bytes } of missing) await writeBytes(path, bytes)
  const paths = placed.map(({ path }) => path)
  if (json === true) printJson({ files: paths })
  else print(paths.join('\n') || 'there are no files')
}
