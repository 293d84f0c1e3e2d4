/** Finds the least levels of a conversion, for a writer that knows more than its custodian will. */
import type { Conversion } from '../../interop/conversion.ts'
import { valuesAt, type JsonObject } from '../../interop/fhir/json.ts'
import { packLevel } from '../../interop/fhir/spread.ts'
import type { Labeller } from '../../interop/labels/labeller.ts'

/** By resource type, each from `packLevel`. */
export function floorsOf(conversion: Conversion, labeller: Labeller): Map<string, number> {
  const bundle: unknown = JSON.parse(Buffer.from(conversion.bundle).toString())
  const floors = new Map<string, number>()
  for (const resource of valuesAt(bundle, 'entry.resource') as JsonObject[]) {
    const type = String(resource['resourceType'])
    const level = packLevel(labeller.judge(type, resource))
    // The original holds all of them.
    for (const each of [type, 'DocumentReference'])
      floors.set(each, level | (floors.get(each) ?? 0))
  }
  return floors
}
