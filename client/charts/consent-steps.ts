/** Stores consents at each of a patient's accounts, for the SDK and the portal alike. */
import { fromHex, toHex } from '../../primitives/bytes.ts'
import type { ConsentTerms } from '../../primitives/calls/index.ts'
import { SteleError } from '../../primitives/error.ts'
import type { RpcConsent } from '../../primitives/rpc-types.ts'
import type { Account } from '../account.ts'
import { sendPatientNote, type PatientNoteInput } from '../actions/send-patient-note.ts'
import { sendAndWait } from '../actions/wait-for-receipt.ts'
import { sendUnlessWithdrawn } from '../consent-sequence.ts'
import type { Client } from '../create-client.ts'
import { clientError } from '../errors.ts'
import { collectPages } from '../pages.ts'
import type { Holder } from '../wallet-holder.ts'
import { attempt, type OwnAccount, type Retrying } from './own-accounts.ts'
import { outcomeOf, type AccountOutcome, type EverywhereOptions } from './revoke-found.ts'
import { asListed, hasSameTerms, isOpen } from './same-consent.ts'
import { signedOf } from './sources.ts'

export type { AccountOutcome, EverywhereOptions }

export interface Storing<At> {
  /** Stores the consent at one account, and names the person who gets a note, if there is one. */
  readonly store: (
    at: At,
  ) => Promise<Omit<PatientNoteInput, 'grantee'> & { grantee: Uint8Array | undefined }>
  /** For the note: the patient's name, and the accounts that it links. */
  readonly holder: Holder | undefined
  readonly accounts: readonly Uint8Array[]
}

/**
 * Stores a consent at each account, and sends the grantee a note that says who the patient is. An
 * account that already has an `error` is skipped, and reported with that error.
 */
export function storeAtEach<At extends OwnAccount & { readonly error?: SteleError }>(
  client: Client,
  ownAccounts: readonly At[],
  { store, holder, accounts }: Storing<At>,
  options: EverywhereOptions,
): Promise<AccountOutcome[]> {
  return Promise.all(
    ownAccounts.map(async (at) => {
      const stored = at.error ?? (await attempt(() => store(at), options))
      if (stored instanceof SteleError) return outcomeOf(at, [], stored)
      const { consent, grantee } = stored
      if (grantee === undefined) return outcomeOf(at, [consent])
      const note = { ...stored, grantee, holder, accounts }
      const signed = { ...options, account: at.account }
      const sent = await attempt(() => sendPatientNote(client, note, signed), options)
      return outcomeOf(at, [consent], sent instanceof SteleError ? sent : undefined)
    }),
  )
}

/** Lists an account's consents. The read is linearizable, since a lagging node could miss a new one. */
export function fetchGrants(
  client: Client,
  account: Account,
  options: Retrying,
): Promise<RpcConsent[]> {
  const params = { patient: toHex(account.id), consistency: 'linearizable' } as const
  const signed = signedOf({ ...options, account })
  return collectPages((page) => client.callSigned('consent_list', { ...params, ...page }, signed))
}

/**
 * Grants a consent unless an active, unexpired one has the same terms, and returns its id.
 * `revokedBefore` has the ids, in hex, of the grants that were revoked when the caller began.
 *
 * It looks for the consent after the sequence number is chosen. If an earlier attempt lands later
 * still, that attempt takes the number, and the next round finds its consent.
 */
export function grantOnce(
  client: Client,
  terms: ConsentTerms,
  revokedBefore: readonly string[],
  signed: EverywhereOptions & { readonly account: Account },
): Promise<Uint8Array> {
  return sendUnlessWithdrawn(client, signed, async (seq, waitMs) => {
    const nowMs = client.nowMs()
    const withSameTerms = (await fetchGrants(client, signed.account, signed)).filter(
      (each) => !revokedBefore.includes(each.id) && hasSameTerms(each, asListed(terms), nowMs),
    )
    const existing = withSameTerms.find((each) => isOpen(each, nowMs))
    if (existing !== undefined) return fromHex(existing.id)
    if (withSameTerms.some(({ status }) => status === 'revoked')) {
      throw clientError('CLIENT_CONSENT_INVALID', {
        details: { field: 'consent', rule: 'was revoked while it was being granted' },
      })
    }
    const call = { contract: 'consent', call: 'grant', args: { seq, ...terms } } as const
    return (await sendAndWait(client, call, { ...signed, waitMs })).id
  })
}
