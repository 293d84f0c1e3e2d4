/** Reads a study file with the code sets that it names, and `stele study check`. */
import { statSync } from 'node:fs'
import { STUDY_FILE_CHARACTERS_MAX } from '../client/studies.ts'
import type { Study } from '../client/study-types.ts'
import { ageWarnings } from '../datasets/age-warning.ts'
import { codeWarnings } from '../datasets/code-checks.ts'
import { leavesOf } from '../datasets/criteria.ts'
import { studyError } from '../datasets/errors.ts'
import { parseStudy } from '../datasets/study-file.ts'
import { unreadWarnings } from '../datasets/unread.ts'
import type { Vocabulary } from '../datasets/vocabulary/athena.ts'
import { readText } from '../../../host/yaml.ts'
import { print, printJson, say } from '../../../cli/support/output.ts'
import { codeSetLoader, vocabularyFor, type VocabularyOption } from './code-set-files.ts'
import { studyText } from './text.ts'

export function readStudy(path: string, vocabulary?: Vocabulary): Study {
  const size = statSync(path, { throwIfNoEntry: false })?.size ?? 0
  if (size > 4 * STUDY_FILE_CHARACTERS_MAX) {
    const message = `the file may have at most ${STUDY_FILE_CHARACTERS_MAX} characters`
    throw studyError('STUDY_INVALID', message)
  }
  return parseStudy(readText(path), codeSetLoader(path, vocabulary))
}

/** Throws if a criterion has only codes above the study's level. */
export async function warnOfCodes(study: Study): Promise<void> {
  const { demandLevelFits } = await import('../datasets/level.ts')
  const { createLabeller } = await import('../../../interop/labels/labeller.ts')
  const unread = unreadWarnings(study, demandLevelFits(study, createLabeller()))
  const ages = ageWarnings(study, new Date().toISOString().slice(0, 10))
  for (const warning of [...unread, ...codeWarnings(study), ...ages]) say(`warning: ${warning}`)
}

export async function check(
  path: string,
  { json, ...options }: VocabularyOption & { readonly json?: boolean },
): Promise<void> {
  const study = readStudy(path, await vocabularyFor(path, options))
  await warnOfCodes(study)
  if (json === true) printJson(study)
  else print(studyText(study))
  const loose = leavesOf(study)
    .filter(({ criterion, role }) => criterion.event === undefined && role !== 'measurement')
    .map(({ path: place }) => place)
  if (loose.length > 0)
    say(`note: without \`event\`, any kind of record with the code counts: ${loose.join(', ')}`)
}
