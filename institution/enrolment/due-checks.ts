/**
 * Works through the accounts whose identifiers are not yet checked at the other institutions.
 *
 * A check looks an account's identifiers up there. Each living patient who has one gets an identity
 * claim, which is a notice that asks whether the account is hers. A check that cannot be completed
 * is deferred, and stays due for the next run.
 */
import { checkElsewhere } from './identity-elsewhere.ts'

/** The causes of a deferral that concern one account. Any other would stop the next ones too. */
const OF_ONE_ACCOUNT = new Set(['CLAIM_PENDING', 'HANDLE_INVALID', 'CLIENT_SEARCH_TOO_LARGE'])

export interface DueChecks {
  readonly checked: number
  readonly left: number
  /** How many identity claims were sent. */
  readonly claims: number
  /** Why checks were deferred, as error codes. */
  readonly causes: readonly string[]
  /** The cause that ended the run early. */
  readonly stoppedBy: string | undefined
}

interface DueOptions {
  /** The run ends once fewer than this many of the day's lookups are left. */
  readonly reservedLookups?: number
  readonly onProgress?: (checked: number, due: number) => void
}

/** Checks the due accounts in turn, until a general failure or the reserve of lookups stops it. */
export async function checkDueAccounts(
  parts: Parameters<typeof checkElsewhere>[0],
  { reservedLookups = 0, onProgress }: DueOptions,
): Promise<DueChecks> {
  const due = await parts.custodian.reviews('unchecked', {})
  const causes = new Set<string>()
  let checked = 0
  let claimsSent = 0
  let stoppedBy: string | undefined
  for (const account of due) {
    const result = await checkElsewhere(parts, account)
    const { deferred, lookupsLeft = Infinity } = result
    claimsSent += result.claims
    if (deferred === undefined) {
      checked++
      onProgress?.(checked, due.length)
    } else {
      causes.add(deferred)
      if (!OF_ONE_ACCOUNT.has(deferred)) stoppedBy = deferred
    }
    if (stoppedBy !== undefined || lookupsLeft < reservedLookups) break
  }
  const left = due.length - checked
  return { checked, left, claims: claimsSent, causes: [...causes], stoppedBy }
}
