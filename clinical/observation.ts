/** Reads the value of an Observation. */
import { joined, listOf, objectOf } from './json.ts'
import { type Json } from './json.ts'
import { codesOf, conceptOrCode, numberWords } from './values.ts'
import { quantityWords, resultWords } from './values.ts'
import { unitWords } from './values.ts'

const SYSTOLIC = '8480-6'
const DIASTOLIC = '8462-4'

function componentWords(json: Json): string {
  const parts = listOf(json['component']).map(objectOf)
  const [upper, lower] = [SYSTOLIC, DIASTOLIC].map((code) =>
    objectOf(parts.find((part) => codesOf(part['code']).includes(code))?.['valueQuantity']),
  ) as [Json, Json]
  const isPlain = (each: Json): boolean => typeof each['value'] === 'number' && !each['comparator']
  if (isPlain(upper) && isPlain(lower) && unitWords(upper) === unitWords(lower))
    return `${numberWords(upper['value'])}/${quantityWords(lower)}`
  const lines = parts.map((part) => joined([conceptOrCode(part['code']), resultWords(part)], ': '))
  return joined(lines, '; ')
}

export const observationWords = (json: Json): string => resultWords(json) || componentWords(json)
