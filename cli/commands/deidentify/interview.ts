/** Gets the steward's answers at the terminal, and saves them as a mapping. */
import { stat } from 'node:fs/promises'
import { saveProposal } from '../../../datasets/anonymize/proposal-file.ts'
import type { ColumnQuestion } from '../../../interop/deidentify/answers.ts'
import type { ColumnReview } from '../../../interop/deidentify/column-filter.ts'
import type { Mapping } from '../../../interop/deidentify/mapping.ts'
import { formatProposedMapping } from '../../../interop/deidentify/proposed-mapping.ts'
import { SteleError } from '../../../primitives/error.ts'
import { hasTerminal } from '../../support/confirm.ts'
import { plain, say } from '../../support/output.ts'
import { askColumns } from './questions.ts'

/**
 * Whether a person is there to ask, and the table can be made again with her answers. A pipe can be
 * neither read twice nor taken back.
 */
export async function canAsk(
  sources: readonly string[],
  { out, json }: { readonly out: string; readonly json?: boolean },
): Promise<boolean> {
  if (!hasTerminal() || json === true || out === '-') return false
  // The run itself reports a source that cannot be read.
  const found = await Promise.all(sources.map((source) => stat(source).catch(() => undefined)))
  return found.every((each) => each !== undefined && (each.isFile() || each.isDirectory()))
}

interface Interview {
  readonly mapping: Mapping
  readonly reviews: readonly ColumnReview[]
  readonly questions: readonly ColumnQuestion[]
  readonly tablePath: string
}

/** Returns the path of the mapping with her answers, or undefined if she gave none. */
export async function interview({
  mapping,
  reviews,
  questions,
  tablePath,
}: Interview): Promise<string | undefined> {
  const answers = await askColumns(questions, { input: process.stdin, output: process.stderr })
  if (answers.size === 0) return undefined
  const answered = questions.flatMap((question) => {
    const answer = answers.get(question.name)
    return answer === undefined ? [] : [{ ...question, answer }]
  })
  if (mapping.columns.every(({ name }) => answers.get(name) === 'leave-out')) {
    const message = 'you left out every column, so there is no table to write'
    throw new SteleError({ code: 'DEIDENTIFY_MAPPING', message })
  }
  const yaml = formatProposedMapping(mapping, reviews, answered)
  const saved = await saveProposal(tablePath, yaml, 'answered')
  if (saved.kind === 'failed')
    throw new SteleError({ code: 'TABLE_UNREADABLE', message: saved.warning })
  say(`Your answers are saved. For the next export, pass --mapping ${plain(saved.path)}\n`)
  return saved.path
}
