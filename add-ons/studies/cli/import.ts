/** `stele study import`: writes a study file for an ATLAS cohort definition, or adds a column to one. */
import { chmodSync, realpathSync, statSync } from 'node:fs'
import { basename, dirname, parse } from 'node:path'
import { importDefinition } from '../datasets/atlas/import.ts'
import { importColumn, type WantedColumn } from '../datasets/atlas/import-column.ts'
import type { Expand } from '../datasets/atlas/translate.ts'
import { studyError } from '../datasets/errors.ts'
import { expandConceptSets } from '../datasets/vocabulary/expand.ts'
import { columnText } from '../datasets/words.ts'
import { replaceFile } from '../../../host/durable-file.ts'
import { readTextFile } from '../../../host/text.ts'
import { readText } from '../../../host/yaml.ts'
import { utf8Bytes } from '../../../primitives/bytes.ts'
import { SteleError } from '../../../primitives/error.ts'
import { print, printJson, say } from '../../../cli/support/output.ts'
import { codeSetLoader, conceptItemsOf, vocabularyFor } from './code-set-files.ts'
import { writeFiles } from './write-files.ts'

const DEFINITION_BYTES_MAX = 64 * 1024 * 1024
const COLUMN_OPTIONS = ['into', 'outcome', 'covariate', 'kind', 'from', 'to', 'step'] as const

interface ImportOptions extends Omit<WantedColumn, 'name' | 'role'> {
  readonly into?: string
  readonly outcome?: string
  readonly covariate?: string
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

const expander =
  ({ vocabulary: folder }: ImportOptions): Expand =>
  (sets) =>
    expandConceptSets(sets, { folder, onProgress: say })

export async function importStudy(path: string, options: ImportOptions): Promise<void> {
  if (statSync(path).size > DEFINITION_BYTES_MAX)
    throw studyError('STUDY_INVALID', 'the definition is above 64 MiB')
  const isColumn = COLUMN_OPTIONS.some((key) => options[key] !== undefined)
  try {
    await (isColumn ? addColumn(path, options) : writeStudy(path, options))
  } catch (error) {
    // The message lists the refusals, and a terminal would show them again as details.
    const isRepeated = error instanceof SteleError && 'refusals' in error.details && !options.json
    throw isRepeated ? studyError('STUDY_INVALID', error.message) : error
  }
}

async function addColumn(path: string, options: ImportOptions): Promise<void> {
  const { into, outcome, covariate, kind, from, to, step } = options
  const name = outcome ?? covariate
  if (into === undefined || name === undefined)
    throw studyError('STUDY_INVALID', 'a column needs --into, and either --outcome or --covariate')
  const vocabulary =
    conceptItemsOf(into).length > 0 ? await vocabularyFor(into, options) : undefined
  const { study, text, notes } = await importColumn(readTextFile(path), {
    into: readText(into),
    column: { name, role: outcome === undefined ? 'covariate' : 'outcome', kind, from, to, step },
    expand: expander(options),
    load: codeSetLoader(into, vocabulary),
  })
  const target = realpathSync(into)
  const { mode } = statSync(target)
  await replaceFile(target, `${target}.new-${process.pid}`, utf8Bytes(text))
  chmodSync(target, mode)
  for (const note of notes) say(`note: ${note}`)
  say("note: Patients read the study's description. Check that it covers the new column.")
  if (options.json) printJson({ files: [into] })
  else print(`column ${name}: ${columnText(study.columns.at(-1)!, study)}`)
}

async function writeStudy(path: string, options: ImportOptions): Promise<void> {
  const { sites = [1], out, json = false } = options
  const { study, yaml, notes } = await importDefinition(readTextFile(path), {
    name: studyName(out ?? path),
    sites,
    expand: expander(options),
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
