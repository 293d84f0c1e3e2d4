/** Tells apart two things that a sender gave one code. */
import { isFiller, isFillerName } from '../../clinical/fillers.ts'
import { textAt, valuesAt } from '../../clinical/json.ts'
import { wordsOf } from '../../clinical/names.ts'
import { codeOf, conceptOf } from './elements.ts'
import type { Resource } from './view.ts'

const systemOf = (resource: Resource): string =>
  textAt(valuesAt(conceptOf(resource), 'coding')[0], 'system')

/** Its name, to compare. Empty if that says nothing. */
export function nameKey(resource: Resource): string {
  const name = textAt(conceptOf(resource), 'text', 'coding.display')
  return isFillerName(name) ? '' : wordsOf(name).join(' ')
}

/** Whether both have one catch-all code, which identifies nothing, and different names. */
export function namesAnother(a: Resource, b: Resource): boolean {
  if (codeOf(a) !== codeOf(b) || !isFiller(systemOf(a), codeOf(a))) return false
  return nameKey(a) !== '' && nameKey(b) !== '' && nameKey(a) !== nameKey(b)
}

/** As "Hgb" for "Haemoglobin", or "Potassium" for "Serum potassium". */
function shortens(short: string, long: string): boolean {
  const words = new Set(long.split(' '))
  if (short.split(' ').every((word) => words.has(word))) return true
  let at = 0
  for (const letter of long) if (letter === short[at]) at++
  return at === short.length && short[0] === long[0] && !/\d/.test(short)
}

/** A local code with two unlike names was either renamed, or is a catch-all that we do not know. */
export function mayNameAnother(a: Resource, b: Resource): boolean {
  if (codeOf(a) !== codeOf(b) || systemOf(a).startsWith('http')) return false
  const names = [nameKey(a), nameKey(b)] as const
  if (names.includes('') || names.includes(codeOf(a).toLowerCase())) return false
  return !shortens(names[0], names[1]) && !shortens(names[1], names[0])
}
