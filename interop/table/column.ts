/**
 * Gives every distinct cell of a column its standard spelling, or stops at the first that has none.
 * "Listed" texts are those that a hierarchy or definition names. They stay as they are written.
 */
import { SteleError } from '../../primitives/error.ts'
import type { ParsedCells, Problem } from './cells.ts'
import { parseColumn } from './column-type.ts'
import type { ColumnSample, FileContext } from './column-type.ts'
import { isNumber } from './numbers.ts'
import type { ColumnReading, ColumnRequest } from './options.ts'
import { foldText, isMissingMarker, isMissingWord } from './text.ts'

/** A distinct cell of a column: its position among them, how often it occurs, and where first. */
export interface Occurrence {
  readonly code: number
  count: number
  readonly line: number
  readonly row: number
}

export interface ColumnValues {
  /** The value of each distinct cell, by `Occurrence.code`. A missing one is empty. */
  readonly values: readonly string[]
  readonly reading: ColumnReading
}

/** A column's distinct texts, sorted by how they are to be read. */
interface ColumnTexts {
  readonly request: ColumnRequest & { readonly isDeclared: boolean }
  readonly cells: ReadonlyMap<string, Occurrence>
  readonly listed: ReadonlySet<string>
  /** The texts that are no marker of a missing value. */
  readonly presentTexts: readonly string[]
  /** Those that go to the parser, in the order of its results. Words for "missing" are left out. */
  readonly parsedTexts: readonly string[]
}

/** The standard spelling of each text that has one, and what to tell the user about them. */
interface Respelling {
  readonly valueByText: ReadonlyMap<string, string>
  readonly notes: readonly string[]
}

/**
 * Reads one column: sets its missing cells aside, parses the rest, and respells each. Throws
 * `TABLE_CELL_AMBIGUOUS` and `TABLE_CELL_INVALID`, which name the cell but do not quote it.
 */
export function readColumn(
  request: ColumnRequest & { readonly isDeclared: boolean },
  cells: ReadonlyMap<string, Occurrence>,
  file: FileContext,
): ColumnValues {
  const column = sortTexts(request, cells, file)
  const attempt = parseColumn(sampleOf(column, column.parsedTexts), file)
  const textNote = attempt === undefined ? undefined : reasonToStayText(column, attempt, file)
  const parsed = textNote === undefined ? attempt : undefined
  const respelling =
    parsed === undefined ? respellAsText(column, file) : respellParsed(column, parsed, file)

  const values = Array.from({ length: cells.size }, () => '')
  for (const text of column.presentTexts) {
    const value = column.listed.has(text) ? text : respelling.valueByText.get(text)
    if (value !== undefined) values[cells.get(text)!.code] = value
  }
  let missing = 0
  for (const { code, count } of cells.values()) if (values[code] === '') missing += count
  const notes = textNote === undefined ? [...respelling.notes] : [textNote, ...respelling.notes]
  return { values, reading: { name: request.name, type: parsed?.type ?? 'text', missing, notes } }
}

/** Tells which of a column's texts are listed, which are missing, and which are to be parsed. */
function sortTexts(
  request: ColumnTexts['request'],
  cells: ColumnTexts['cells'],
  file: FileContext,
): ColumnTexts {
  const listed = new Set(request.listed)
  for (const text of cells.keys()) if (request.keeps?.(text) === true) listed.add(text)
  const userMarkers = new Set(['', ...(file.missingMarkers ?? []).map((marker) => marker.trim())])
  const isMissing = (text: string): boolean => {
    if (userMarkers.has(text)) return true
    if (request.expect === 'verbatim') return false
    return text === '?' || (isMissingMarker(text) && !listed.has(text))
  }
  // In a column that is published as it is, a word such as "none" may be a finding.
  const mayBeFinding = (text: string): boolean =>
    request.expect === 'published' && /^[a-z ]{3,}$/i.test(text)
  const presentTexts = [...cells.keys()].filter((text) => !isMissing(text))
  const parsedTexts = presentTexts.filter((text) => !isMissingWord(text) || mayBeFinding(text))
  return { request, cells, listed, presentTexts, parsedTexts }
}

function sampleOf({ request, cells }: ColumnTexts, texts: readonly string[]): ColumnSample {
  return { ...request, texts, weights: texts.map((text) => cells.get(text)!.count) }
}

/** Finds the first cell that is not listed and has a problem, or a problem of the given kind. */
function firstProblem(
  { parsedTexts, listed }: ColumnTexts,
  parsed: ParsedCells,
  kind: Problem['kind'] | 'any',
): { text: string; problem: Problem } | undefined {
  for (const [at, cell] of parsed.cells.entries()) {
    const text = parsedTexts[at]!
    if (typeof cell === 'string' || listed.has(text)) continue
    if (kind === 'any' || cell.kind === kind) return { text, problem: cell }
  }
  return undefined
}

/**
 * Returns a note if a parsed column stays text after all: because all its values are listed, or
 * because a cell does not parse in a column that need not have a type.
 */
