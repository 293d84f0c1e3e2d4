/** Carries an erasure of everything on to the merged accounts: the patient's part, and her hospital's. */
import { toHex } from '../../primitives/bytes.ts'
import type { Account } from '../account.ts'
import { erasePatient } from '../actions/erasure/erase.ts'
import { getMergeStatus } from '../actions/on-demand.ts'
import type { Client, SignedOptions } from '../create-client.ts'
import { callPortalSigned, type PortalAddress } from '../gateway/call.ts'
import { provenAccounts } from '../proven-rows.ts'
import type { PatientDetails } from './patient-merges.ts'

export interface MergedErasure {
  /** The wallet's other accounts that this has erased. */
  readonly erased: readonly { readonly account: Account; readonly isFinal: boolean }[]
  /** The accounts, in hex, that are erased only once staff confirm that they are hers. */
  readonly undecided: readonly string[]
  /** Nobody can read the undecided accounts. False before protocol 5. */
  readonly areClosed: boolean
}

async function proveMember(
  client: Client,
  id: Uint8Array,
  options: SignedOptions,
): Promise<number> {
  return (await provenAccounts(client, [id], options)).get(toHex(id))!.member
}

/** Call it after `erasePatient`. It erases those of `held` that are merged with `subject`. Safe to repeat. */
export async function eraseMergedAccounts(
  client: Client,
  subject: Uint8Array,
  held: readonly Account[],
): Promise<MergedErasure> {
  const { erasure } = await getMergeStatus(client, subject, { consistency: 'linearizable' })
  const { undecided = [], areClosed = true } = erasure ?? {}
  const named = held.filter(({ id }) => undecided.includes(toHex(id)))
  // The status has no proof, so a node must not be able to name her account at another hospital.
  const own = []
  for (const account of named) {
    const member = await proveMember(client, account.id, { account })
    if (member === (await proveMember(client, subject, {}))) own.push(account)
  }
  const erased = []
  for (const account of own) {
    const { erasures } = await erasePatient(client, { account })
    erased.push({ account, isFinal: erasures.some(({ waiting }) => !waiting) })
  }
  const done = own.map(({ id }) => toHex(id))
  return { erased, undecided: undecided.filter((id) => !done.includes(id)), areClosed }
}

export interface ErasureReview {
  readonly id: string
  readonly openedMs: number
  readonly patient: PatientDetails
}

/** For the records office: the accounts that are merged with an erased one, oldest first. */
export async function listErasureReviews(
  client: Client,
  at: PortalAddress,
): Promise<ErasureReview[]> {
  return (await callPortalSigned<{ items: ErasureReview[] }>(client, at, 'listErasureReviews', {}))
    .items
}

/** Erases the account after the usual delay, or undoes its merge. */
export async function decideErasureReview(
  client: Client,
  at: PortalAddress,
  decision: { readonly id: string; readonly isSamePerson: boolean },
): Promise<void> {
  await callPortalSigned(client, at, 'decideErasureReview', decision)
}
