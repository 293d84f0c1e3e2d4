/** Reads a statement from words, and says one in words. */
import { encode } from '../../primitives/codec.ts'
import { SteleError } from '../../primitives/error.ts'
import { factError } from '../../privacy/record-proofs/errors.ts'
import { statementSchema, type Statement } from '../../privacy/record-proofs/statement.ts'

/** Tests that have a name. Any other goes by its LOINC code. */
export const KNOWN_TESTS = [
  { name: 'HbA1c', code: '4548-4', unit: '%' },
  { name: 'glucose', code: '2339-0', unit: 'mg/dL' },
  { name: 'cholesterol', code: '2093-3', unit: 'mg/dL' },
  { name: 'haemoglobin', code: '718-7', unit: 'g/dL' },
  { name: 'weight', code: '29463-7', unit: 'kg' },
  { name: 'BMI', code: '39156-5', unit: 'kg/m2' },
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
  const code = named(KNOWN_TESTS, test)?.code ?? test
  const comparison = word!.toLowerCase() as 'under' | 'over' | 'between'
  const limits = high === undefined ? [low!] : [low!, high]
  return { kind: 'result', value: { code, comparison, limits, unit: unit!, days: Number(days) } }
}

export function describeStatement({ kind, value }: Statement): string {
  if (kind === 'age') return `Aged ${value.years} or over`
  if (kind === 'vaccination') {
    const known = KNOWN_VACCINES.find(({ products }) => products === value.products.join(','))
    if (known !== undefined) return `Vaccinated against ${known.name}`
    return `Vaccinated with one of these products: ${value.products.join(', ')}`
  }
  const { code, comparison, limits, unit, days } = value
  const name = KNOWN_TESTS.find((each) => each.code === code)?.name ?? `LOINC ${code}`
  const period = days === 1 ? 'day' : `${days} days`
  return `Newest ${name} result ${comparison} ${limits.join(' and ')} ${unit}, from the last ${period}`
}
