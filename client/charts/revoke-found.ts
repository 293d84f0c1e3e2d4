/** Revokes consents at one of a patient's accounts. The portal's first screen loads it. */
import { SteleError } from '../../primitives/error.ts'
import type { Account } from '../account.ts'
import { revokeConsent } from '../actions/consent.ts'
import type { Client } from '../create-client.ts'
import { attempt, type OwnAccount, type Retrying } from './own-accounts.ts'

export interface EverywhereOptions extends Retrying {
  /** The longest wait for one transaction, in ms. */
  readonly waitMs?: number
}

/** What happened at one account. */
export interface AccountOutcome {
  readonly relation: number
  readonly member: number
  readonly account: Uint8Array
  /** The consent that is in force after a grant, or those that a revocation ended. */
  readonly consents: readonly Uint8Array[]
  /** Why this account is not finished. After a grant that has `consents`, only the note is missing. */
  readonly error?: SteleError
}

export function outcomeOf(
  { relation, member, account }: OwnAccount,
  consents: readonly Uint8Array[],
  error?: SteleError,
): AccountOutcome {
  return { relation, member, account: account.id, consents, ...(error && { error }) }
}

/** Revokes the consents that a search found at one account. A failure does not stop the others. */
export async function revokeFound(
  client: Client,
  account: Account,
  found: AccountOutcome,
  options: EverywhereOptions,
): Promise<AccountOutcome> {
  const revoked: Uint8Array[] = []
  let { error } = found
  for (const consent of found.consents) {
    const result = await attempt(
      () => revokeConsent(client, consent, { ...options, account, patient: found.account }),
      options,
    )
    if (result instanceof SteleError) error = result
    else revoked.push(consent)
  }
  return { ...found, consents: revoked, ...(error && { error }) }
}
