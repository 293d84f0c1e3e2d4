import { equalBytes, toHex } from '../../primitives/bytes.ts'
import type { Action, DecisionEvent, Purpose } from '../../primitives/calls/index.ts'
import type { OpenedEvent } from '../../primitives/calls/charts/chart-requests.ts'
import { accountRow } from '../../primitives/calls/identity.ts'
import { array, decode } from '../../primitives/codec.ts'
import { errorCode } from '../../primitives/error.ts'
import type { RpcParams, RpcResult } from '../../primitives/rpc-types.ts'
import { sealKey } from '../../primitives/seal-key.ts'
import { stateKeyOf } from '../../primitives/state-key.ts'
import { DETAILS_LIMITS, detailsHash, sealDetails, type AuditDetails } from '../../privacy/audit-details.ts'
import { createSealKeyPair, type SealKeyPair } from '../../privacy/seal.ts'
import { auditorSealKeys, type Prove } from '../audit/auditor-keys.ts'
import { withTransport, type Client, type SignedOptions } from '../create-client.ts'
import { clientError } from '../errors.ts'
import { sleep } from '../platform.ts'
import { getStateProof } from './get-state-proof.ts'
import { sendTransaction, type SendOptions } from './send-transaction.ts'
import { waitForReceipt, type ConfirmedReceipt, type WaitOptions } from './wait-for-receipt.ts'

export interface AccessInput {
  readonly subject: Uint8Array
  readonly record: Uint8Array
  /** 0, the default, asks for the newest by the subject's institution or the one that began the record. */
  readonly version?: number
  /** Strictly ascending; 0 is the descriptor. */
  readonly sections: readonly number[]
  readonly action: Action
  readonly purpose: Purpose
  /** Who asks, on which device and why: sealed to patient and auditors, never on the ledger. */
  readonly details: AuditDetails
  /** Seal keys (X25519) of further auditors who may read the details, at most `DETAILS_LIMITS.auditorsMax`. Those that the patient's institution lists are always included. */
  readonly auditors?: readonly Uint8Array[]
}

/** The decision, which is the audit entry, with its verified proof and the one-time key that the sections will be sealed to. */
export interface AccessDecision {
  readonly request: Uint8Array
  readonly decision: DecisionEvent
  readonly receipt: ConfirmedReceipt
  readonly readerKeys: SealKeyPair
}

const auditorKeys = array(sealKey, { max: DETAILS_LIMITS.auditorsMax })

/**
 * Asks for access under a fresh one-time reader key and waits until the decision is final; then leaves the sealed details in the mailbox. Permits and denials
 * alike are returned: what is denied and what does not exist look the same. Throws what waiting throws, `CLIENT_PROOF_MISMATCH`, and `CLIENT_CALL_INVALID` for too many auditors, or a key that is none.
 */
export async function requestAccess(client: Client, input: AccessInput, options: SendOptions & WaitOptions = {}): Promise<AccessDecision> {
  checkAuditors(input)
  const readerKeys = createSealKeyPair(client.random)
  const salt = client.random.bytes(32)
  const { subject, record, version = 0, sections, action, purpose, details } = input
  const hash = detailsHash(salt, details)
  const args = { subject, record, version, sections: [...sections], action, purpose, readerKey: readerKeys.publicKey, detailsHash: hash }
  const { transaction } = await sendTransaction(client, { contract: 'access', call: 'request', args }, options)
  const receipt = await waitForReceipt(client, transaction.id, { ...options, resend: transaction })
  const decision = decisionOf(receipt)
  const asked = equalBytes(decision.request, transaction.id) && equalBytes(decision.record, record) && equalBytes(decision.readerKey, readerKeys.publicKey)
  if (!asked || !equalBytes(decision.detailsHash, hash)) throw clientError('CLIENT_PROOF_MISMATCH', { details: { asked: toHex(transaction.id) } })
  await depositDetails(client, decision, receipt, salt, input, options)
  return { request: transaction.id, decision, receipt, readerKeys }
}

/** Checked before a request is sent: the request stays in the audit trail, and its details would be missing there. */
export function checkAuditors({ auditors = [] }: Pick<AccessInput, 'auditors'>): void {
  const fault = auditorKeys.check(auditors)
  if (fault !== undefined) throw clientError('CLIENT_CALL_INVALID', { details: { path: `auditors${fault.path}`, rule: fault.rule } })
}

