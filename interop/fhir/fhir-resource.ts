/** A FHIR resource with the labels under which it is stored. */
import type { CoarseClass } from './classes.ts'
import type { Coding } from './codings.ts'
import type { Confidentiality, Sensitivity } from './sensitivity.ts'
import type { EntryRequest } from './import/source.ts'

/** One resource of a bundle, ready to become one record. */
export interface FhirResource {
  /** Position in the bundle's entry list, from 0. */
  readonly entry: number
  readonly resourceType: string
  /** How other entries refer to it: `fullUrl`, else `Type/id`. */
  readonly reference: string
  /** Its own id, if it has one. */
  readonly id?: string
  /** What it is about: first coding of its main field. */
  readonly code?: Coding
  /** All codings of that field, the primary one included. */
  readonly codes: readonly Coding[]
  /** The reference to its Medication, where that is not in the same bundle. */
  readonly medication?: string
  /** The clinically relevant date, in its original text and precision. */
  readonly date?: string
  /** When its server last changed it, ms: exports hold several versions of one resource. */
  readonly changedMs?: number
  /** Who wrote it: a reference as it stands in the resource, or the encounter's participant, or its service provider. */
  readonly author?: string
  /**
   * Whom it is about: the `reference` of the patient's entry, or `Patient/id` when the bundle has
   * none, behind the server's address where that is told. A clinical resource that names nobody
   * belongs to the bundle's patient when there is exactly one. Absent for provider entries.
   */
  readonly subject?: string
  /** The person whom it names, under one name however the bundle refers to them: merged patients are one. */
  readonly patient?: string
  /** Further patients whose data it holds, such as the members of a Group. */
  readonly otherPatients?: readonly string[]
  /** The request of its entry. A conditional update names the resource by an identifier. */
  readonly request?: EntryRequest
  /** It is the present state of its record, not part of an export, so only the newest version is compared with it. */
  readonly isCurrent?: boolean
  /** Further names of the resource itself and of those it refers to, by `Type/id`. Its entry is tagged with them too. */
  readonly otherNames?: Readonly<Record<string, readonly string[]>>
  readonly class: CoarseClass
  readonly confidentiality: Confidentiality
  /** Why it is sensitive, ascending. */
  readonly sensitivities: readonly Sensitivity[]
  /** The resource's own bytes as they stand in the source (UTF-8), so that decimals keep their precision. */
  readonly bytes: Uint8Array
}
