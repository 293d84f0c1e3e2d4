/** Works through the accounts whose identifiers are not yet checked at the other institutions. */
import { checkElsewhere } from './identity-elsewhere.ts'

/** The causes of a deferral that concern one account. Any other would stop the next ones too. */
const OF_ONE_ACCOUNT = new Set(['CLAIM_PENDING', 'HANDLE_INVALID', 'CLIENT_SEARCH_TOO_LARGE'])

export interface DueChecks {
  readonly checked: number
  readonly left: number
  /** Patients who were asked to confirm. */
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

export async function checkDueAccounts(
  parts: Parameters<typeof checkElsewhere>[0],
  { reservedLookups = 0, onProgress }: DueOptions,
): Promise<DueChecks> {
  const due = await parts.door.reviews('unchecked', {})
  const causes = new Set<string>()
  let checked = 0
  let claims = 0
  let stoppedBy: string | undefined
  for (const account of due) {
    const result = await checkElsewhere(parts, account)
    const { deferred, lookupsLeft = Infinity } = result
    claims += result.claims
    if (deferred === undefined) {
      checked++
      onProgress?.(checked, due.length)
    } else {
      causes.add(deferred)
      if (!OF_ONE_ACCOUNT.has(deferred)) stoppedBy = deferred
    }
    if (stoppedBy !== undefined || lookupsLeft < reservedLookups) break
  }
  return { checked, left: due.length - checked, claims, causes: [...causes], stoppedBy }
}
