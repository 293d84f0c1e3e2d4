// Reads what a resource says, in a form that can be compared between sources.
import { readCoding, SYSTEM } from '../fhir/codings.ts'
import { asText, valuesAt, type JsonObject } from '../fhir/json.ts'
import { isObject, objectsOf } from './values.ts'

/** Only so many codings of a concept are compared, which keeps the work linear. */
export const CODINGS_MAX = 8

/** The codings of a concept, as `system|code`. */
export function codesAt(json: JsonObject, path: string): string[] {
  const codings = valuesAt(json, `${path}.coding`).flatMap((value) => readCoding(value) ?? [])
  return codings.slice(0, CODINGS_MAX).map(({ system, code }) => `${system}|${code}`)
}

const textsAt = (json: JsonObject, ...paths: string[]): string[] =>
  paths.flatMap((path) => valuesAt(json, path)).flatMap((value) => asText(value) ?? [])

/** Whether the source has taken the resource back. */
export function isVoid(json: JsonObject): boolean {
  return textsAt(json, 'status', 'verificationStatus.coding.code').some(
    (status) => status === 'entered-in-error' || status === 'cancelled',
  )
}

/** The same text for the same instant in any zone. A date without a time stays as it is. */
export function momentOf(date: string): string {
  return date.includes('T') && Date.parse(date) ? String(Date.parse(date)) : date
}

/** A value. Two can be compared if their slot is the same: the same component, type and unit. */
export interface Result {
  readonly slot: string
  readonly value: string
  readonly shown: string
}

export function resultsOf(json: JsonObject): Result[] {
  const components = objectsOf(json['component']).flatMap((component) => {
    const [code] = codesAt(component, 'code')
    return code === undefined ? [] : ownResults(component, code)
  })
  return [...ownResults(json, ''), ...components]
}

function ownResults(json: JsonObject, component: string): Result[] {
  return Object.entries(json).flatMap(([key, value]): Result[] => {
    if (!key.startsWith('value')) return []
    const result = (scale: string, text: string, shown = text): Result => ({
      slot: JSON.stringify([component, key, scale]),
      value: text.trim().toLowerCase(),
      shown,
    })
    if (!isObject(value)) return plain(value) === '' ? [] : [result('', plain(value))]
    if (key === 'valueCodeableConcept') {
      const codings = objectsOf(value['coding']).flatMap((coding) => readCoding(coding) ?? [])
      const text = asText(value['text'])
      if (codings.length === 0) return text === undefined ? [] : [result('', text)]
      // One result for each system, so that a concept never differs from itself.
      return [...Map.groupBy(codings, ({ system }) => system)].map(([system, same]) => {
        const codes = same.map(({ code }) => code).sort()
        return result(system, codes.join(), text)
      })
    }
    // A Quantity, or the two ends of a Range or Ratio.
    const parts = key === 'valueQuantity' ? [value] : QUANTITY_PARTS.map((part) => value[part])
    const quantities = parts.map((part) => (isObject(part) ? part : {}))
    const amounts = quantities.map((part) => plain(part['comparator']) + plain(part['value']))
    const units = quantities.map((part) => plain(part['code'] ?? part['unit']))
    const shown = amounts.flatMap((amount, i) => (amount ? `${amount} ${units[i]}`.trim() : []))
    if (shown.length > 0) return [result(units.join(), amounts.join(), shown.join(' to '))]
    const rest = [value['start'], value['end'], value['data']].map(plain).join(' ').trim()
    return rest === '' ? [] : [result('', rest)]
  })
}

const QUANTITY_PARTS = ['low', 'high', 'numerator', 'denominator']

function plain(value: unknown): string {
  return ['string', 'number', 'boolean'].includes(typeof value) ? String(value) : ''
}

