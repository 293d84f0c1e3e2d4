/** Reads a statement from words, and says one in words. */
import { encode } from '../../primitives/codec.ts'
import { SteleError } from '../../primitives/error.ts'
import { factError } from '../../privacy/record-proofs/errors.ts'
import {
  coveredCodes,
  isLoinc,
  statementSchema,
  type ResultTopic,
  type Statement,
} from '../../privacy/record-proofs/statement.ts'

/**
 * Tests that have a name, each with all its usual codes. Any other goes by one LOINC code. The lists
 * are model-labelled, and no clinician has reviewed them.
 */
export const KNOWN_TESTS = [
  {
    name: 'HbA1c',
    code: '4548-4',
    unit: '%',
    otherCodes: [
      '4549-2',
      '17855-8',
      '17856-6',
      '59261-8',
      '96595-4',
      // SNOMED CT
      '43396009',
      '1003671000000109',
      '999791000000106',
    ],
  },
  {
    name: 'glucose',
    code: '2339-0',
    unit: 'mg/dL',
    otherCodes: [
      '2345-7',
      '14749-6',
      '15074-8',
      '41652-9',
      // Fasting
      '1558-6',
      '14771-0',
      '41604-0',
      '14770-2',
      // From a finger prick or a test strip
      '41653-7',
      '14743-9',
      '32016-8',
      '2340-8',
    ],
  },
  { name: 'cholesterol', code: '2093-3', unit: 'mg/dL', otherCodes: ['14647-2', '35200-5'] },
  {
    name: 'haemoglobin',
    code: '718-7',
    unit: 'g/dL',
    otherCodes: ['59260-0', '20509-6', '30313-1', '30350-3', '30352-9', '55782-7'],
  },
  { name: 'weight', code: '29463-7', unit: 'kg', otherCodes: ['3141-9', '8350-1', '8351-9'] },
  { name: 'BMI', code: '39156-5', unit: 'kg/m2', otherCodes: ['89270-3'] },
] as const

/** Short names for sets of CVX codes. They are not complete: a verifier can list its own. */
export const KNOWN_VACCINES = [
  { name: 'flu', products: '88,140,141,150,158' },
  { name: 'COVID-19', products: '207,208,210,211,212,213' },
  { name: 'measles', products: '03,05,94' },
  { name: 'tetanus', products: '09,20,113,115' },
] as const

const RESULT =
  /^(\S+) (under|over|between) (-?[\d.]+)(?: and (-?[\d.]+))? ?([^\s\d.]\S*|(?<= )\S+) in (?:the last )?(\d+) days?$/i
const FORMS = '"over 18", "HbA1c under 6.5 % in the last 90 days" or "vaccinated with 207,208"'

const named = <T extends { name: string }>(list: readonly T[], word = ''): T | undefined =>
  list.find(({ name }) => name.toLowerCase() === word.toLowerCase())

/** Throws `FACT_INPUT_INVALID`. */
export function parseStatement(words: string): Statement {
  const statement = statementIn(words.trim().replaceAll(/\s+/g, ' '))
  if (statement === undefined)
    throw factError('FACT_INPUT_INVALID', `write a statement like ${FORMS}`)
  try {
    encode(statementSchema, statement)
  } catch (error) {
    if (!(error instanceof SteleError)) throw error
    const { path, rule } = error.details
    throw factError(
      'FACT_INPUT_INVALID',
      `the statement's ${String(path).split('.').at(-1)} ${String(rule)}`,
    )
  }
  return statement
}

function statementIn(words: string): Statement | undefined {
  const [, years] = /^over (\d+)(?: years)?$/i.exec(words) ?? []
  if (years !== undefined) return { kind: 'age', value: { years: Number(years) } }
  const [, list, disease] = /^vaccinated (?:with (?:one of )?(.+)|against (.+))$/i.exec(words) ?? []
  const products = (list ?? named(KNOWN_VACCINES, disease)?.products)?.split(/ ?, ?/)
  if (products !== undefined) return { kind: 'vaccination', value: { products } }
  const [, test, word, low, high, unit, days] = RESULT.exec(words) ?? []
  if (test === undefined) return undefined
  // Americans write "hemoglobin".
  const known = named(KNOWN_TESTS, test.replace(/^hem/i, 'haem'))
  const codes = known ? { code: known.code, otherCodes: [...known.otherCodes] } : { code: test }
  const comparison = word!.toLowerCase() as 'under' | 'over' | 'between'
  const limits = high === undefined ? [low!] : [low!, high]
  return {
    kind: 'result',
    value: { ...codes, comparison, limits, unit: unit!, days: Number(days) },
  }
}

/** Says a statement in one English sentence. Show `describeCoverage` with it. */
export function describeStatement({ kind, value }: Statement): string {
  if (kind === 'age') return `Aged ${value.years} or over`
  if (kind === 'vaccination') {
    const known = KNOWN_VACCINES.find(({ products }) => products === value.products.join(','))
    if (known !== undefined) return `Vaccinated against ${known.name}`
    return `Vaccinated with one of these products: ${value.products.join(', ')}`
  }
  const { comparison, limits, unit, days } = value
  const { codes, wholeTest: name = codes } = coverageOf(value)
  const period = days === 1 ? 'day' : `${days} days`
  return `Newest ${name} result ${comparison} ${limits.join(' and ')} ${unit}, from the last ${period}`
}

/** Which results a statement is about. */
export interface Coverage {
  /** The codes in words, such as "LOINC 2093-3, 14647-2". */
  readonly codes: string
  /** Whether it has several codes. Only then are results in other units converted. */
  readonly isSeveral: boolean
  /** The known test, if the statement has exactly its codes. */
  readonly wholeTest?: string
  /** The known test of which the statement lacks some codes. */
  readonly partOfTest?: string
}

/** Lists the codes that a statement about a result covers, and compares them with the known tests. */
export function coverageOf(result: ResultTopic): Coverage {
  const covered = new Set(coveredCodes(result))
  const list = (system: string, codes: string[]): string[] =>
    codes.length > 0 ? [`${system} ${codes.join(', ')}`] : []
  const loinc = [...covered].filter(isLoinc)
  const snomed = [...covered].filter((code) => !isLoinc(code))
  const codes = [...list('LOINC', loinc), ...list('SNOMED CT', snomed)].join('; ')
  const coverage = { codes, isSeveral: result.otherCodes !== undefined }
  // Whoever makes a proof chooses its codes, so only the whole list earns the name of a test.
  for (const { name, code, otherCodes } of KNOWN_TESTS) {
    const usual: readonly string[] = [code, ...otherCodes]
    if (![...covered].every((each) => usual.includes(each))) continue
    return { ...coverage, [covered.size === usual.length ? 'wholeTest' : 'partOfTest']: name }
  }
  return coverage
}

/** Says in English which codes a statement covers. Returns undefined unless it is about a result. */
export function describeCoverage({ kind, value }: Statement): string | undefined {
  if (kind !== 'result') return undefined
  const { codes, isSeveral, partOfTest } = coverageOf(value)
  const counted = isSeveral
    ? `It covers ${codes}, with results converted to ${value.unit}.`
    : `It covers only ${codes}.`
  const others = partOfTest === undefined ? '' : ` There are other codes for ${partOfTest}.`
  return `${counted}${others} A newer result under another code does not count.`
}
