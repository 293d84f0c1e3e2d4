/** Marks the hospital that a resource comes from, where an answer joins several. */
import { CHART_URLS } from '../../../client/charts/bundle.ts'
import { sourceFinder } from '../../../client/charts/sources.ts'
import type { ChartSource } from '../../../client/charts/types.ts'
import { asList, asObject } from '../../../interop/fhir/json.ts'
import type { GatewayContext } from '../../core/context.ts'
import type { FhirJson } from '../json.ts'
import { enrollerOf } from '../chart-facts.ts'

/** Caches the name of each member institution. */
class Sources {
  readonly byMember = new Map<number, ChartSource>()
}

/** Finds the institution that enrolled an account. The account must exist. */
export async function findSourceHospital(
  context: GatewayContext,
  account: Uint8Array,
): Promise<ChartSource> {
  const { byMember } = context.service(Sources)
  const { institution, signal } = context
  const member = await enrollerOf(context, account)
  if (!byMember.has(member))
    byMember.set(member, await sourceFinder(institution.client, { signal })(member))
  return byMember.get(member)!
}

/**
 * Tags a resource with its hospital, in place. The writer's own `meta.source` stays, but its tags
 * of this system are dropped, so that it cannot forge one.
 */
export function markSource(json: FhirJson, { member, name }: ChartSource): void {
  const meta = asObject(json['meta'])
  const system = CHART_URLS.member
  const others = asList(meta?.['tag']).filter((each) => asObject(each)?.['system'] !== system)
  json['meta'] = {
    source: `${CHART_URLS.source}:${encodeURIComponent(name)}`,
    ...meta,
    tag: [...others, { system, code: String(member), display: name }],
  }
}
