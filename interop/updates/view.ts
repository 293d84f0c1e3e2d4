/** What the update rules read from a chart, and what they return. */
import type { JsonObject } from '../fhir/json.ts'

/** FHIR JSON. A decimal may be a `JSON.rawJSON` object, which keeps its digits. */
export type Resource = JsonObject

/** The current versions of one patient's resources. Lists have the oldest first. */
export interface ChartView {
  /** By `Type/id`, with the id in the stored resource. */
  get(reference: string): Promise<Resource | undefined>
  /** Those for which `keysOf` gives the key. With a limit, only the newest so many. */
  find(type: string, key: string, limit?: number): Promise<readonly Resource[]>
  /** Whether a withdrawn or erased record has this `Type/id`, and is known to have none of the keys. */
  isRetired?(reference: string, keys: readonly string[]): boolean
  /** Whether a withdrawn or erased record had the key. */
  hasClosed?(type: string, key: string): boolean
  /** The version before the current one. */
  previous?(reference: string): Promise<Resource | undefined>
  /** For Patient and AllergyIntolerance, and for the reports when a FHIR write cancels one. */
  all(type: string): Promise<readonly Resource[]>
}

export interface Update {
  /** Complete, each with the id of the resource that it continues. They cite `urn:uuid:ID`. */
  readonly resources: readonly Resource[]
  /** The stored resources that the input is about and does not change. */
  readonly unchanged: readonly Resource[]
  readonly warnings: readonly string[]
}
