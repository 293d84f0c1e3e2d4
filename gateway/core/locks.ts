/** The gateway's locks: their names, and how to hold several at once. */
import { LRUCache } from 'lru-cache'
import {
  identifierKey,
  identityTerms,
  sourceIdKey,
} from '../../custodian-api/patients/patient-identity.ts'
import type { PatientIdentity } from '../../custodian-api/patients/patient-identity.ts'
import { KeyedLock } from '../../storage/keyed-lock.ts'

export class WatchedLocks extends KeyedLock {
  /** A token for each watched key. It is dropped when a holder finishes, or by eviction. */
  readonly #tokens = new LRUCache<string, object>({ max: 4096 })

  override run<T>(key: string, task: () => Promise<T>): Promise<T> {
    return super.run(key, async () => {
      try {
        return await task()
      } finally {
        this.#tokens.delete(key)
      }
    })
  }

  /** Returns a test of whether no holder of the lock has finished since this call. */
  watch(key: string): () => boolean {
    const token = this.#tokens.get(key) ?? {}
    this.#tokens.set(key, token)
    return () => this.#tokens.peek(key) === token
  }
}

export const chartLock = (account: string): string => `chart ${account}`

/**
 * Lists a lock for each name by which the custodian finds an account, so a person is enrolled once.
 */
export const enrolmentLocks = (identity: PatientIdentity): string[] =>
  [
    ...identity.identifiers.map(identifierKey),
    ...identityTerms(identity),
    ...[...identity.sourceIds, ...identity.linkedIds].map(sourceIdKey),
  ].map((name) => `enrol ${name}`)

/**
 * Runs `task` under several locks. They are taken in sorted order, so two requests never deadlock.
 * The task can call `release` to free one early.
 */
export async function withLocks<T>(
  locks: KeyedLock,
  keys: Iterable<string>,
  task: (release: (key: string) => void) => Promise<T>,
): Promise<T> {
  const held = new Map<string, () => void>()
  try {
    for (const key of [...new Set(keys)].sort()) {
      // Each lock is held by a task that ends only when its `release` is called.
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
