/** Gives every distinct cell of a column its standard spelling, or stops at the first that has none. */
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

/**
 * Reads one column: sets its missing cells aside, parses the rest, and respells each. Throws
 * `TABLE_CELL_AMBIGUOUS` and `TABLE_CELL_INVALID`, which name the cell but do not quote it.
 */
export function readColumn(
  request: ColumnRequest & { readonly isDeclared: boolean },
  cells: ReadonlyMap<string, Occurrence>,
  file: FileContext,
): ColumnValues {
  const { name, expect } = request
  // "Listed" texts are those that a hierarchy or definition names. They stay as they are written.
  const listed = new Set(request.listed)
  for (const text of cells.keys()) if (request.keeps?.(text) === true) listed.add(text)
  const userMarkers = new Set(['', ...(file.missingMarkers ?? []).map((marker) => marker.trim())])
  const isMissing = (text: string): boolean => {
    if (userMarkers.has(text)) return true
    if (expect === 'verbatim') return false
    return text === '?' || (isMissingMarker(text) && !listed.has(text))
  }
  const present = [...cells.keys()].filter((text) => !isMissing(text))
  const sampleOf = (texts: readonly string[]): ColumnSample => ({
    ...request,
    texts,
    weights: texts.map((text) => cells.get(text)!.count),
  })
  const notes: string[] = []
  // In a column that is published as it is, a word such as "none" may be a finding.
  const isValue = (text: string): boolean =>
    !isMissingWord(text) || (expect === 'published' && /^[a-z ]{3,}$/i.test(text))
  const texts = present.filter(isValue)
  let parsed = parseColumn(sampleOf(texts), file)
  /** The first cell that is not listed and has a problem, or one of the given kind. */
  const firstProblem = (kind?: Problem['kind']): { text: string; problem: Problem } | undefined => {
    for (const [at, cell] of (parsed?.cells ?? []).entries()) {
      const text = texts[at]!
      if (typeof cell === 'string' || listed.has(text)) continue
      if (kind === undefined || cell.kind === kind) return { text, problem: cell }
    }
    return undefined
  }

  // The column stays text if all its values are listed, or if it may and a cell does not parse.
  const isRespelled = (cell: string | Problem, at: number): boolean => cell !== texts[at]
  if (present.every((text) => listed.has(text)) && parsed?.cells.some(isRespelled) === true) {
    notes.push('as the hierarchy or definition lists it')
    parsed = undefined
  }
  const takesInvalidAsMissing = file.invalid === 'missing'
  const mayStayText = (expect === 'published' || expect === 'category') && !takesInvalidAsMissing
  const unparsed = mayStayText ? firstProblem('invalid') : undefined
  if (unparsed !== undefined) {
    const { line } = cells.get(unparsed.text)!
    const type = parsed!.type === 'integer' ? 'number' : parsed!.type
    notes.push(`as written, because line ${line} is no ${type}`)
    parsed = undefined
  }
  const fatal = takesInvalidAsMissing ? firstProblem('ambiguous') : firstProblem()
  if (fatal !== undefined) throw refuse(request, fatal.problem, fatal.text, cells.get(fatal.text)!)

  const values = Array.from({ length: cells.size }, () => '')
  const set = (text: string, value: string): void => {
    values[cells.get(text)!.code] = value
  }
  const respell = createRespeller(request, parsed, file)
  if (parsed === undefined) {
    const unified = unifyLetterCase(sampleOf(present), listed)
    notes.push(...unified.notes)
    for (const text of present) set(text, unified.spellings?.get(foldText(text)) ?? respell(text))
  } else {
    notes.push(...parsed.notes)
    let unfit = 0
    for (const [at, cell] of parsed.cells.entries()) {
      if (typeof cell === 'string') set(texts[at]!, respell(cell))
      else if (!listed.has(texts[at]!)) unfit += cells.get(texts[at]!)!.count
    }
    if (unfit > 0) notes.push(`${unfit} invalid taken as missing`)
  }
  for (const text of present) if (listed.has(text)) set(text, text)

  let missing = 0
  for (const { code, count } of cells.values()) if (values[code] === '') missing += count
  return { values, reading: { name, type: parsed?.type ?? 'text', missing, notes } }
}

/** Picks one spelling for texts that differ only in case. In a published column it only reports them. */
function unifyLetterCase(
  sample: ColumnSample,
  listed: ReadonlySet<string>,
): { spellings?: Map<string, string>; notes: string[] } {
  const { name, expect, texts } = sample
  if ((expect !== 'generalised' && expect !== 'published') || listed.size > 0) return { notes: [] }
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
  const rising = [...texts.keys()].sort(
    (a, b) => weights[a]! - weights[b]! || (texts[a]! < texts[b]! ? -1 : 1),
  )
  return new Map(rising.map((at) => [foldText(texts[at]!), texts[at]!]))
}

/** Maps a value to the listed one that means the same, if there is exactly one. */
function createRespeller(
  { name, listed = [] }: ColumnRequest,
  parsed: ParsedCells | undefined,
  file: FileContext,
): (value: string) => string {
  if (listed.length === 0) return (value) => value
  const keyOf = (value: string): string =>
    /^-?\d{1,15}(?:\.\d+)?$/.test(value) ? String(Number(value)) : foldText(value)
  const type = parsed?.type ?? 'text'
  const expect = type === 'integer' || type === 'decimal' ? 'generalised' : type
  const weights = listed.map(() => 1)
  const standard = parseColumn({ name, expect, isDeclared: false, texts: listed, weights }, file)
  // A key that two listed values share maps to undefined, so that neither is chosen.
  const byKey = new Map<string, string | undefined>()
  for (const [at, text] of listed.entries()) {
    const cell = standard?.cells[at]
    const key = keyOf(typeof cell === 'string' ? cell : text)
    byKey.set(key, byKey.has(key) ? undefined : text)
  }
  return (value) => byKey.get(keyOf(value)) ?? value
}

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
