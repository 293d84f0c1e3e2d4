/** Recognizes organisms, and the results that hold only for one. */
import { textAt } from '../../clinical/json.ts'
import { ANTIMICROBIAL, MICROBE, susceptibilityCategoryOf } from '../../clinical/microbiology.ts'
import { codeOf, wordsOf } from './elements.ts'
import type { Resource } from './view.ts'

/** A genus, or its initial, and a species. */
const BINOMIAL = /^[A-Z](?:[a-z]+|\.) [a-z]{3,}$/
/** The resistances that an organism's name may state, each with the drugs that it rules out. */
const NAMED_RESISTANCES: readonly (readonly [name: RegExp, drug: RegExp])[] = [
  [/\bMRS[AE]\b|(?:methicillin|oxacillin)\W+resist/i, /cill?in|\bce(?:f|ph)(?!taro|tobi)|penem/i],
  [/\bVR(?:E|SA)\b|vancomycin\W+resist/i, /vancom/i],
  [/\bESBL\b|extended.spectrum/i, /cill?in|\bce(?:f|ph)|aztreonam/i],
  [/\b(?:C[RP]E|KPC|NDM)\b|carbapenem/i, /cill?in|\bce(?:f|ph)|penem/i],
]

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

/** Whether `name` states a resistance that a susceptible result, reported for `former`, contradicts. */
export function isOvertakenBy(name: string, child: Resource, former: string): boolean {
  if (susceptibilityCategoryOf(child) !== 'S') return false
  const title = `${codeOf(child)} ${textAt(child, 'code.text')}`
  const affirmed = name.replaceAll(/\bno[nt]?\W+\w+|\w+\W+(?:negative|not detected)/gi, '')
  return NAMED_RESISTANCES.some(
    ([mark, drug]) => mark.test(affirmed) && !mark.test(former) && drug.test(title),
  )
}
