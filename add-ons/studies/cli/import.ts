/** `stele study import`: writes a study file for an ATLAS cohort definition. */
import { statSync } from 'node:fs'
import { basename, dirname, parse } from 'node:path'
import { importDefinition } from '../datasets/atlas/import.ts'
import { studyError } from '../datasets/errors.ts'
import { expandConceptSets } from '../datasets/vocabulary/expand.ts'
import { readTextFile } from '../../../host/text.ts'
import { utf8Bytes } from '../../../primitives/bytes.ts'
import { SteleError } from '../../../primitives/error.ts'
import { print, say } from '../../../cli/support/output.ts'
import { writeFiles } from './write-files.ts'

const DEFINITION_BYTES_MAX = 64 * 1024 * 1024

interface ImportOptions {
  readonly vocabulary?: string
  readonly sites?: number[]
  readonly out?: string
  readonly json?: boolean
}

/** OHDSI's library numbers its files, but a study's name begins with a letter. */
function studyName(path: string): string {
  const words =
    parse(path)
      .name.toLowerCase()
      .match(/[a-z\d]+/g) ?? []
  return (/^[a-z]/.test(words[0] ?? '') ? words : ['cohort', ...words]).join('-').slice(0, 48)
}

export async function importStudy(path: string, options: ImportOptions): Promise<void> {
  const { vocabulary: folder, sites = [1], out, json = false } = options
  if (statSync(path).size > DEFINITION_BYTES_MAX)
    throw studyError('STUDY_INVALID', 'the definition is above 64 MiB')
  const { study, yaml, notes } = await importDefinition(readTextFile(path), {
    name: studyName(out ?? path),
    sites,
    expand: (sets) => expandConceptSets(sets, { folder, onProgress: say }),
  }).catch((error: unknown) => {
    // The message lists the refusals, and a terminal would show them again as details.
    const isRepeated = error instanceof SteleError && 'refusals' in error.details && !json
    throw isRepeated ? studyError('STUDY_INVALID', error.message) : error
  })
  for (const note of notes) say(`note: ${note}`)
  if (options.sites === undefined)
    say('note: The study asks only site 1. Name others with --sites.')

  const isJson = out === undefined ? json : /\.json$/i.test(out)
  const text = isJson ? `${JSON.stringify(study, undefined, 1)}\n` : yaml
  if (out === undefined) print(text.trimEnd())
  else
    await writeFiles([{ name: basename(out), bytes: utf8Bytes(text) }], { out: dirname(out), json })
}
