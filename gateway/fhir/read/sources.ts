/** Marks the hospital that a resource comes from, where an answer joins several. */
import { CHART_URLS } from '../../../client/charts/bundle.ts'
import { sourceFinder } from '../../../client/charts/sources.ts'
import type { ChartSource } from '../../../client/charts/types.ts'
import { asList, asObject } from '../../../interop/fhir/json.ts'
import type { GatewayContext } from '../../core/context.ts'
import type { FhirJson } from '../json.ts'
import { enrollerOf } from '../chart-facts.ts'

/** One entry for each member. */
class Sources {
  readonly byMember = new Map<number, ChartSource>()
}

/** Of an account that exists. */
export async function sourceOf(context: GatewayContext, account: Uint8Array): Promise<ChartSource> {
  const { byMember } = context.service(Sources)
  const { institution, signal } = context
  const member = await enrollerOf(context, account)
  if (!byMember.has(member))
    byMember.set(member, await sourceFinder(institution.client, { signal })(member))
  return byMember.get(member)!
}

/** A writer's own `meta.source` stays. Its tags of this system do not, so it cannot forge one. */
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
