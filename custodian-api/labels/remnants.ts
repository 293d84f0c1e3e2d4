/**
 * A remnant is what the custodian remembers of a resource that was erased or never stored: its level
 * and topics under hashes of its names, and hashes of the names that it cites. Levels pass through it
 * as they would through the resource (ADR 0144).
 */
import { toHex } from '../../primitives/bytes.ts'
import { firstHalf } from '../../primitives/calls/charts/pack-labels.ts'
import type { RememberedLabels, RememberedResource } from '../patients/patient-file.ts'
import { idOf } from './items.ts'
import { hashName, isHashed, lastName, QUALIFIER, termOfKey } from './names.ts'

/** Qualifies a name by which the update rules recognize a record. No resource cites it. */
export const IDENTITY = 'identity '
/** Replaces that qualifier in a remnant. A resource that would have continued the record cites it. */
export const FORMER = 'former '

export const isRemnant = ({ source }: RememberedResource): boolean => isHashed(source)

export const remnantName = (name: string): string =>
  hashName(name.startsWith(IDENTITY) ? FORMER + name.slice(IDENTITY.length) : name)

export const remnantId = (resource: RememberedResource): { source: string; name: string } => ({
  source: termOfKey(idOf(resource)),
  name: hashName(lastName(resource)),
})

export function toRemnants({ verdicts, resources }: RememberedLabels): RememberedLabels {
  return {
    verdicts: verdicts.map((each) => ({ ...each, name: remnantName(each.name) })),
    resources: resources.map((each) => ({
      ...remnantId(each),
      citedAs: each.citedAs.map(remnantName),
      cites: each.cites.map(hashName),
      storedAt: null,
      keys: each.keys,
    })),
  }
}

/** Replaces these records by their remnants, with the verdicts under names that only they had. */
export function withoutRecords(
  { verdicts, resources }: RememberedLabels,
  records: readonly Uint8Array[],
): RememberedLabels {
  const keys = new Set(records.map((record) => toHex(firstHalf(record))))
  const isErased = (resource: RememberedResource): boolean =>
    !isRemnant(resource) && resource.keys.some((key) => keys.has(toHex(key)))
  const erased = resources.filter(isErased)
  const rest = resources.filter((each) => !isErased(each))
  const names = new Set(erased.flatMap(({ citedAs }) => citedAs))
  for (const { citedAs } of rest) for (const name of citedAs) names.delete(name)
  const isTheirs = ({ name }: { name: string }): boolean =>
    names.has(name) || names.has(name.replace(QUALIFIER, ''))
  const remnants = toRemnants({ verdicts: verdicts.filter(isTheirs), resources: erased })
  return {
    verdicts: [...verdicts.filter((each) => !isTheirs(each)), ...remnants.verdicts],
    resources: [...rest, ...remnants.resources],
  }
}
