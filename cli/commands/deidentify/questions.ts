/** Asks the steward at the terminal, column by column, what a proposed mapping may release. */
import { createInterface } from 'node:readline'
import type { Answer, ColumnQuestion } from '../../../interop/deidentify/answers.ts'
import { quote } from '../../../interop/deidentify/proposed-mapping.ts'
import { plain } from '../../support/output.ts'
import { describeDeclaration } from './review.ts'

export interface Terminal {
  readonly input: NodeJS.ReadableStream
  readonly output: NodeJS.WritableStream
}

interface Choice {
  readonly word: string
  readonly meaning: string
  /** Undefined leaves the column unconfirmed. */
  readonly answer: Answer | undefined
}

const INTRODUCTION = `Safe Harbor needs your answer for each column below. Leave a column out if it holds names, employers,
places smaller than a state, coordinates, dates or parts of them other than the year, or any number of a person.`

const KEEP: Choice = { word: 'keep', meaning: 'it holds no identifier', answer: 'keep' }
const CONVERSIONS: readonly Choice[] = [
  { word: 'age', meaning: 'these are ages; write 90+ for the oldest', answer: 'age' },
  { word: 'year', meaning: 'these are years; pool those that show an age over 89', answer: 'year' },
]
const DROP: Choice = { word: 'drop', meaning: 'leave the column out', answer: 'leave-out' }
const LATER: Choice = { word: 'later', meaning: 'decide in the mapping file', answer: undefined }

/** Returns the answers by column. No answer is the default, and Ctrl-C or Ctrl-D ends the questions. */
export async function askColumns(
  questions: readonly ColumnQuestion[],
  { input, output }: Terminal,
): Promise<Map<string, Answer>> {
  const answers = new Map<string, Answer>()
  const terminal = createInterface({ input, output })
  // The iterator keeps the lines that are typed ahead.
  const lines = terminal[Symbol.asyncIterator]()
  let isOpen = true
  terminal.once('close', () => (isOpen = false))
  const choose = async (choices: readonly Choice[]): Promise<Choice | undefined> => {
    const prompt = `Type ${choices.map(({ word }) => word).join(', ')}, or its first letter: `
    for (;;) {
      terminal.setPrompt(prompt)
      if (isOpen) terminal.prompt()
      const { done, value } = await lines.next()
      if (done === true) return undefined
      const typed = value.trim().toLowerCase()
      const choice = choices.find(({ word }) => typed === word || typed === word[0])
      if (choice !== undefined) return choice
    }
  }
  try {
    output.write(`${INTRODUCTION}\n`)
    for (const [at, question] of questions.entries()) {
      const choices = [KEEP, ...(question.isNumeric ? CONVERSIONS : []), DROP, LATER]
      output.write(formatQuestion(question, `${at + 1} of ${questions.length}`, choices))
      const choice = await choose(choices)
      if (choice === undefined) break
      if (choice.answer !== undefined) answers.set(question.name, choice.answer)
    }
    output.write('\n')
    return answers
  } finally {
    terminal.close()
  }
}

function formatQuestion(
  question: ColumnQuestion,
  place: string,
  choices: readonly Choice[],
): string {
  const { name, heading, examples, declaration, concern } = question
  const details = [
    ...(examples.length > 0 ? [`examples: ${examples.map(quote).join(', ')}`] : []),
    ...describeDeclaration(declaration, Infinity).map((line) => `allows: ${line}`),
    ...(concern === undefined ? [] : [`take care: ${concern.reason}`]),
    ...choices.map(({ word, meaning }) => `  ${word.padEnd(5)}  ${meaning}`),
  ]
  const source = heading === name || heading === '' ? '' : `, from ${quote(heading)}`
  return `\nColumn ${place}: ${plain(name)}${source}\n${details.map((line) => `  ${line}\n`).join('')}`
}
