/** Looks up the names that the portal shows for the hospitals of a study, also for one that has left. */
import type { SiteNames, Study } from '../client/study-types.ts'
import type { GatewayContext } from '../../../gateway/core/context.ts'
import { InstitutionNames } from '../../../gateway/core/institution-names.ts'

export function siteNamesOf(context: GatewayContext, { sites }: Study): SiteNames {
  const names = context.service(InstitutionNames)
  const entries = sites.flatMap((member) => {
    const name = names.of(member)
    if (name === undefined) return []
    // Each hospital chooses its own name, so two may have the same.
    const isShared = sites.some((other) => other !== member && names.of(other) === name)
    return [[member, isShared ? `${name} (member ${member})` : name] as const]
  })
  return Object.fromEntries(entries)
}
