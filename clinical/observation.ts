/** Reads the value of an Observation, and the group that its sender put it in. */
import { joined, listOf, objectOf, textAt, textsAt, valuesAt, type Json } from './json.ts'
import { subIdOf } from './sub-id.ts'
import { codesOf, codeWords, conceptWords, numberWords } from './values.ts'
import { quantityWords, resultWords, unitWords } from './values.ts'
import { text } from './words/words.ts'

const SYSTOLIC = '8480-6'
const DIASTOLIC = '8462-4'
/** What a record remembers of its messages, as JSON. See interop/updates/state.ts. */
const UPDATE_STATE = 'urn:stele:update'

const nameOf = ({ code }: Json): string => conceptWords(code) || codeWords(code)
const isStated = (words: string): boolean => words !== '' && !words.startsWith(text.noResult(''))

const isExactNumber = (quantity: Json): boolean =>
  typeof quantity['value'] === 'number' && !quantity['comparator']

/** Writes a blood pressure as "120/80 mmHg", if both components are exact numbers in one unit. */
function findPressure(components: readonly Json[]): { words: string; parts: Json[] } | undefined {
  const withCode = (code: string): Json | undefined =>
    components.find((part) => codesOf(part['code']).includes(code))
  const systolicPart = withCode(SYSTOLIC)
  const diastolicPart = withCode(DIASTOLIC)
  if (systolicPart === undefined || diastolicPart === undefined) return undefined
  const systolic = objectOf(systolicPart['valueQuantity'])
  const diastolic = objectOf(diastolicPart['valueQuantity'])
  if (!isExactNumber(systolic) || !isExactNumber(diastolic)) return undefined
  if (unitWords(systolic) !== unitWords(diastolic)) return undefined
  const words = `${numberWords(systolic['value'])}/${quantityWords(diastolic)}`
  return { words, parts: [systolicPart, diastolicPart] }
}

/** Puts the components into words, with a blood pressure first. Returns '' if none has a value. */
export function componentWords(json: Json): string {
  const parts = listOf(json['component']).map(objectOf)
  if (!parts.some((part) => isStated(resultWords(part)))) return ''
  const pressure = findPressure(parts)
  const lines = parts
    .filter((part) => !pressure?.parts.includes(part))
    .map((part) => {
      const repeatsName = nameOf(part) === nameOf(json)
      return joined([repeatsName ? '' : nameOf(part), resultWords(part)], ': ')
    })
  return joined([pressure?.words ?? '', ...lines], '; ')
}

/** The value with its components, or else why there is none. */
export function observationWords(json: Json): string {
  const value = resultWords(json)
  const components = componentWords(json)
  if (components === '') return value || resultWords(objectOf(listOf(json['component'])[0]))
  if (value === components) return components
  // "No result" stays beside the components, or the oxygen given could pass for a saturation.
  // A blood pressure is the exception: its components are its value.
  const isPressure = codesOf(valuesAt(json, 'component.code')).includes(SYSTOLIC)
  if (isPressure && !isStated(value)) return components
  return joined([value, components], '; ')
}

const extensionOf = (element: unknown, url: string): unknown =>
  valuesAt(element, 'extension').find((each) => textAt(each, 'url') === url)

const stateOf = ({ meta }: Json): string => textAt(extensionOf(meta, UPDATE_STATE), 'valueString')

/** Whether an Observation was withdrawn because its organism got another name. */
export const isOfFormerOrganism = (json: Json): boolean => stateOf(json).includes('"statusBefore":')

/** Whether an Observation was made from a numbered OBX segment. */
export const isFromMessage = (json: Json): boolean => stateOf(json).includes('"setId":')

/**
 * Reads the OBX-4 of each Observation of one report, or undefined where it has none. Earlier releases
 * kept only its digest. If one of them has no more than that, the digests stand in for all.
 */
export function subIdsOf(all: readonly Json[]): (string | undefined)[] {
  const written = all.map(subIdOf)
  const digests = all.map((json) => /"subId":"(\w+)"/.exec(stateOf(json))?.[1])
  // A section's suffix, as in `71020&IMP`, gives a digest without any OBX-4.
  const isSection = (json: Json): boolean =>
    textsAt(json, 'code.coding.system').includes('urn:stele:hl7v2:section')
  const lacksOne = all.some((json, at) => digests[at] && !written[at] && !isSection(json))
  const isWritten = written.some(Boolean) && !lacksOne
  return isWritten ? written.map((each) => each || undefined) : digests
}
