import { equalBytes, toHex } from '../../primitives/bytes.ts'
import type { ConsentTerms } from '../../primitives/calls/index.ts'
import type { RpcConsent } from '../../primitives/rpc-types.ts'
import type { TagDictionary } from '../../privacy/tags.ts'
import { compileConsent, meaningsOf, type ConsentChoices } from '../consent-choices.ts'
import { sendUnlessWithdrawn, sendUntilAccepted } from '../consent-sequence.ts'
import { findMisspelling } from '../consent-spelling.ts'
import type { Client, SignedOptions } from '../create-client.ts'
import { collectPages } from '../pages.ts'
import { listRecords } from './list-records.ts'
import type { SendOptions } from './send-transaction.ts'
import { sendAndWait, type ConfirmedReceipt, type WaitOptions } from './wait-for-receipt.ts'

export interface ConsentOptions extends SendOptions, WaitOptions {
  /** The next sequence number; asked from the node when not given. Strictly increasing per patient, so that no delayed grant undoes a revoke. */
  readonly seq?: bigint
}

export interface ForPatient {
  /** The patient whom the signing account represents. Default: the signing account itself. */
  readonly patient?: Uint8Array | undefined
}

/** Grants what the choices say; the client's account is the patient. The consent's id is the transaction's. */
export async function grantConsent(client: Client, choices: ConsentChoices, tags: TagDictionary, options: ConsentOptions = {}): Promise<{ readonly consent: Uint8Array; readonly receipt: ConfirmedReceipt }> {
  const terms = await termsOf(client, choices, tags, options)
  const receipt = await sendUnlessWithdrawn(client, options, (seq, waitMs) => sendAndWait(client, { contract: 'consent', call: 'grant', args: { seq, ...terms } }, { ...options, waitMs }))
  return { consent: receipt.id, receipt }
}

/** Replaces version `replaces` of a consent by new terms for the same grantee; refused when another amendment came first. Goes to every node, as a revocation does: it may take something back. */
export async function amendConsent(
  client: Client, { consent, replaces, choices, tags }: { readonly consent: Uint8Array; readonly replaces: number; readonly choices: ConsentChoices; readonly tags: TagDictionary }, options: ConsentOptions = {},
): Promise<ConfirmedReceipt> {
  const terms = await termsOf(client, choices, tags, options)
  return sendUntilAccepted(client, options, (seq, waitMs) => sendAndWait(client, { contract: 'consent', call: 'amend', args: { seq, consent, replaces, ...terms } }, { everywhere: true, ...options, waitMs }))
}

/**
 * Ends a grant or a directive. Once this is final no key is released or served again under it. Revoking one that is not there yet keeps it from coming.
 * Goes to every node of the transport: the first one may belong to whom the consent is taken from. Retries until `waitMs` is over when other writes overtake it.
 */
export function revokeConsent(client: Client, consent: Uint8Array, { patient, ...options }: ConsentOptions & ForPatient = {}): Promise<ConfirmedReceipt> {
  if (patient !== undefined && !equalBytes(patient, client.signer(options.account).id)) {
    return sendUntilAccepted(client, options, (seq, waitMs) => sendAndWait(client, { contract: 'consent', call: 'revokeFor', args: { seq, patient, consent } }, { everywhere: true, ...options, waitMs }))
  }
  return sendUntilAccepted(client, options, (seq, waitMs) => sendAndWait(client, { contract: 'consent', call: 'revoke', args: { seq, consent } }, { everywhere: true, ...options, waitMs }))
}

/** A record may have any type or code system, so one that looks misspelled is accepted if a record of the patient has it. */
export async function termsOf(client: Client, choices: ConsentChoices, tags: TagDictionary, { account, signal }: SignedOptions): Promise<ConsentTerms> {
  const isDoubtful = meaningsOf(choices).flat().some((meaning) => findMisspelling(meaning) !== undefined)
  const records = isDoubtful ? await listRecords(client, { ...(account && { account }), ...(signal && { signal }) }) : []
  const inUse = new Set(records.flatMap(({ sections }) => sections.flatMap((section) => section.tags)))
  return compileConsent(choices, tags, client.nowMs(), (meaning) => inUse.has(toHex(tags.add(meaning))))
}

/** All consents of a patient account (the signing one unless told), newest first. */
export function listConsents(client: Client, { patient, ...options }: SignedOptions & { readonly patient?: Uint8Array } = {}): Promise<RpcConsent[]> {
  const of = toHex(patient ?? client.signer(options.account).id)
  return collectPages((page) => client.callSigned('consent_list', { patient: of, ...page }, options))
}
