/** Finds the drug of a prescription, dispense, administration or statement, wherever it is coded. */
import { readCoding, type Coding } from './codings.ts'
import { asObject, asText, valuesAt, type JsonObject } from './json.ts'

export interface Drug {
  readonly codes: readonly Coding[]
  /** The reference to a Medication that is not in the bundle. Another file may hold it. */
  readonly elsewhere?: string
}

/** Reads the codes of `medication[x]`: inline, contained, or in the entry that `resolve` finds. */
export function drugOf(
  resource: JsonObject,
  resolve: (reference: string) => JsonObject | undefined,
): Drug {
  const reference = asText(asObject(resource['medicationReference'])?.['reference'])
  if (reference === undefined) return { codes: codingsAt(resource, 'medicationCodeableConcept') }
  if (reference.startsWith('#')) {
    const contained = valuesAt(resource, 'contained').map(asObject)
    return { codes: medicationCodes(contained.find((each) => each?.['id'] === reference.slice(1))) }
  }
  const target = resolve(reference)
  if (target === undefined) return { codes: [], elsewhere: reference }
  return { codes: medicationCodes(target) }
}

const medicationCodes = (target: JsonObject | undefined): Coding[] =>
  target?.['resourceType'] === 'Medication' ? codingsAt(target, 'code') : []

/** The codings of `first`, then those of `second` that are not among them. */
export function joinCodings(first: readonly Coding[], second: readonly Coding[]): Coding[] {
  const seen = new Set(first.map(keyOf))
  return [...first, ...second.filter((coding) => !seen.has(keyOf(coding)))]
}

/**
 * The codings that all Medications of one name share. If two clash, a record thus never gets the
 * code of the wrong drug.
 */
export function commonCodings([first = [], ...others]: readonly (readonly Coding[])[]): Coding[] {
  const sets = others.map((codings) => new Set(codings.map(keyOf)))
  return first.filter((coding) => sets.every((set) => set.has(keyOf(coding))))
}

const keyOf = ({ system, code }: Coding): string => `${system}|${code}`

const codingsAt = (resource: JsonObject, concept: string): Coding[] =>
  valuesAt(resource, `${concept}.coding`).flatMap((value) => readCoding(value) ?? [])
