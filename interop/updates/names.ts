/** Tells apart two things that a sender gave one code. */
import { isFiller, isFillerName } from '../../clinical/fillers.ts'
import { textAt, valuesAt } from '../../clinical/json.ts'
import { wordsOf } from '../../clinical/names.ts'
import { codeOf, conceptOf } from './elements.ts'
import type { Resource } from './view.ts'

const systemOf = (resource: Resource): string =>
  textAt(valuesAt(conceptOf(resource), 'coding')[0], 'system')

/**
 * Normalizes the name of a resource's concept, for comparison. It is empty if the name says
 * nothing.
 */
export function nameKey(resource: Resource): string {
  const name = textAt(conceptOf(resource), 'text', 'coding.display')
  return isFillerName(name) ? '' : wordsOf(name).join(' ')
}

/** Whether both have one catch-all code, which identifies nothing, and different names. */
export function differsByName(a: Resource, b: Resource): boolean {
  if (codeOf(a) !== codeOf(b) || !isFiller(systemOf(a), codeOf(a))) return false
  return nameKey(a) !== '' && nameKey(b) !== '' && nameKey(a) !== nameKey(b)
}

/**
 * Whether one name abbreviates another, as "Hgb" does "Haemoglobin", or "Potassium" "Serum
 * potassium".
 */
function shortens(short: string, long: string): boolean {
  const words = new Set(long.split(' '))
  if (short.split(' ').every((word) => words.has(word))) return true
  // Otherwise it must begin alike, have no digit, and take its letters from the long name in order.
  let foundCount = 0
  for (const letter of long) if (letter === short[foundCount]) foundCount++
  return foundCount === short.length && short[0] === long[0] && !/\d/.test(short)
}

/**
 * Whether both have one local code, but unlike names. Either the code was renamed, or it is a
 * catch-all that we do not know.
 */
export function mayDifferByName(a: Resource, b: Resource): boolean {
  if (codeOf(a) !== codeOf(b) || systemOf(a).startsWith('http')) return false
  const name = nameKey(a)
  const otherName = nameKey(b)
  const saysNothing = (each: string): boolean => each === '' || each === codeOf(a).toLowerCase()
  if (saysNothing(name) || saysNothing(otherName)) return false
  return !shortens(name, otherName) && !shortens(otherName, name)
}
