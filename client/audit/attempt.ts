/** Lets an audit trail be shown when one of the lookups that describe it fails. */
import { SteleError } from '../../primitives/error.ts'

/** What the entries say less about, and why. */
export interface AuditGap {
  readonly missing: 'requesters' | 'names' | 'roles' | 'records' | 'reasons' | 'merges' | 'choices'
  readonly error: SteleError
}

/** Runs a lookup. If it fails, the result is undefined and the gap is recorded. */
export type Attempt = <T>(
  missing: AuditGap['missing'],
  lookup: () => Promise<T>,
) => Promise<T | undefined>

/** Records the first failure of each kind in `gaps`. */
export function attemptInto(gaps: AuditGap[], signal: AbortSignal | undefined): Attempt {
  return async (missing, lookup) => {
    try {
      return await lookup()
    } catch (error) {
      signal?.throwIfAborted()
      if (!(error instanceof SteleError)) throw error
      if (!gaps.some((gap) => gap.missing === missing)) gaps.push({ missing, error })
      return undefined
    }
  }
}
