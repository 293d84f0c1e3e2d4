/** Reads what a Medication holds. */
import { joined, objectOf, textAt, valuesAt, type Json } from './json.ts'
import type { Entry, Links } from './links.ts'
import { codeWords, conceptWords, valueWords } from './values.ts'

/** What a record says through the Medication that it cites. */
export interface CitedDrug {
  readonly drug: Json | undefined
  readonly concept: unknown
  readonly name: string
  /** What the Medication holds, if its name gives no strength. */
  readonly strength: string
}

const NO_DRUG: CitedDrug = { drug: undefined, concept: undefined, name: '', strength: '' }

export function ingredientWords(medication: unknown): string {
  const parts = valuesAt(medication, 'ingredient').map(objectOf)
  const words = parts.map(({ itemCodeableConcept: item, itemReference, strength }) => {
    const name = conceptWords(item ?? itemReference) || codeWords(item)
    return name && joined([name, valueWords(strength).replace(/:1$/, '')])
  })
  return joined(words, ' + ')
}

export function citedDrug(entry: Entry, links: Links<Entry>): CitedDrug {
  const cited = entry.json?.['medicationReference']
  if (cited === undefined) return NO_DRUG
  const drug = links.target(entry, cited)
  const concept = drug?.['code']
  const name = conceptWords(concept) || ingredientWords(drug) || textAt(cited, 'display')
  const lacksStrength = valuesAt(drug, 'ingredient.strength').length > 0 && !/\b\d/.test(name)
  return { drug, concept, name, strength: lacksStrength ? ingredientWords(drug) : '' }
}