function reasonToStayText(
  column: ColumnTexts,
  parsed: ParsedCells,
  file: FileContext,
): string | undefined {
  const { request, cells, listed, presentTexts, parsedTexts } = column
  const areAllListed = presentTexts.every((text) => listed.has(text))
  if (areAllListed && parsed.cells.some((cell, at) => cell !== parsedTexts[at]))
    return 'as the hierarchy or definition lists it'
  const mayStayText = request.expect === 'published' || request.expect === 'category'
  if (!mayStayText || file.invalid === 'missing') return undefined
  const invalidCell = firstProblem(column, parsed, 'invalid')
  if (invalidCell === undefined) return undefined
  const { line } = cells.get(invalidCell.text)!
  const typeName = parsed.type === 'integer' ? 'number' : parsed.type
  return `as written, because line ${line} is no ${typeName}`
}

/** Spells each text of a column without a type in its commonest letter case, or as it is listed. */
function respellAsText(column: ColumnTexts, file: FileContext): Respelling {
  const { request, listed, presentTexts } = column
  const respell = createRespeller(request, 'text', file)
  const { spellings, notes } = unifyLetterCase(sampleOf(column, presentTexts), listed)
  const valueByText = new Map<string, string>()
  for (const text of presentTexts)
    valueByText.set(text, spellings?.get(foldText(text)) ?? respell(text))
  return { valueByText, notes }
}

/**
 * Spells each parsed cell. It throws at the first cell with a problem, except that with `--invalid
 * missing` an invalid cell only gets no value.
 */
function respellParsed(column: ColumnTexts, parsed: ParsedCells, file: FileContext): Respelling {
  const { request, cells, listed, parsedTexts } = column
  const fatal = firstProblem(column, parsed, file.invalid === 'missing' ? 'ambiguous' : 'any')
  if (fatal !== undefined) throw refuse(request, fatal.problem, fatal.text, cells.get(fatal.text)!)

  const respell = createRespeller(request, parsed.type, file)
  const valueByText = new Map<string, string>()
  let invalidRows = 0
  for (const [at, cell] of parsed.cells.entries()) {
    const text = parsedTexts[at]!
    if (typeof cell === 'string') valueByText.set(text, respell(cell))
    else if (!listed.has(text)) invalidRows += cells.get(text)!.count
  }
  const notes = [...parsed.notes]
  if (invalidRows > 0) notes.push(`${invalidRows} invalid taken as missing`)
  return { valueByText, notes }
}

/**
 * Picks one spelling for texts that differ only in case. In a published column it only reports
 * them.
 */
function unifyLetterCase(
  sample: ColumnSample,
  listed: ReadonlySet<string>,
): { spellings?: Map<string, string>; notes: string[] } {
  const { name, expect, texts } = sample
  const isInferred = expect === 'generalised' || expect === 'published'
  if (!isInferred || listed.size > 0) return { notes: [] }
  const spellings = commonSpellings(sample)
  const hasVariants = spellings.size < texts.length
  if (expect === 'published')
    return { notes: hasVariants ? ['some values differ only in letter case or width'] : [] }
  const notes = hasVariants ? ['letter case unified'] : []
  if (texts.some(isNumber)) notes.push(`taken as codes; --type ${name}=decimal reads numbers`)
  return { spellings, notes }
}

/** The most frequent spelling of each text, by its folded form. */
export function commonSpellings({
  texts,
  weights,
}: Pick<ColumnSample, 'texts' | 'weights'>): Map<string, string> {
  // A later entry of the map replaces an earlier one, so the most frequent comes last.
  const rarestFirst = [...texts.keys()].sort(
    (a, b) => weights[a]! - weights[b]! || (texts[a]! < texts[b]! ? -1 : 1),
  )
  return new Map(rarestFirst.map((at) => [foldText(texts[at]!), texts[at]!]))
}

/**
 * Returns a function that maps a value to the listed one that means the same, if there is exactly
 * one.
 */
function createRespeller(
  { name, listed = [] }: ColumnRequest,
  type: ParsedCells['type'],
  file: FileContext,
): (value: string) => string {
  if (listed.length === 0) return (value) => value
  const keyOf = (value: string): string =>
    /^-?\d{1,15}(?:\.\d+)?$/.test(value) ? String(Number(value)) : foldText(value)
  const expect = type === 'integer' || type === 'decimal' ? 'generalised' : type
  const weights = listed.map(() => 1)
  const parsedList = parseColumn({ name, expect, isDeclared: false, texts: listed, weights }, file)
  // A key that two listed values share maps to undefined, so that neither is chosen.
  const byKey = new Map<string, string | undefined>()
  for (const [at, text] of listed.entries()) {
    const cell = parsedList?.cells[at]
    const key = keyOf(typeof cell === 'string' ? cell : text)
    byKey.set(key, byKey.has(key) ? undefined : text)
  }
  return (value) => byKey.get(keyOf(value)) ?? value
}

/** Builds the error for a cell that has no standard spelling. */
function refuse(
  { name, expect }: ColumnRequest,
  { kind, message, rule }: Problem,
  text: string,
  { line, row }: Occurrence,
): SteleError {
  const isInferred = expect === 'generalised' || expect === 'published'
  // The form shows what is wrong without putting a patient's value into a log.
  const form = text
    .slice(0, 32)
    .replaceAll(/\p{N}/gu, '9')
    .replaceAll(/\p{L}/gu, 'a')
    .replaceAll(/\p{C}/gu, '?')
  return new SteleError({
    code: kind === 'ambiguous' ? 'TABLE_CELL_AMBIGUOUS' : 'TABLE_CELL_INVALID',
    message,
    details: {
      line,
      row,
      column: name,
      form,
      rule: isInferred ? `${rule}; --type ${name}=text reads the column as text` : rule,
    },
  })
}
