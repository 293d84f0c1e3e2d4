/** Cuts a care plan down to its code status, for the first step of break-glass. */
import { plannedDirectives } from '../../clinical/emergency-kind.ts'
import { objectOf, resourceOf, valuesAt } from '../../clinical/json.ts'
import { utf8Bytes } from '../../primitives/bytes.ts'
import type { ChartResource } from '../charts/types.ts'

/** These say whose decision it is, and whether it holds. */
const KEPT = 'resourceType id modifierExtension status intent subject period created author'.split(
  ' ',
)
const SUBSETTED = {
  system: 'http://terminology.hl7.org/CodeSystem/v3-ObservationValue',
  code: 'SUBSETTED',
}

/** Returns any other resource as it is. */
export function withOnlyCodeStatus(resource: ChartResource): ChartResource {
  const plan =
    resource.descriptor.resourceType === 'CarePlan' ? resourceOf(resource.bytes) : undefined
  if (plan === undefined) return resource
  const excerpt = {
    ...Object.fromEntries(KEPT.map((name) => [name, plan[name]])),
    meta: { ...objectOf(plan['meta']), tag: [...valuesAt(plan, 'meta.tag'), SUBSETTED] },
    activity: plannedDirectives(plan).map((detail) => ({
      detail: { ...detail, status: 'unknown' },
    })),
  }
  const descriptor = { ...resource.descriptor, title: 'Code status', codes: [] }
  return { ...resource, descriptor, bytes: utf8Bytes(JSON.stringify(excerpt)) }
}
