import { SteleError } from '../../primitives/error.ts'
import { createLabeller, type Labeller } from '../labels/labeller.ts'
import type { CoarseClass } from './classes.ts'
import type { Coding } from './codings.ts'
import { onlyErrors } from './input.ts'
import { asObject } from './json.ts'
import { checkDepth } from './json-spans.ts'
import { patientFields } from './plan.ts'
import { Planner } from './planner.ts'
import { memorySpool } from './resource-store.ts'
import type { Confidentiality, Sensitivity } from './sensitivity.ts'
import { BUNDLE_LIMITS, parseJson, unpack, type BundleLimits, type EntryRequest } from './source.ts'
import { unpackLevel } from './spread.ts'
import { createDecoder, encodingOf, refuseOtherFormats } from './text.ts'
import type { Warn } from './warnings.ts'

export { BUNDLE_LIMITS, type BundleLimits } from './source.ts'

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
  /** Whom it is about: the `reference` of the patient's entry, or `Patient/id` when the bundle has none, behind the server's address where that is told. A clinical resource that names nobody belongs to the bundle's patient when there is exactly one. Absent for directory entries. */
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

/**
 * Maps a FHIR R4 Bundle to one description per entry, in entry order; nested bundles are unpacked. Pure: the same bytes give the same answer.
 * No part is lost without a word: an entry that holds nothing to store (a DELETE, a failed request) goes to `warn`, and without `warn` the bundle is refused.
 * An OperationOutcome is a message of the server, not a record; a bundle that holds only an error is refused.
 * Throws `FHIR_TOO_LARGE`, `FHIR_NOT_JSON`, `FHIR_NOT_A_BUNDLE`, `FHIR_NOT_R4`, `FHIR_EXPORT_FAILED`, `FHIR_BAD_ENTRY` (details name the entry and the rule).
 * Source: HL7 FHIR R4 (4.0.1) §2.36 Bundle.
 */
export function readBundle(source: Uint8Array, limits: BundleLimits = BUNDLE_LIMITS, warn: Warn = refuseLoss, labeller: Labeller = createLabeller()): FhirResource[] {
  const text = readText(source, limits)
  const json = parseJson(text, {})
  if (asObject(json)?.['resourceType'] !== 'Bundle') {
    throw new SteleError({ code: 'FHIR_NOT_A_BUNDLE', message: 'the file is not a FHIR Bundle', details: { rule: 'resourceType must be "Bundle"' } })
  }
  let hasError = false
  const resources = unpack({ text, json, index: 0 }, (warning) => {
    hasError ||= warning.kind === 'source-error'
    warn(warning)
  }, limits)
  if (resources.length === 0 && hasError) throw onlyErrors()
  const planner = new Planner({ labeller, spool: memorySpool(), warn })
  planner.add(resources)
  // Several patients are no fault here: `requireOnePatient` refuses them where they would share an account.
  const decisions = planner.finish()
  const { count, store, graph } = decisions
  return Array.from({ length: count }, (_, row) => ({ ...store.body(row).description, ...patientFields(decisions, row), ...unpackLevel(graph.levelOf(row)), bytes: store.bytes(row) }))
}

const refuseLoss: Warn = ({ entry }) => {
  if (entry !== undefined) throw new SteleError({ code: 'FHIR_BAD_ENTRY', message: 'an entry of the bundle cannot be stored', details: { entry, rule: 'an entry must have a resource' } })
}

function readText(source: Uint8Array, limits: BundleLimits): string {
  if (source.length > limits.bundleBytesMax) {
    throw new SteleError({ code: 'FHIR_TOO_LARGE', message: 'the bundle is larger than the limit', details: { bytes: source.length, bundleBytesMax: limits.bundleBytesMax } })
  }
  refuseOtherFormats(source, {})
  const text = createDecoder(encodingOf(source))(source, {})
  checkDepth(text, limits.depthMax)
  return text
}
