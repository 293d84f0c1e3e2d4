/** Puts before a patient what the account's earlier keys may have set up, and takes the answer. */
import { equalBytes } from '../../../primitives/bytes.ts'
import { directiveRow } from '../../../primitives/calls/directives/directives.ts'
import type { Directive, DirectiveTerms } from '../../../primitives/calls/directives/directives.ts'
import type { AccountKey } from '../../../primitives/calls/identity.ts'
import { keyChangeRow } from '../../../primitives/calls/key-changes.ts'
import type { KeyChange } from '../../../primitives/calls/key-changes.ts'
import { decode } from '../../../primitives/codec.ts'
import { earlierDirectiveKey, keyChangeKey } from '../../../primitives/rows/family-rows.ts'
import { ed25519KeyId } from '../../../primitives/signature.ts'
import { DAY_MS } from '../../../primitives/time.ts'
import { provenAccount, signedOf } from '../../charts/sources.ts'
import { sendUntilAccepted } from '../../consent-sequence.ts'
import type { Client, SignedOptions } from '../../create-client.ts'
import {
  hasEffect,
  isCurrent,
  isLimiting,
  meansTheSame,
  storedConsents,
} from '../../directives/stored.ts'
import type { PatientAccount, StoredConsent } from '../../directives/stored.ts'
import { clientError } from '../../errors.ts'
import { sendFamilyCall } from '../../family/send.ts'
import type { FamilyOptions } from '../../family/send.ts'
import { getFamily } from './get-family.ts'
import { getStateProof } from '../get-state-proof.ts'
import { listNotices } from './notices.ts'
import { sendAndWait } from '../wait-for-receipt.ts'
import type { ConfirmedReceipt } from '../wait-for-receipt.ts'

export type { KeyChange }

const DEFAULT_SPAN_MS = 90 * DAY_MS
/** A thief can add any number of versions, but only after the patient's own. */
const VERSIONS_MAX = 16

/** An earlier version of a directive that refused something. `ensureDirective` restores it. */
export interface LiftedRefusal {
  readonly id: Uint8Array
  readonly version: number
  readonly terms: DirectiveTerms
  /** When the next version replaced or revoked it. */
  readonly liftedMs: number
}

export interface KeyReview {
  /** Null if the account has lost no key under protocol 3. */
  readonly change: KeyChange | null
  /** The consents and refusals that are neither revoked nor expired. */
  readonly consents: readonly StoredConsent[]
  /** Stopped sharings whose limits still close something, until `liftLimits`. */
  readonly stopped: readonly StoredConsent[]
  readonly lifted: readonly LiftedRefusal[]
  /** Those who hold these positions now. `change` has those whom it ended. */
  readonly guardians: readonly Uint8Array[]
  readonly representatives: readonly Uint8Array[]
  /** The account's keys that the signer does not hold. */
  readonly otherKeys: readonly AccountKey[]
  /** The newest answer to each identity claim. `answerClaim` changes it. */
  readonly answers: readonly { claim: Uint8Array; claimant: number; answer: string }[]
  /** Set if old `answers` may be missing, because no node can read all archived notices. */
  readonly incomplete?: true
}

/** The signing account's last loss of a key, with a state proof. It works while suspended. */
export async function getKeyChange(
  client: Client,
  options: SignedOptions = {},
): Promise<KeyChange | null> {
  const key = keyChangeKey(client.signer(options.account).id)
  const { value } = await getStateProof(client, { key }, signedOf(options))
  return value === undefined ? null : decode(keyChangeRow, value)
}

/**
 * Lists everything that a thief could have set up or lifted. `sinceMs` limits the lifted refusals
 * and the answers, by default to 90 days before the change of keys.
 *
 * @example
 * const { change, consents } = await reviewKeyChange(client, at)
 * // Revoke what the patient does not know, lift its limits, then:
 * if (change !== null) await confirmKeyChange(client, change, { account: at.account })
 */
