/** Finds the results that fail a criterion only by how their answer or their unit is written. */
import type { Study, StudyCriterion } from '../client/study-types.ts'
import { textAt } from '../../../clinical/json.ts'
import { numberIn, unitKey, type Convert } from '../../../clinical/units/quantities.ts'
import { ucumCode } from '../../../clinical/units/spellings.ts'
import type { Fact } from './facts.ts'
import { codeMatcher, systemOf, termOf } from './terms.ts'
import { isWrittenIn } from './thresholds.ts'

type Value = NonNullable<Fact['value']>

/**
 * The codes are those for positive, detected and present in SNOMED CT and LOINC, and for their
 * opposites. The table is model-labelled. Any words that it does not know raise a doubt.
 */
const SIGNS = [
  {
    codes: /\|(?:10828004|260373001|52101004|LA6576-8|LA11882-0|LA9633-4)$/,
    words: /^(?:pos(?:itive)?|detected|present|reactive|true)\.?$/i,
  },
  {
    codes: /\|(?:260385009|260415000|2667000|LA6577-6|LA11883-8|LA9634-2)$/,
    words:
      /^(?:neg(?:ative)?|absent|false|(?:not|none?|un)[ -]?(?:detected|present|reactive))\.?$/i,
  },
]

const signsOf = (terms: readonly string[], text = ''): typeof SIGNS =>
  SIGNS.filter(({ codes, words }) => words.test(text) || terms.some((term) => codes.test(term)))

function isNearAnswer({ answers, words }: Value, sought: readonly string[]): boolean {
  if (sought.length === 0 || answers.some((term) => sought.includes(term))) return false
  const own = signsOf(answers, words)
  const wanted = signsOf(sought)
  if (own.length > 0 && wanted.length > 0) return own.some((sign) => wanted.includes(sign))
  const systems = sought.map(systemOf)
  const isComparable = answers.some((term) => systems.includes(systemOf(term)))
  return !isComparable && (answers.length > 0 || words !== '')
}

const bare = (unit: string): string => unit.replaceAll(/\{[^{}]*\}|[\s[\]]/g, '').toLowerCase()

/** The listed unit that the result's own may stand for. A missing or unknown one may be any. */
function nearUnit(
  { quantity }: Value,
  listed: readonly string[],
  convert: Convert,
): string | undefined {
  if (!Number.isFinite(numberIn(quantity))) return undefined
  if (listed.some((unit) => isWrittenIn(quantity, unit))) return undefined
  const own = unitKey(quantity)
  const spellings = [own, textAt(quantity, 'unit') || own].map(bare)
  return listed.find((unit) => {
    if (own === '' || ucumCode(own) === undefined || spellings.includes(bare(unit))) return true
    const factor = convert(1, own, unitKey({ unit }), [])
    return factor !== undefined && Math.abs(factor - 1) < 1e-9
  })
}

/** Gives a function that rewrites such a result as the criterion asks, and returns any other fact itself. */
export function nearReader(
  study: Study,
  criterion: StudyCriterion,
  convert: Convert | undefined,
): (fact: Fact) => Fact {
  const sought = (criterion.answers ?? []).map(termOf)
  const units = criterion.value?.writtenIn ?? []
  if (sought.length + units.length === 0) return (fact) => fact
  const matchCodes = codeMatcher(study, criterion)
  return (fact) => {
    const { value } = fact
    if (value === undefined || matchCodes(fact.terms).length === 0) return fact
    const unit = nearUnit(value, units, convert!)
    const isNear = isNearAnswer(value, sought)
    if (unit === undefined && !isNear) return fact
    // The result keeps its own answer and unit too, since another criterion may list those.
    const answers = isNear ? [...value.answers, ...sought] : value.answers
    const quantity = unit
      ? { ...value.quantity, code: unitKey(value.quantity), unit }
      : value.quantity
    return { ...fact, value: { ...value, answers, quantity } }
  }
}
