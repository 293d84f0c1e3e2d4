/** What a clinician asks a gateway when she seeks a patient, and what it answers. */

export const FINDING_LIMITS = {
  charactersMax: 200,
  /** The day and the month may be swapped, and a short year may be of two centuries. */
  birthDatesMax: 4,
  /** From one hospital. */
  hitsMax: 20,
} as const

/** A patient fits if she has the number, or the name and one of the birth dates. */
export interface SoughtTerms {
  /** In any system, or `SYSTEM|VALUE`. */
  readonly number?: string
  readonly name?: string
  /** Each is `YYYY-MM-DD` or `YYYY`. If it is empty, any birth date fits. */
  readonly birthDates: readonly string[]
}

/** Who an account is. A gateway tells it only to a clinician who may read the chart's Patient. */
export interface PatientCard {
  /** In hex. After a merge, it is the first of her accounts whose Patient the clinician may read. */
  readonly account: string
  readonly name: string
  readonly birthDate: string
  /** The hospital's record number, or empty. */
  readonly number: string
  /**
   * A hash of each identifier but the SSN, which shows that two hospitals have the same one. It is
   * empty in a search of the register, which leaves no entry in the trail.
   */
  readonly identifierHashes: readonly string[]
}

export interface CardList {
  readonly cards: readonly PatientCard[]
  /** More patients fit than one answer holds. */
  readonly hasMore: boolean
}

export interface FoundCards {
  /** For each request, in order. Null wherever the gateway names nobody, whatever the reason. */
  readonly cards: readonly (PatientCard | null)[]
}
