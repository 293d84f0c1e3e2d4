/** The one way by which applications, patient scopes and granular scopes reach records. */
import { memoize } from '../../../primitives/collections/memoize.ts'
import type { Caller } from '../../auth/caller.ts'
import { ReadScopes, type Condition } from '../../auth/scopes.ts'
import type { GatewayContext } from '../../core/context.ts'
import type { ScopeFilter } from '../read/chart-options.ts'
import { RequestReading } from '../read/reading.ts'
import { matchesToken, parseToken } from '../search/matching.ts'
import { parametersOf } from '../search/parameters.ts'

/**
 * Makes the filter that admits only what the queries of granular scopes cover. A parameter that a
 * type lacks matches none of its resources.
 */
export function filterOf(scopes: ReadScopes, permission: 'r' | 's'): ScopeFilter {
  const limitsOn = memoize((type: string) => scopes.limitsOn(type, permission))
  const parameters = memoize(parametersOf)
  return {
    name: scopes.nameOfLimits(permission),
    limits: (type) => limitsOn(type) !== undefined,
    async admits({ type, json }) {
      const choices = limitsOn(type)
      // Undefined means that no granular scope limits this type.
      if (choices === undefined) return true
      const { filters, valuesOf } = await parameters(type)
      const holds = ([name, wanted]: Condition): boolean => {
        const parameter = filters.get(name)
        const values = parameter?.type === 'token' ? valuesOf(parameter, json) : []
        return values.some((own) => wanted.some((each) => matchesToken(parseToken(each)!, own)))
      }
      // Each choice is one scope's query. A resource must meet all conditions of one of them.
      return choices.some((conditions) => conditions.every(holds))
    },
  }
}

/**
 * Opens a reading under the token's scopes. `reading.caller` has those scopes, and the reading's
 * charts withhold what lies outside them.
 */
export async function openReading(
  context: GatewayContext,
  caller: Caller,
  permission: 'r' | 's',
): Promise<RequestReading> {
  const scopes = new ReadScopes(caller.grant.scope, caller.charts !== undefined)
  const filter = scopes.isGranular ? filterOf(scopes, permission) : undefined
  const reading = new RequestReading(context, { ...caller, scopes }, { usesSession: true, filter })
  await reading.openApprovedCharts()
  return reading
}
