import { SteleError } from '../../primitives/error.ts'
import { createLabeller, type Labeller } from '../labels/labeller.ts'
import { onlyErrors } from './import/input.ts'
import { asObject } from './json.ts'
import { checkDepth } from './json-spans.ts'
import { patientFields } from './import/plan.ts'
import { Planner } from './import/planner.ts'
import { memorySpool } from './import/resource-store.ts'
import { BUNDLE_LIMITS, parseJson, unpack, type BundleLimits } from './import/source.ts'
import { unpackLevel } from './import/spread.ts'
import { createDecoder, encodingOf, refuseOtherFormats } from './import/text.ts'
import type { Warn } from './import/warnings.ts'
import type { FhirResource } from './fhir-resource.ts'

export type { FhirResource } from './fhir-resource.ts'

export { BUNDLE_LIMITS, type BundleLimits } from './import/source.ts'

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
