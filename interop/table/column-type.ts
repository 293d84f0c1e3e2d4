/** Decides what a column holds, from its name, its cells and what the command expects. */
import { ambiguous } from './cells.ts'
import type { ParsedCells } from './cells.ts'
import { hasTimeOfDay, isDateLike, parseCompactDate, readDates, SERIAL } from './dates.ts'
import { isNumber, parseOpenEnd, readNumbers, splitUnit } from './numbers.ts'
import type { NumberRules } from './numbers.ts'
import type { Expectation, ReadOptions } from './options.ts'
import { isPostcodeLike, isPostcodeName, readPostcodes } from './postcodes.ts'
import { wordsOfName } from './text.ts'

/** What holds for all columns of a file. */
export interface FileContext extends ReadOptions, Pick<NumberRules, 'assumed' | 'typed'> {
  readonly thisYear: number
}

/** The distinct texts of a column that are not missing, and how many rows hold each. */
export interface ColumnSample {
  readonly name: string
  readonly expect: Expectation
  /** Whether the user named the type with `--type`. */
  readonly isDeclared: boolean
  readonly texts: readonly string[]
  readonly weights: readonly number[]
}

const AGE_NAME = /\b(?:age|alter|edad)\b/
const BIRTH_NAME = /birth|\b(?:dob|born)\b|geburt|naissance/
const DATE_NAME =
  /date\b|datum\b|\b(?:dob|dod|born|died|admitted|discharged|admission|discharge|onset)$/
const WITH_YEAR = /^\d{4}|[-/ ]\d{4}$/
const AGE_GROUP = /^(\d{1,3}) ?(?:-|–|to) ?(\d{1,3})(?: ?(?:years?|yrs?|y))?$/i
/** Digits that are a code: with a leading zero, too many for a number, or like 12E3. */
const CODE = /^-?0\d|^\d{16,}$|^\d+E\d+$/

/** The cells in their standard spelling, or undefined for a column of text. */
export function parseColumn(sample: ColumnSample, file: FileContext): ParsedCells | undefined {
  const { name, expect, isDeclared, texts, weights } = sample
  const headingWords = wordsOfName(name)
  const areMostCells = (test: (text: string) => boolean): boolean => isMajority(sample, test)
  const serialRule = `if it is a spreadsheet's day number, pass --type ${name}=date`
  const acceptsDayNumbers = isDeclared || file.typed === true
  const readAsDates = ({ partial } = { partial: false }): ParsedCells =>
    readDates(texts, {
      ...file,
      partial,
      isBirth: BIRTH_NAME.test(headingWords),
      serials: acceptsDayNumbers ? true : serialRule,
    })
  const readAsNumbers = (rules: NumberRules): ParsedCells =>
    readNumbers(texts, { ...file, ...rules })
  const isPostal = (): boolean => isPostcodeName(name) && areMostCells(isPostcodeLike)

  switch (expect) {
    case 'text':
    case 'verbatim':
      return undefined
    case 'integer':
      return readAsNumbers({ simplify: true, wholeOnly: true })
    case 'decimal':
      return readAsNumbers({ simplify: texts.some((text) => splitUnit(text) !== undefined) })
    case 'date':
      return readAsDates()
    case 'period':
      return readAsDates({ partial: true })
    case 'period-or-text': {
      const holdsPeriods = texts.some(isDateLike) || areMostCells((text) => /^\d{4,8}$/.test(text))
      return holdsPeriods ? readAsDates({ partial: true }) : undefined
    }
    case 'zip':
      return readPostcodes(texts, weights, { name, zip: isDeclared ? 'declared' : 'expected' })
    case 'postcode':
      return readPostcodes(texts, weights, { name })
    case 'category':
      return isPostal() ? readPostcodes(texts, weights, { name }) : undefined
    case 'age':
      if (areMostCells((text) => isDateLike(text) || WITH_YEAR.test(text)))
        return readAsDates({ partial: true })
      return withAgeGroups(readAsNumbers({ simplify: true, openEnds: true }), texts)
  }

  // The command expects no particular type, so try postcodes, then dates, then numbers.
  const isGeneralised = expect === 'generalised'
  if (texts.length === 0) return undefined
  if (isPostal()) return readPostcodes(texts, weights, { name })
  if (areMostCells(isDateLike)) {
    // Reading dates drops their times, which only a generalised column may lose.
    const mustKeepTimes = !isGeneralised && texts.some(hasTimeOfDay)
    return mustKeepTimes ? undefined : readAsDates()
  }
  const isCompact = (text: string): boolean => parseCompactDate(text) !== undefined
  // Digits such as 20250131 need a name like a date's, or else a generalised column full of them.
  const isNamedLikeDate = DATE_NAME.test(headingWords)
  if (isNamedLikeDate && areMostCells(isCompact)) return readAsDates()
  if (!isNamedLikeDate && isGeneralised && texts.every(isCompact)) return readAsDates()
  if (isGeneralised && isNamedLikeDate && areMostCells((text) => SERIAL.test(text))) {
    if (file.typed === true) return readAsDates()
    const problem = ambiguous(
      'a column that is named like a date holds numbers',
      `${serialRule}; if not, --type ${name}=integer`,
    )
    return { type: 'date', cells: texts.map(() => problem), notes: [] }
  }

  return parseIfNumeric(sample, file)
}

/** Whether the texts that pass the test fill more than half of the column's rows. */
function isMajority({ texts, weights }: ColumnSample, test: (text: string) => boolean): boolean {
  const total = weights.reduce((sum, weight) => sum + weight, 0)
  const passing = texts.reduce((sum, text, at) => sum + (test(text) ? weights[at]! : 0), 0)
  return passing * 2 > total
}

/** Reads a column as numbers if most cells are amounts and none looks like a code. */
function parseIfNumeric(sample: ColumnSample, file: FileContext): ParsedCells | undefined {
  const { name, expect, texts } = sample
  const isGeneralised = expect === 'generalised'
  const isAge = AGE_NAME.test(wordsOfName(name))
  if (!isAge && texts.some((text) => CODE.test(text))) return undefined
  const isAmount = (text: string): boolean =>
    isNumber(text) || (isGeneralised && splitUnit(text) !== undefined)
  const openEnds = isGeneralised || isAge
  const isOpenEnd = (text: string): boolean => openEnds && parseOpenEnd(text) !== undefined
  if (!texts.some(isAmount) || !isMajority(sample, (text) => isAmount(text) || isOpenEnd(text)))
    return undefined
  const rules = { ...file, simplify: isGeneralised }
  const parsed = readNumbers(texts, { ...rules, openEnds })
  // Only among whole numbers or ages does "> 89" mean "90+", so others are read again without that.
  const hasFalseOpenEnds = openEnds && parsed.type === 'decimal' && !isAge
  return hasFalseOpenEnds ? readNumbers(texts, rules) : parsed
}

/** Respells age groups as ranges: "18 to 24 years" as `18-24`, and `<=17` as `0-17`. */
function withAgeGroups(parsed: ParsedCells, texts: readonly string[]): ParsedCells {
  const cells = parsed.cells.map((cell, at) => {
    const group = AGE_GROUP.exec(texts[at]!)
    if (group !== null) return `${group[1]}-${group[2]}`
    return typeof cell === 'string' ? cell.replace(/^<=0$/, '0').replace(/^<=/, '0-') : cell
  })
  return { ...parsed, cells }
}
