/** What the commands say about checks of identifiers at other institutions. */
import type { Review } from '../../../custodian-api/patients/identity-reviews.ts'
import {
  collectDisputes,
  NO_OTHER_INDEX,
} from '../../../institution/enrolment/identity-elsewhere.ts'
import type { CheckParts, CheckResult } from '../../../institution/enrolment/identity-elsewhere.ts'
import { REASON_TEXT } from '../../../institution/enrolment/identity-review.ts'
import { toHex } from '../../../primitives/bytes.ts'
import { SteleError } from '../../../primitives/error.ts'
import { say } from '../../support/output.ts'

const CAUSES: Readonly<Record<string, string>> = {
  [NO_OTHER_INDEX]: 'no other institution has a search index yet',
  UPGRADE_VOTE_MISSING: 'the members have not yet run `stele member upgrade`',
  CLIENT_SEARCH_BUDGET_SPENT: "the institution's lookups for today are spent, until midnight UTC",
  CLIENT_SEARCH_UNANSWERED: 'too few nodes answered',
  CLAIM_PENDING: 'a patient has not yet answered an earlier claim by this institution',
}

export const causeText = (code: string): string => CAUSES[code] ?? code

export function sayCheck(result: CheckResult & { readonly review?: Review | undefined }): void {
  const { claims, deferred, review } = result
  if (claims > 0)
    say('note: another institution has a patient with this identifier, who is asked to confirm')
  if (review !== undefined && review.status !== 'approved')
    say(`warning: ${REASON_TEXT[review.reason]}; see review ${toHex(review.id)}`)
  if (deferred !== undefined && deferred !== NO_OTHER_INDEX) {
    say(
      `warning: the identifiers are not yet checked at other institutions (${causeText(deferred)}); the custodian will check them later`,
    )
  }
}

/** False if the nodes could not be asked. The queue itself needs no node. */
export async function collectDisputesOrWarn(institution: CheckParts): Promise<boolean> {
  try {
    for (const claim of await collectDisputes(institution))
      say(`warning: claim ${toHex(claim)} is disputed, but the custodian has no account for it`)
    return true
  } catch (error) {
    if (!(error instanceof SteleError) || error.code.startsWith('CUSTODIAN_')) throw error
    // Before the upgrade there are no claims.
    if (error.code === 'UPGRADE_VOTE_MISSING') return true
    say(`warning: new disputes may be missing (${error.code})`)
    return false
  }
}
