/** Reads the code set files that a study file names, and expands the concept sets among them. */
import { statSync } from 'node:fs'
import { dirname, resolve } from 'node:path'
import { readCodeSetFile, type CodeSetFile } from '../client/code-set.ts'
import { refuse, type ConceptItem } from '../client/concept-set.ts'
import { mapCodeSetFiles, type LoadCodeSet } from '../datasets/study-file.ts'
import { readVocabulary, type Vocabulary } from '../datasets/vocabulary/athena.ts'
import { expandConceptSet } from '../datasets/vocabulary/expand.ts'
import { readText } from '../../../host/yaml.ts'
import { say } from '../../../cli/support/output.ts'

/** An expansion with displays and designations is far larger than its codes. */
const CODE_SET_BYTES_MAX = 64 * 1024 * 1024

export interface VocabularyOption {
  /** The folder of Athena's files. */
  readonly vocabulary?: string
}

function readBeside(studyPath: string, file: string, system: string | undefined): CodeSetFile {
  const path = resolve(dirname(studyPath), file)
  const stat = statSync(path, { throwIfNoEntry: false })
  if (!stat?.isFile()) refuse(`there is no file ${path}`)
  if (stat.size > CODE_SET_BYTES_MAX) refuse('the file is above 64 MiB')
  return readCodeSetFile(readText(path), system)
}

export const conceptItemsOf = (studyPath: string): ConceptItem[] =>
  mapCodeSetFiles(readText(studyPath), (file, system) =>
    readBeside(studyPath, file, system),
  ).flatMap((set) => (set.isExpression ? set.items : []))

/** Reads Athena's files for all concept sets of the study together. */
export async function vocabularyFor(
  studyPath: string,
  { vocabulary }: VocabularyOption,
): Promise<Vocabulary | undefined> {
  if (vocabulary === undefined) return undefined
  const items = conceptItemsOf(studyPath)
  if (items.length > 0) return readVocabulary(vocabulary, items, say)
  say('warning: the vocabulary is not used, because no file of the study is a concept set')
  return undefined
}

export function codeSetLoader(studyPath: string, vocabulary: Vocabulary | undefined): LoadCodeSet {
  return (file, system) => {
    const set = readBeside(studyPath, file, system)
    const isExpanded = set.listed === undefined || (set.isExpression && vocabulary !== undefined)
    const { warnings, lacking, ...members } = isExpanded
      ? expandConceptSet(set, vocabulary)
      : { ...set.listed, lacking: undefined }
    if (lacking !== undefined) refuse(lacking)
    for (const warning of warnings) say(`warning: ${file}: ${warning}`)
    if (members.codes.length === 0) refuse('the file lists no code')
    return members
  }
}
