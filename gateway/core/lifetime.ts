/** What a store declares about its values: whose data they hold, and when they end (ADR 0110). */

/** What has ended so far. Patients are account ids, and both they and records are in hex. */
export interface Ended {
  /** Whether the whole patient is erased. */
  hasPatient(patient: string): boolean
  /**
   * The block time of the last erasure of this record, or of any record if none is given. An erased
   * record can get a new version, so only an older copy must go. 0 if there was no erasure, and
   * infinite for an erased patient.
   */
  erasedAtMs(patient: string, record?: string): number
  /** Whether this time has passed. */
  hasTime(timeMs: number): boolean
}

export interface Lifetime<T> {
  /**
   * Whose data a value holds. A function lists the patients. With `keyOf`, each patient has one
   * value under a key that follows from her account, so the store need not be read to find it.
   *
   * - `none`: the store holds no patient's data.
   * - `dependent`: the `remove` of another store deletes these values with its own.
   * - `kept`: an erasure does not reach the values, and docs/reference/records/erasure.md says why.
   */
  readonly patientsOf:
    | ((value: T, key: string) => readonly string[])
    | { readonly keyOf: (patient: string) => string }
    | 'none'
    | 'dependent'
    | 'kept'
  /** When the value, or its first part, expires. Readers must still check, as deletion comes later. */
  readonly expiresAt?: (value: T) => number | undefined
  /** A patient counts as erased while her erasure still waits. For what is of no use after an undo. */
  readonly endsWhenClosed?: true
  /**
   * Returns what is left of a value, or undefined if nothing is. It runs after the expiry, and after
   * any erasure in a chart of `patientsOf`. By default, the expiry or an erased patient ends it all.
   */
  readonly without?: (value: T, ended: Ended, key: string) => T | undefined | Promise<T | undefined>
  /** Takes the place of the deletion, for an owner with caches, locks or dependent values. */
  readonly remove?: (key: string, value: T, ended: Ended) => Promise<unknown>
}

export const NO_PATIENTS = { patientsOf: 'none' } as const

/** The `patientsOf` of a store whose keys are accounts. */
export const BY_ACCOUNT = { keyOf: (patient: string): string => patient }

export const unlessEmpty = <T>(list: T[]): T[] | undefined => (list.length > 0 ? list : undefined)

export const withoutErased = <T>(
  byPatient: Readonly<Record<string, T>>,
  ended: Ended,
): Record<string, T> =>
  Object.fromEntries(Object.entries(byPatient).filter(([patient]) => !ended.hasPatient(patient)))
