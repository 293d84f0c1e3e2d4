/** Compares the names of organisms, which laboratories abbreviate, and send along with a count. */
import { textAt } from '../../clinical/json.ts'
import { ANTIMICROBIAL, MICROBE, susceptibilityCategoryOf } from '../../clinical/microbiology.ts'
import { codeOf, wordsOf } from './elements.ts'
import type { Resource } from './view.ts'

/** Words that say how much has grown, or how sure the laboratory is, and not what it is. */
const NO_PART_OF_NAME =
  /^(?:cfu|col|colony|colonies|per|ml|greater|less|more|than|to|of|growth|heavy|moderate|light|scanty?|few|rare|many|isolated?|organism|presumptive|probable|confirmed|spp?|species)$/
/** A genus, or its initial, and a species. */
const BINOMIAL = /^[A-Z](?:[a-z]+|\.) [a-z]{3,}$/

/** Whether a result's code says that its value is an organism, and it has one. */
export function namesOrganism(result: Resource): boolean {
  const name = `${codeOf(result)} ${textAt(result, 'code.text')}`
  const isOrganism = /\borg|organism|isolate|bacteria|fungus|cult|identif/i.test(name)
  return isOrganism && !/count|comment|status|suscept/i.test(name) && wordsOf(result) !== ''
}

/** Whether a result's code or its value shows that it is an organism. */
export const isOrganism = (result: Resource): boolean =>
  namesOrganism(result) || MICROBE.test(wordsOf(result))

export const looksLikeOrganism = (words: string): boolean =>
  MICROBE.test(words) || BINOMIAL.test(words)

/**
 * Whether a child holds only for the organism `name`, which is '' if it is not known. A drug's test
 * always does. A stain, an identification, or what follows from a mere "Positive" does not.
 */
export function dependsOnOrganism(child: Resource, name: string): boolean {
  const title = `${codeOf(child)} ${textAt(child, 'code.text')}`
  if (susceptibilityCategoryOf(child) !== undefined || ANTIMICROBIAL.test(title)) return true
  return !MICROBE.test(wordsOf(child)) && (name === '' || looksLikeOrganism(name))
}

/** Cuts an organism's words to the length that its susceptibilities repeat. */
export const nameIn = (result: Resource): string => wordsOf(result).slice(0, 200)

function partsOf(name: string): string[] {
  const words = name.toLowerCase().match(/[\p{L}\d]+/gu) ?? []
  const parts = words.filter((each) => /^\p{L}/u.test(each) && !NO_PART_OF_NAME.test(each))
  // A name that is only a number, such as a code without its text, is compared as it is.
  return parts.length > 0 ? parts : words
}

const isOneGenus = (a = '', b = ''): boolean => a.startsWith(b) || b.startsWith(a)

/** Whether two names differ only in an amount, or in how the genus of a species is abbreviated. */
export function isSameOrganism(a: string, b: string): boolean {
  const [genus, ...rest] = partsOf(a)
  const [otherGenus, ...otherRest] = partsOf(b)
  if (rest.join() !== otherRest.join()) return false
  return rest.length > 0 ? isOneGenus(genus, otherGenus) : genus === otherGenus
}

/** Whether one name only says more than the other, as "Staph aureus (MRSA)" does. */
export function mayBeSameOrganism(a: string, b: string): boolean {
  const [shorter, longer] = [partsOf(a), partsOf(b)].sort((x, y) => x.length - y.length)
  const [genus, ...rest] = shorter!
  if (genus === undefined) return false
  const hasGenus = longer!.includes(genus) || isOneGenus(genus, longer![0])
  return hasGenus && rest.every((each) => longer!.includes(each))
}
