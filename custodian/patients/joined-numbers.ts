/**
 * Release 0.2.0 stored a C-CDA id under 2.25 as the value `root:extension` without a system, and
 * did not index it. This finds those patients by the system and value that the id has now.
 */
import type { IndexedFiles } from '../lookup/indexed-files.ts'
import {
  IDENTITY_LIMITS,
  identifierKey,
  type Identifier,
  type PatientIdentity,
} from '../../custodian-api/patients/patient-identity.ts'
import { HOLDERS_MAX, identifierKeys } from '../../custodian-api/patients/patient-keys.ts'

/**
 * Splits each joined value into its system and value, unless the patient already has that
 * identifier.
 */
function splitNumbers({ identifiers }: PatientIdentity): Identifier[] {
  return identifiers.flatMap((each) => {
    if (each.system !== '') return []
    // A joined value looks like `2.25.123:456`: an OID of three parts, a colon, and the extension.
    const [, root, value] = /^(2\.\d\d+\.\d+):(.+)$/.exec(each.value) ?? []
    if (value === undefined) return []
    const split = { system: `urn:oid:${root}`, value }
    return identifiers.map(identifierKey).includes(identifierKey(split)) ? [] : split
  })
}

/** Adds today's form of each joined number to an identity. */
export function withSplitNumbers(identity: PatientIdentity): PatientIdentity {
  const all = [...identity.identifiers, ...splitNumbers(identity)]
  return { ...identity, identifiers: all.slice(0, IDENTITY_LIMITS.valuesMax) }
}

/** The index keys that such a patient lacks. */
export const joinedKeys = (identity: PatientIdentity): string[] =>
  identifierKeys({ ...identity, identifiers: splitNumbers(identity) })

/** Finds the accounts that have this index key's identifier in the joined form. */
export async function joinedHolders(
  files: IndexedFiles<unknown>,
  key: string,
): Promise<Uint8Array[]> {
  // Only an index key whose system is such an OID can have a joined form.
  if (!/^identifier "2\.\d\d+\.\d+"/.test(key)) return []
  // A damaged file fails the requests for its own account, and must not stop those for others.
  return files.first(key, HOLDERS_MAX, () => undefined)
}
