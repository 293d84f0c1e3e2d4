/** Formats a mapping with the proposed declarations as YAML, for a steward to read and run. */
import type { JsonObject } from '../fhir/json.ts'
import type { Answer, ColumnQuestion } from './answers.ts'
import type { ColumnReview } from './column-filter.ts'
import { DECLARATION_KEYS, type Declaration } from './declaration.ts'
import type { Mapping } from './mapping.ts'
import type { Concern } from './proposal-concerns.ts'

const INTRODUCTION = `# Proposed by stele deidentify. It earns Safe Harbor only when no column is left unconfirmed.
# Look at each such column in the table. Delete it here if it holds identifiers. Otherwise set
# "confirmed" to true: you then declare that it holds no name, employer, place smaller than a state,
# date, age over 89 or number of a person. In a terminal, the command asks you instead.
# No rule finds all of these, so look for them under REVIEW too: names of places, coordinates,
# numbers of a relative, a contact, a household or a site, and dates or ages written as plain numbers.
# To remove a single value, move it from "values" to a list "omit".`

const ADVICE: Readonly<Record<Concern['action'], string>> = {
  'leave-out': 'The mapping leaves it out. To keep it, declare its values, or its unit and range.',
  'leave-undeclared': 'Delete the column, or declare its values, system, or unit and range.',
  'take-age': 'The mapping takes it as an age.',
  'take-year': 'The mapping takes it as a year.',
  check: 'The mapping takes them as measurements.',
}

export const describeConcern = ({ reason, action }: Concern): string =>
  `${reason}. ${ADVICE[action]}`

/** Writes a value as JSON, which YAML reads back unchanged, and on which no terminal acts. */
export function quote(value: unknown): string {
  const escape = (unit: string): string => `\\u${unit.charCodeAt(0).toString(16).padStart(4, '0')}`
  return JSON.stringify(value).replaceAll(/[\p{C}\p{Zl}\p{Zp}]/gu, (character) =>
    character.split('').map(escape).join(''),
  )
}

/** A question about a column, and how the steward answered it. */
export interface AnsweredQuestion extends ColumnQuestion {
  readonly answer: Answer
}

/** Formats the mapping with the steward's answers. Every other reviewed column is unconfirmed. */
export function formatProposedMapping(
  { source }: Mapping,
  reviews: readonly ColumnReview[],
  answers: readonly AnsweredQuestion[] = [],
): string {
  const { columns, ...settings } = source
  const columnLines = (columns as JsonObject[]).flatMap((column) => {
    const answered = answers.find(({ name }) => name === column['name'])
    if (answered !== undefined) return formatAnswered(column, answered)
    const review = reviews.find(({ name }) => name === column['name'])
    return review === undefined ? formatListItem(column) : formatReviewed(column, review)
  })
  return [INTRODUCTION, ...formatKeys(settings), 'columns:', ...columnLines.map(indent), ''].join(
    '\n',
  )
}

function formatAnswered(column: JsonObject, { answer, declaration }: AnsweredQuestion): string[] {
  if (answer === 'leave-out') return [`# Left out: ${quote(column['name'])}`]
  const kept =
    answer === 'keep' ? withDeclaration(column, declaration) : withConversion(column, answer)
  return formatListItem({ ...kept, confirmed: true })
}

/** Formats a column under its REVIEW or DECIDE mark. One that is left out becomes a comment. */
function formatReviewed(column: JsonObject, review: ColumnReview): string[] {
  const { concern } = review
  const mark = concern === undefined ? '# REVIEW' : `# DECIDE: ${describeConcern(concern)}`
  const lines = formatListItem({ ...applyReview(column, review), confirmed: false })
  if (concern?.action === 'leave-out') return [mark, ...lines.map((line) => `# ${line}`)]
  return [mark, ...lines]
}

/** Returns the column with the conversion that its concern asks for, or else with the proposal. */
function applyReview(column: JsonObject, { proposed, concern }: ColumnReview): JsonObject {
  if (concern?.action === 'take-age') return withConversion(column, 'age')
  if (concern?.action === 'take-year') return withConversion(column, 'year')
  const declaredValues = (column['values'] ?? []) as string[]
  const values = [...declaredValues, ...(proposed.values ?? [])]
  return withDeclaration(column, { ...proposed, values })
}

function withDeclaration(
  column: JsonObject,
  { values = [], range, ...others }: Declaration,
): JsonObject {
  return {
    ...column,
    ...others,
    ...(range !== undefined && { range: [range.min, range.max] }),
    ...(values.length > 0 && { values: [...values] }),
  }
}

/** Makes a column one of ages or years, and drops its declaration, which those cannot have. */
function withConversion(column: JsonObject, take: 'age' | 'year'): JsonObject {
  const isDeclaration = (key: string): boolean => DECLARATION_KEYS.some((each) => each === key)
  const others = Object.entries(column).filter(([key]) => !isDeclaration(key))
  return { ...Object.fromEntries(others), take }
}

const indent = (line: string): string => `  ${line}`

const formatListItem = (object: JsonObject): string[] =>
  formatKeys(object).map((line, at) => (at === 0 ? `- ${line}` : indent(line)))

function formatKeys(object: JsonObject): string[] {
  return Object.entries(object).flatMap(([key, value]) => {
    if (key === 'values' && Array.isArray(value) && value.length > 0)
      return ['values:', ...value.map((item) => `  - ${quote(item)}`)]
    return `${key}: ${quote(value)}`
  })
}
