/** Holds several of the gateway's locks at once. */
import {
  identifierKey,
  identityTerms,
  sourceIdKey,
} from '../../custodian-api/patients/patient-identity.ts'
import type { PatientIdentity } from '../../custodian-api/patients/patient-identity.ts'
import type { KeyedLock } from '../../storage/keyed-lock.ts'

export const chartLock = (account: string): string => `chart ${account}`

/** One for each name by which the custodian finds an account, so a person is enrolled once. */
export const enrolmentLocks = (identity: PatientIdentity): string[] =>
  [
    ...identity.identifiers.map(identifierKey),
    ...identityTerms(identity),
    ...[...identity.sourceIds, ...identity.linkedIds].map(sourceIdKey),
  ].map((name) => `enrol ${name}`)

/** Takes them in sorted order, so two requests never deadlock. `release` frees one early. */
export async function withLocks<T>(
  locks: KeyedLock,
  keys: Iterable<string>,
  task: (release: (key: string) => void) => Promise<T>,
): Promise<T> {
  const held = new Map<string, () => void>()
  try {
    for (const key of [...new Set(keys)].sort()) {
      await new Promise<void>((taken) => {
        void locks.run(key, () => {
          taken()
          return new Promise<void>((release) => held.set(key, release))
        })
      })
    }
    return await task((key) => held.get(key)?.())
  } finally {
    for (const release of held.values()) release()
  }
}