/** ABO and Rh together, ABO alone, and Rh alone. */
const BLOOD_TESTS = new Set(['882-1', '883-9', '10331-7'].map((code) => `${SYSTEM.loinc}|${code}`))
const BLOOD_FINDINGS = new Map(
  Object.entries({
    112144000: 'A',
    112149005: 'B',
    165743006: 'AB',
    58460004: 'O',
    278149003: 'A+',
    278152006: 'A-',
    278150003: 'B+',
    278153001: 'B-',
    278151004: 'AB+',
    278154007: 'AB-',
    278147001: 'O+',
    278148006: 'O-',
    165747007: '+',
    165746003: '-',
    10828004: '+',
    260385009: '-',
  }).map(([code, group]) => [`${SYSTEM.snomed}|${code}`, group]),
)
const BLOOD_FILLER = /blood|group|type|finding|rhesus|rh ?\(?d?\)?|[\s(),]/g
const BLOOD_GROUP = /^(ab|a|b|o|0)?(?:(\+|\+ve|pos|positive)|(-|−|-ve|neg|negative))?$/

/** The result of a blood group test, from its SNOMED CT code or from text such as `A Pos`. */
export function bloodGroup(observation: JsonObject): { abo?: string; rh?: string } {
  if (!codesAt(observation, 'code').some((code) => BLOOD_TESTS.has(code))) return {}
  const concept = 'valueCodeableConcept'
  const texts = [
    ...codesAt(observation, concept).flatMap((code) => BLOOD_FINDINGS.get(code) ?? []),
    ...textsAt(observation, 'valueString', `${concept}.text`, `${concept}.coding.display`),
  ]
  for (const text of texts) {
    const [whole, abo, plus, minus] =
      BLOOD_GROUP.exec(text.toLowerCase().replace(BLOOD_FILLER, '')) ?? []
    if (!whole) continue
    return {
      ...(abo && { abo: abo.replace('0', 'o').toUpperCase() }),
      ...((plus || minus) && { rh: plus ? 'positive' : 'negative' }),
    }
  }
  return {}
}

/** The codes for "no known allergy", and the category that each denies. */
const NO_KNOWN_ALLERGY = new Map(
  Object.entries({
    716186003: 'any',
    160244002: 'any',
    409137002: 'medication',
    429625007: 'food',
    428607008: 'environment',
  }).map(([code, category]) => [`${SYSTEM.snomed}|${code}`, category]),
)

/** What an AllergyIntolerance affirms or denies today: substances, and categories of them. */
export function allergyStance(
  allergy: JsonObject,
): { topics: string[]; isPresent: boolean; shown: string } | undefined {
  const codes = codesAt(allergy, 'code')
  const [name] = textsAt(allergy, 'code.text', 'code.coding.display', 'code.coding.code')
  const substances = name === undefined ? codes : [...codes, `name ${name.toLowerCase()}`]
  const denied = codes.flatMap((code) => NO_KNOWN_ALLERGY.get(code) ?? [])
  if (textsAt(allergy, 'verificationStatus.coding.code').includes('refuted')) {
    if (denied.length > 0) return undefined
    return { topics: substances, isPresent: false, shown: `${name ?? 'an allergy'} refuted` }
  }
  const statuses = textsAt(allergy, 'clinicalStatus.coding.code')
  if (statuses.includes('inactive') || statuses.includes('resolved')) return undefined
  if (denied.length === 0 && /^(?:no known allerg(?:y|ies)|nka)$/i.test(name ?? '')) {
    denied.push('any')
  }
  if (denied.length === 0 && /^(?:no known drug allerg(?:y|ies)|nkda)$/i.test(name ?? '')) {
    denied.push('medication')
  }
  if (denied.length > 0) {
    const shown = denied[0] === 'any' ? 'no known allergy' : `no known ${denied[0]} allergy`
    return { topics: denied, isPresent: false, shown }
  }
  const isDrug = codes.some((code) => code.startsWith(`${SYSTEM.rxnorm}|`))
  const categories = [...textsAt(allergy, 'category'), ...(isDrug ? ['medication'] : [])]
  const topics = ['any', ...categories, ...substances]
  return { topics, isPresent: true, shown: name ?? 'an allergy' }
}
