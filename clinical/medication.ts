/** Reads what a Medication holds. */
import { joined, objectOf } from './json.ts'
import { valuesAt } from './json.ts'
import { codeWords, conceptWords } from './values.ts'
import { valueWords } from './values.ts'

export function ingredientWords(medication: unknown): string {
  const parts = valuesAt(medication, 'ingredient').map(objectOf)
  const words = parts.map(({ itemCodeableConcept: item, itemReference, strength }) => {
    const name = conceptWords(item ?? itemReference) || codeWords(item)
    return name && joined([name, valueWords(strength).replace(/:1$/, '')])
  })
  return joined(words, ' + ')
}
