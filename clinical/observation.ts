/** Reads the value of an Observation. */
import { joined, listOf, objectOf, valuesAt, type Json } from './json.ts'
import { codesOf, codeWords, conceptWords, numberWords } from './values.ts'
import { quantityWords, resultWords, unitWords } from './values.ts'
import { text } from './words/words.ts'

const SYSTOLIC = '8480-6'
const DIASTOLIC = '8462-4'

const nameOf = ({ code }: Json): string => conceptWords(code) || codeWords(code)
const isStated = (words: string): boolean => words !== '' && !words.startsWith(text.noResult(''))

/** '' if no component has a value. */
export function componentWords(json: Json): string {
  const parts = listOf(json['component']).map(objectOf)
  if (!parts.some((part) => isStated(resultWords(part)))) return ''
  const halves = [SYSTOLIC, DIASTOLIC].map((code) =>
    parts.find((part) => codesOf(part['code']).includes(code)),
  )
  const [upper, lower] = halves.map((part) => objectOf(part?.['valueQuantity'])) as [Json, Json]
  const isPlain = (each: Json): boolean => typeof each['value'] === 'number' && !each['comparator']
  const isPressure = isPlain(upper) && isPlain(lower) && unitWords(upper) === unitWords(lower)
  const pressure = isPressure ? `${numberWords(upper['value'])}/${quantityWords(lower)}` : ''
  const lines = parts
    .filter((part) => !(isPressure && halves.includes(part)))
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
  // The oxygen that was given is no saturation, but a pressure needs no value beside its halves.
  const isPressure = codesOf(valuesAt(json, 'component.code')).includes(SYSTOLIC)
  return joined([own === parts || (isPressure && !isStated(own)) ? '' : own, parts], '; ')
}
