/** Orders a patient's names for display. Matching keeps the index's order, which is the sender's. */
import { fold } from '../../clinical/names.ts'
import { rankName } from '../../clinical/values.ts'
import { toIdentity, type PatientIdentity } from '../../custodian-api/patients/patient-identity.ts'
import { valuesAt } from '../../interop/fhir/json.ts'
import { personOf } from '../../interop/fhir/person.ts'
import type { Institution } from '../core/institution.ts'

/** A Patient's former names and nicknames, as the index spells them. Empty if she has no other. */
export function listUnusedNames(patient: unknown, nowMs: number): string[] {
  /** Spells the names that are in use, which `rankName` ranks 0, or else all the others. */
  function spell(isInUse: boolean): readonly string[] {
    const name = valuesAt(patient, 'name').filter(
      (each) => (rankName(each, nowMs) === 0) === isInUse,
    )
    return toIdentity({ names: personOf({ name }).names.map(({ text }) => text) }).names
  }
  const used = new Set(spell(true).map(fold))
  return used.size === 0 ? [] : spell(false).filter((name) => !used.has(fold(name)))
}

/** The account's identity with the name in use first. Do not match or store it. */
export async function readShownIdentity(
  custodian: Institution['custodian'],
  account: Uint8Array,
): Promise<PatientIdentity> {
  const known = await custodian.identity(account)
  if (known.names.length < 2) return known
  const unused = new Set((await custodian.unusedNames(account))?.map(fold))
  const rank = (name: string): number => Number(unused.has(fold(name)))
  return { ...known, names: known.names.toSorted((a, b) => rank(a) - rank(b)) }
}
