/** What this add-on brings to the custodian. Its code is loaded at the first request. */
import type { AddOnParts, AddOnService } from '../../../custodian/server/add-on.ts'
import type { RowsAnswer, RowsRequest } from '../../../custodian-api/messages/studies.ts'

export function createService({ member, client, keys, carriesVariants }: AddOnParts): AddOnService {
  async function studyOutcomes(request: RowsRequest): Promise<RowsAnswer> {
    const { studyRows } = await import('./rows.ts')
    const { labels } = keys.patients
    const tagKeyOf = (account: Uint8Array) => keys.tagKey(account)
    const parts = { client, packs: keys.packs, labels, tagKeyOf, member, carriesVariants }
    return studyRows(parts, request)
  }
  return {
    handlers: {
      studyOutcomes,
      async studyRows(request) {
        const { consenting, unreadable, cohort } = await this.studyOutcomes!(request)
        return { consenting, unreadable, cohort }
      },
    },
  }
}
