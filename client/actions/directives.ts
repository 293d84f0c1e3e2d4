/** Writes and lists directives: consents with exceptions, and refusals (docs/reference/spec/consent.md). */
import { fromHex, toHex } from '../../primitives/bytes.ts'
import { directiveTerms } from '../../primitives/calls/directives/directives.ts'
import type { DirectiveTerms } from '../../primitives/calls/directives/directives.ts'
import { decode } from '../../primitives/codec.ts'
import { signedOf } from '../charts/sources.ts'
import { sendUnlessWithdrawn, sendUntilAccepted } from '../consent-sequence.ts'
import type { Client, SignedOptions } from '../create-client.ts'
import { explainMissingVote } from '../failed-call.ts'
import { collectPages } from '../pages.ts'
import type { ConsentOptions, ForPatient } from './consent.ts'
import { sendAndWait } from './wait-for-receipt.ts'
import type { ConfirmedReceipt } from './wait-for-receipt.ts'

export interface ListedDirective {
  readonly id: Uint8Array
  readonly version: number
  /** An `active` directive may still have expired: see `isInForce`. */
  readonly status: 'active' | 'revoked'
  /** A sharing that was stopped. Its limits hold until its last day, or until `liftLimits`. */
  readonly keepsLimits?: boolean
  /** The institution carried it over from a former account. `widened` closes more than she chose. */
  readonly carried?: 'exact' | 'widened'
  /** The ledger lets it permit nothing for now, nothing for good, or nothing above a level. */
  readonly restriction?: 'paused' | 'void' | 'cappedAtN' | 'cappedAtR'
  /** It permits nothing, because its grantee's institution has left. `successor` keeps that one's charts. */
  readonly ended?: { readonly member: number; readonly successor: number | null }
  /** Who signed this version: the patient or a representative. */
  readonly author: Uint8Array
  readonly terms: DirectiveTerms
  /** The block of this version. */
  readonly changedAt: number
  readonly changedAtMs: number
}

export interface DirectiveOptions extends ConsentOptions, ForPatient {
  /** Amends this version. It fails with `CONSENT_VERSION_STALE` if another amendment came first. */
  readonly replaces?: { readonly consent: Uint8Array; readonly version: number } | undefined
}

export interface DirectiveReceipt {
  readonly consent: Uint8Array
  readonly version: number
  readonly receipt: ConfirmedReceipt
}

/**
 * Stores a new directive, or a new version of one. `revokeConsent` ends it. An amendment or a
 * refusal goes to every node, so that the node of the person it shuts out cannot hold it back.
 * Throws `UPGRADE_VOTE_MISSING` and `CLIENT_TX_FAILED`.
 */
export async function setDirective(
  client: Client,
  terms: DirectiveTerms,
  { patient, replaces, ...options }: DirectiveOptions = {},
): Promise<DirectiveReceipt> {
  const effects = new Set(terms.rules.map(({ effect }) => effect))
  const everywhere = replaces !== undefined || effects.has('deny') || terms.exclusive
  // A new permit that is sent again could give back what a revocation has just withdrawn.
  const mayRevive = replaces === undefined && effects.has('permit')
  const args = { patient: patient ?? client.signer(options.account).id, terms }
  const receipt = await (mayRevive ? sendUnlessWithdrawn : sendUntilAccepted)(
    client,
    options,
    (seq, waitMs) =>
      sendAndWait(
        client,
        { contract: 'consent', call: 'direct', args: { ...args, seq, replaces: replaces ?? null } },
        { everywhere, ...options, waitMs },
      ),
  ).catch(explainMissingVote)
  const version = (replaces?.version ?? 0) + 1
  return { consent: replaces?.consent ?? receipt.id, version, receipt }
}

/** A patient's directives, revoked ones too, newest first. Throws `UPGRADE_VOTE_MISSING`. */
export async function listDirectives(
  client: Client,
  options: SignedOptions & ForPatient & { readonly consistency?: 'linearizable' } = {},
): Promise<ListedDirective[]> {
  const { patient = client.signer(options.account).id, consistency } = options
  const params = { patient: toHex(patient), ...(consistency && { consistency }) }
  const items = await collectPages((page) =>
    client.callSigned('consent_directives', { ...params, ...page }, signedOf(options)),
  )
  return items.map(({ id, author, terms, ...rest }) => ({
    ...rest,
    id: fromHex(id),
    author: fromHex(author),
    terms: decode(directiveTerms, fromHex(terms)),
  }))
}

/**
 * Ends the limits of a stopped sharing that has `keepsLimits`. This can open records, so a
 * suspended patient cannot do it, nor can a representative if the patient signed the sharing.
 * Safe to repeat.
 */
export function liftLimits(
  client: Client,
  consent: Uint8Array,
  { patient, ...options }: ConsentOptions & ForPatient = {},
): Promise<ConfirmedReceipt> {
  return sendUntilAccepted(client, options, (seq, waitMs) => {
    const args = { seq, patient: patient ?? client.signer(options.account).id, consent }
    return sendAndWait(
      client,
      { contract: 'consent', call: 'liftLimits', args },
      { ...options, waitMs },
    )
  })
}