/** What a decision opened in packs. Undefined for a record of format 1. */
export function openedOf({ events }: Pick<ConfirmedReceipt, 'events'>): OpenedEvent | undefined {
  return events.find(({ contract, name }) => contract === 'access' && name === 'opened')?.data as OpenedEvent | undefined
}

export function decisionOf({ id, events }: ConfirmedReceipt): DecisionEvent {
  const event = events.find(({ contract, name }) => contract === 'access' && name === 'decision')
  if (event?.data === undefined) throw clientError('CLIENT_PROOF_MISMATCH', { details: { asked: toHex(id), rule: 'the receipt must hold a decision' } })
  return event.data as DecisionEvent
}

/** Seals the details to the patient, where there is one, and to the auditors. With nobody to seal to nothing is left. */
export async function depositDetails(client: Client, decision: DecisionEvent, receipt: ConfirmedReceipt, salt: Uint8Array, { details, auditors = [] }: Pick<AccessInput, 'details' | 'auditors'>, options: SendOptions): Promise<void> {
  const { account, signal } = options
  const signed = { ...(account && { account }), ...(signal && { signal }) }
  // A permit for packed entries names the keys without which no share is released.
  const named = openedOf(receipt)?.recipients ?? []
  const required = named.length > 0 ? named : await defaultRecipients(client, decision.subject, receipt.height, signed)
  const further = auditors.filter((key) => !required.some((each) => equalBytes(each, key)))
  const recipients = [...required, ...further].slice(0, DETAILS_LIMITS.recipientsMax)
  if (recipients.length === 0) return
  const { request, record, version, readerKey } = decision
  const sealed = await sealDetails({ chain: client.chain.id, request, record, version, section: 0, readerKey }, salt, details, recipients, client.random)
  const entry = { request: toHex(request), section: 0, kind: 'details', sealed: toHex(sealed) } as const
  if ((await leave(client, entry, signed)).spread) return
  // The node that took them is another institution's, and no other member takes a copy from it. The own node brings them to all; while it is away, each that is left them has one.
  const [, ...others] = client.transport.nodes()
  await Promise.allSettled(others.map((node) => leave(withTransport(client, node), entry, { ...signed, timeoutMs: DETAILS_BESIDE_MS, retries: 0 })))
}

async function leave(client: Client, entry: RpcParams<'vault_mailbox_put'>, signed: SignedOptions): Promise<RpcResult<'vault_mailbox_put'>> {
  for (let attempt = 1; ; attempt++) {
    try {
      return await client.callSigned('vault_mailbox_put', entry, signed)
    } catch (error) {
      // Another node than the one that proved the decision may answer now, and be a block behind.
      if (errorCode(error) !== 'RPC_NOT_FOUND' || attempt >= DETAILS_ATTEMPTS) throw error
      await sleep(DETAILS_RETRY_MS, signed.signal)
    }
  }
}

const DETAILS_ATTEMPTS = 20
const DETAILS_RETRY_MS = 100
/** Longest attempt at a node beside the first, ms: who reads must not wait long for one that hangs. */
const DETAILS_BESIDE_MS = 1_000

/**
 * The keys of the patient and of the institution's listed auditors, as the ledger has them at or after the decision: a node that could name its own, or one that was stolen and removed, would read who asked and why. None where there is no such
 * account: the denial stands on the ledger all the same.
 */
async function defaultRecipients(client: Client, subject: Uint8Array, decidedAt: number, signed: SignedOptions): Promise<Uint8Array[]> {
  const prove: Prove = async (key) => {
    for (let attempt = 1; ; attempt++) {
      const { height, value } = await getStateProof(client, { key }, signed)
      if (height >= decidedAt) return value
      if (attempt >= DETAILS_ATTEMPTS) throw clientError('CLIENT_RESPONSE_INVALID', { retryable: true, details: { field: 'proof', rule: 'must not be older than the decision', height, decidedAt } })
      await sleep(DETAILS_RETRY_MS, signed.signal)
    }
  }
  const row = await prove(stateKeyOf({ kind: 'account', id: subject }))
  if (row === undefined) return []
  const { sealKeys, member } = decode(accountRow, row)
  return [...sealKeys.map(({ key }) => key), ...await auditorSealKeys(prove, member, client.nowMs())]
}
