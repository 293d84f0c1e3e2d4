/** Reads a trial file: a ClinicalTrials.gov record, or Stele's own YAML. */
import { Compile } from 'typebox/compile'
import { readInput } from '../../../host/input-file.ts'
import { markedEncoding } from '../../../host/text.ts'
import { parseYaml } from '../../../host/yaml.ts'
import { draftOfFile, type TrialDraft } from '../interop/draft.ts'
import { invalidFile } from '../interop/errors.ts'
import { otherFormatOf } from '../interop/other-formats.ts'
import { chooseStudy, draftOfStudy, studiesIn } from '../interop/registry.ts'
import { trialFileSchema, type TrialFile } from '../interop/schema.ts'
import { SteleError } from '../../../primitives/error.ts'

export { protocolOf, reportedOf } from '../interop/draft.ts'

const FILE_BYTES_MAX = 32 * 1024 * 1024
const YAML_LENGTH_MAX = 1024 * 1024
const HEAD_BYTES = 4096
const compiled = Compile(trialFileSchema)

/** `study` chooses among several records, by NCT number. */
export async function readTrialFile(path: string, study?: string): Promise<TrialDraft> {
  const input = await readInput(path, FILE_BYTES_MAX)
  if ('bytes' in input) return parseTrialFile(input.bytes, study)
  const details = { file: path, rule: input.rule }
  throw new SteleError({ code: 'INPUT_UNREADABLE', message: 'the file cannot be used', details })
}

export function parseTrialFile(bytes: Uint8Array, study?: string): TrialDraft {
  const encoding = markedEncoding(bytes) ?? 'utf-8'
  const other = otherFormatOf(new TextDecoder(encoding).decode(bytes.subarray(0, HEAD_BYTES)))
  if (other !== undefined) throw invalidFile(other)
  const text = textOf(bytes, encoding)
  const studies = /^\s*[{[]/.test(text) ? studiesIn(jsonOf(text)) : undefined
  if (studies !== undefined) return draftOfStudy(chooseStudy(studies, study))
  if (text.length > YAML_LENGTH_MAX)
    throw invalidFile('the file is no ClinicalTrials.gov record, and is longer than 1 MiB')
  try {
    return draftOfFile(parseYaml<TrialFile>(trialFileSchema, compiled, text, ''))
  } catch (error) {
    if (!(error instanceof SteleError)) throw error
    const { path: _, ...details } = error.details
    throw invalidFile(error.message.replace('configuration file', 'file'), details)
  }
}

function textOf(bytes: Uint8Array, encoding: string): string {
  try {
    return new TextDecoder(encoding, { fatal: true }).decode(bytes)
  } catch {
    throw invalidFile('the file is not text in UTF-8; save it as UTF-8')
  }
}

function jsonOf(text: string): unknown {
  try {
    return JSON.parse(text)
  } catch (error) {
    const [, line] = /\(line (\d+)/.exec((error as Error).message) ?? []
    throw invalidFile('the file is not complete, well-formed JSON', { line })
  }
}