export async function reviewKeyChange(
  client: Client,
  at: PatientAccount,
  options: { readonly sinceMs?: number | undefined; readonly signal?: AbortSignal } = {},
): Promise<KeyReview> {
  const signed = signedOf({ ...options, account: at.account })
  const stored = await storedConsents(client, at, options)
  const change = await getKeyChange(client, signed)
  const { sinceMs = Number(change?.timeMs ?? client.nowMs()) - DEFAULT_SPAN_MS } = options
  const [family, row, { notices, unread }] = await Promise.all([
    getFamily(client, signed),
    provenAccount(client, at.patient, signed),
    listNotices(client, { ...signed, sinceMs }),
  ])
  const consents = stored.filter((each) => isCurrent(each, client.nowMs()))
  const lifted: LiftedRefusal[] = []
  for (const directive of stored.filter(({ changedAtMs = -1 }) => changedAtMs >= sinceMs)) {
    for (const earlier of await refusingVersions(client, directive, sinceMs, signed)) {
      const isSame = ({ terms }: { terms: DirectiveTerms }): boolean =>
        meansTheSame(terms, earlier.terms, client.nowMs())
      const isKept = directive.keepsLimits === true && isSame(directive)
      if (!isKept && !consents.some(isSame) && !lifted.some(isSame)) lifted.push(earlier)
    }
  }
  const { signer, sealKeys } = at.account
  const own = [ed25519KeyId(signer.publicKey), ...(sealKeys ? [sealKeys.publicKey] : [])]
  const keys = [
    ...row.signKeys.map(({ key }): AccountKey => ({ kind: 'sign', value: key })),
    ...row.sealKeys.map(({ key }): AccountKey => ({ kind: 'seal', value: key })),
  ]
  const answers = notices.flatMap(({ kind, event }) => (kind === 'search.answered' ? [event] : []))
  return {
    change,
    consents,
    stopped: stored.filter((each) => isLimiting(each, client.nowMs())),
    lifted,
    guardians: family.circle?.guardians ?? [],
    representatives: family.representatives.map(({ account }) => account),
    otherKeys: keys.filter(({ value }) => !own.some((each) => equalBytes(each, value))),
    answers: answers
      .filter((each) => each === answers.findLast(({ claim }) => equalBytes(claim, each.claim)))
      .map(({ claim, claimant, answer }) => ({ claim, claimant, answer })),
    ...(unread.length > 0 && { incomplete: true }),
  }
}

/** The first earlier versions that were in force at or after `sinceMs`, if they refuse anything. */
async function refusingVersions(
  client: Client,
  { id, version: newest, changedAtMs }: StoredConsent,
  sinceMs: number,
  signed: SignedOptions,
): Promise<LiftedRefusal[]> {
  const read = async (version: number): Promise<Directive> => {
    const { value } = await getStateProof(client, { key: earlierDirectiveKey(id, version) }, signed)
    if (value !== undefined) return decode(directiveRow, value)
    const details = { field: 'proof', rule: 'must show the earlier version' }
    throw clientError('CLIENT_RESPONSE_INVALID', { retryable: true, details })
  }
  let first = 1
  for (let last = newest - 1; first < last;) {
    const middle = Math.ceil((first + last) / 2)
    if ((await read(middle)).sinceMs <= sinceMs) first = middle
    else last = middle - 1
  }
  const rows: Directive[] = []
  for (let version = first; version < newest && rows.length <= VERSIONS_MAX; version++)
    rows.push(await read(version))
  return rows
    .slice(0, VERSIONS_MAX)
    .map(({ version, terms }, at) => {
      return { id, version, terms, liftedMs: Number(rows[at + 1]?.sinceMs ?? changedAtMs) }
    })
    .filter(({ terms }) => terms.active && terms.rules[0]!.until > client.nowMs())
    .filter(({ terms }) => terms.exclusive || hasEffect(terms, 'deny'))
}

/** Ends the review. Every consent that is not revoked counts again. Safe to repeat. */
export function confirmKeyChange(
  client: Client,
  { height }: Pick<KeyChange, 'height'>,
  options: FamilyOptions = {},
): Promise<ConfirmedReceipt> {
  return sendFamilyCall(client, 'confirm', { height }, options)
}

/** Removes a key of the signing account. Removing a signing key opens a new review. */
export function removeAccountKey(
  client: Client,
  key: AccountKey,
  options: FamilyOptions = {},
): Promise<ConfirmedReceipt> {
  return sendUntilAccepted(client, options, (seq, waitMs) => {
    const call = { contract: 'identity', call: 'removeKey', args: { seq, key } } as const
    return sendAndWait(client, call, { ...options, everywhere: true, until: 'final', waitMs })
  })
}
