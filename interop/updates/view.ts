/** What the update rules read from a chart, and what they return. */
import type { JsonObject } from '../fhir/json.ts'

/** FHIR JSON. A decimal may be a `JSON.rawJSON` object, which keeps its digits. */
export type Resource = JsonObject

/** The current versions of one patient's resources. Lists have the oldest first. */
export interface ChartView {
  /** Gets a resource by `Type/id`, with the id that the stored resource has. */
  get(reference: string): Promise<Resource | undefined>
  /** Finds the resources for which `keysOf` gives the key. A limit keeps only the newest. */
  find(type: string, key: string, limit?: number): Promise<readonly Resource[]>
  /** Whether a withdrawn or erased record has this `Type/id`, and is known to have none of the keys. */
  isRetired?(reference: string, keys: readonly string[]): boolean
  /** Whether a withdrawn or erased record had the key. */
  hasClosed?(type: string, key: string): boolean
  /** The version before the current one. */
  previous?(reference: string): Promise<Resource | undefined>
  /**
   * Lists a whole type. The rules need this only for Patients, allergies, Flags, reports after a FHIR
   * cancellation, and an update that finds no record. With a limit, only the newest are needed.
   */
  all(type: string, limit?: number): Promise<readonly Resource[]>
}

export interface Update {
  /**
   * The new versions in full, each with the id of its record. They cite each other as
   * `urn:uuid:ID`.
   */
  readonly resources: readonly Resource[]
  /** The stored resources that the input is about and does not change. */
  readonly unchanged: readonly Resource[]
  readonly warnings: readonly string[]
}
