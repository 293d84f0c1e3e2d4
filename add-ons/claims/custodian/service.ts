/** What this add-on brings to the custodian. Its code is loaded at the first request. */
import type { AddOnParts, AddOnService } from '../../../custodian/server/add-on.ts'

export function createService({ client, keys }: AddOnParts): AddOnService {
  return {
    handlers: {
      async findVisits(request) {
        const { findVisits } = await import('./find-visits.ts')
        return findVisits({ client, packs: keys.packs }, request)
      },
    },
  }
}
