/** Reads the value of an Observation. */
import { joined, listOf, objectOf, valuesAt, type Json } from './json.ts'
import { codesOf, codeWords, conceptWords, numberWords } from './values.ts'
import { quantityWords, resultWords, unitWords } from './values.ts'
import { text } from './words/words.ts'

const SYSTOLIC = '8480-6'
const DIASTOLIC = '8462-4'

const nameOf = ({ code }: Json): string => conceptWords(code) || codeWords(code)
const isStated = (words: string): boolean => words !== '' && !words.startsWith(text.noResult(''))

/** Puts the components into words, with a blood pressure as "120/80". Returns '' if none has a value. */
export function componentWords(json: Json): string {
  const parts = listOf(json['component']).map(objectOf)
  if (!parts.some((part) => isStated(resultWords(part)))) return ''
  const pressureParts = [SYSTOLIC, DIASTOLIC].map((code) =>
    parts.find((part) => codesOf(part['code']).includes(code)),
  )
  const [systolic, diastolic] = pressureParts.map((part) => objectOf(part?.['valueQuantity'])) as [
    Json,
    Json,
  ]
  const isPlain = (each: Json): boolean => typeof each['value'] === 'number' && !each['comparator']
  const isPressure =
    isPlain(systolic) && isPlain(diastolic) && unitWords(systolic) === unitWords(diastolic)
  const pressure = isPressure ? `${numberWords(systolic['value'])}/${quantityWords(diastolic)}` : ''
  const lines = parts
    .filter((part) => !(isPressure && pressureParts.includes(part)))
    .map((part) =>
      joined([nameOf(part) === nameOf(json) ? '' : nameOf(part), resultWords(part)], ': '),
    )
  return joined([pressure, ...lines], '; ')
}

/** The value with its components, or else why there is none. */
export function observationWords(json: Json): string {
  const own = resultWords(json)
  const parts = componentWords(json)
  if (parts === '') return own || resultWords(objectOf(listOf(json['component'])[0]))
  // "No result" stays beside the components, or the oxygen given could pass for a saturation.
  // A blood pressure is the exception: its components are its value.
  const isPressure = codesOf(valuesAt(json, 'component.code')).includes(SYSTOLIC)
  if (own === parts || (isPressure && !isStated(own))) return parts
  return joined([own, parts], '; ')
}
