/**
 * Release 0.2.0 stored a C-CDA id under 2.25 as the value `root:extension` without a system, and
 * did not index it. This finds those patients by the system and value that the id has now.
 */
import { utf8Bytes } from '../primitives/bytes.ts'
import { sha256Hex } from '../primitives/hash.ts'
import type { EncryptedFiles } from '../vault/disk/encrypted-files.ts'
import { decodePatientFile } from './patient-file.ts'
import {
  IDENTITY_LIMITS,
  identifierKey,
  type Identifier,
  type PatientIdentity,
} from './patient-identity.ts'
import { identifierKeys } from './patient-keys.ts'

function splitNumbers({ identifiers }: PatientIdentity): Identifier[] {
  return identifiers.flatMap((each) => {
    const [, root, value] = (each.system === '' && /^(2\.\d\d+\.\d+):(.+)$/.exec(each.value)) || []
    if (value === undefined) return []
    const split = { system: `urn:oid:${root}`, value }
    return identifiers.map(identifierKey).includes(identifierKey(split)) ? [] : split
  })
}

export function withSplitNumbers(identity: PatientIdentity): PatientIdentity {
  const all = [...identity.identifiers, ...splitNumbers(identity)]
  return { ...identity, identifiers: all.slice(0, IDENTITY_LIMITS.valuesMax) }
}

/** The accounts that an index key may mean. The first key with such a root reads every file. */
export function joinedNumberLookup(files: EncryptedFiles): (key: string) => Promise<Uint8Array[]> {
  let index: Promise<Map<string, Uint8Array[]>> | undefined
  return async (key) => {
    if (!/^identifier "2\.\d\d+\.\d+"/.test(key)) return []
    index ??= readIndex(files).catch((error: unknown) => {
      index = undefined
      throw error
    })
    return (await index).get(digestOf(key)) ?? []
  }
}

const digestOf = (key: string): string => sha256Hex(utf8Bytes(key))

async function readIndex(files: EncryptedFiles): Promise<Map<string, Uint8Array[]>> {
  const index = new Map<string, Uint8Array[]>()
  // A damaged file fails the requests for its own account, and must not stop those for others.
  for await (const { id, value } of files.entries(() => undefined)) {
    const { identity } = decodePatientFile(value)
    const keys = identifierKeys({ ...identity, identifiers: splitNumbers(identity) })
    for (const key of keys.map(digestOf)) index.set(key, [...(index.get(key) ?? []), id])
  }
  return index
}
