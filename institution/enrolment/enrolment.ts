import { buildTransaction } from '../../client/transaction.ts'
import { getStateProof, sendRawTransaction, waitForReceipt } from '../../client/actions/index.ts'
import { isInCareOf } from '../../client/charts/sources.ts'
import type { Client } from '../../client/create-client.ts'
import { concatBytes, equalBytes, toHex, utf8Bytes } from '../../primitives/bytes.ts'
import { accountRow, identityCalls } from '../../primitives/calls/identity.ts'
import type { ENROLLED_KINDS } from '../../primitives/calls/identity.ts'
import { decode } from '../../primitives/codec.ts'
import { errorCode, SteleError } from '../../primitives/error.ts'
import { sha256 } from '../../primitives/hash.ts'
import { ed25519KeyId, keyIdToPublicKey, verify } from '../../primitives/signature.ts'
import { decodeTransaction } from '../../primitives/transaction.ts'
import type { Transaction } from '../../primitives/transaction.ts'
import { cardBytes } from './card-file.ts'
import type { Card } from './card-file.ts'
import { claimIdentity } from './identity-check.ts'
import { deathElsewhere, lookElsewhere, tellPatients } from './identity-elsewhere.ts'
import type { CheckParts, CheckResult } from './identity-elsewhere.ts'
import { closeDuplicateReview, reasonToStop, requireApproval } from './identity-review.ts'
import { identityTerms } from '../../custodian-api/patients/patient-identity.ts'
import type { PatientIdentity } from '../../custodian-api/patients/patient-identity.ts'
import type { Doubt, Review } from '../../custodian-api/patients/identity-reviews.ts'
import type { CustodianDoorClient } from '../../custodian-api/socket-client.ts'
import { withCustodian } from '../core/with-custodian.ts'

export type EnrolledKind = (typeof ENROLLED_KINDS)[number]
export interface Enrolled { readonly account: Uint8Array; readonly height: number; /** False when this card had been enrolled before. */ readonly isNew: boolean }
export interface EnrolDesk { readonly member: number; readonly client: Client; readonly door: Pick<CustodianDoorClient, 'enrolment' | 'keepEnrolment' | 'keepRelation'> }

/** Stands in for the card of a patient who has no wallet yet. */
export interface UnclaimedCard extends Pick<Card, 'sealKey' | 'tagKey'> { readonly id: Uint8Array; readonly account?: never }

/** What a card is known by: its public keys. */
export const cardId = (card: Card | UnclaimedCard): Uint8Array => 'id' in card ? card.id : sha256(concatBytes(utf8Bytes('stele/card/v1\0'), card.signKey, card.sealKey))

/** An enrolment that was built before a slow search is used only with this much of its lifetime left. */
const VALID_MS_MIN = 20_000

/** Refusals after which the account of an earlier try cannot come to be any more. The state has shown that no pruned block made it. */
const OVER: ReadonlySet<string | undefined> = new Set(['TX_EXPIRED', 'BLOCK_PRUNED', 'TX_CANCELLED', 'CLIENT_TX_EXPIRED', 'CLIENT_TX_FAILED'])

/**
 * Enrols the account of a card once. An account's id is that of the transaction that makes it, so the custodian keeps transaction and tag key before anything stands on the ledger: whatever ends this half-way, the
 * same call goes on with the same account. Staff need the custodian too, because the ledger cannot find an account by its keys.
 * A card that names its account is of one who was enrolled long ago: the custodian, restored from a copy without it, gets the tag key back.
 * Throws CUSTODIAN_* (nothing was sent then), `CARD_ENROLLED` for another kind than before, `CARD_FOREIGN`, CLIENT_*.
 */
export async function enrol(desk: EnrolDesk, kind: EnrolledKind, card: Card | UnclaimedCard): Promise<Enrolled> {
  return complete(desk.client, await begin(desk, kind, card))
}

async function complete(client: Client, begun: Enrolled | Transaction): Promise<Enrolled> {
  return 'body' in begun ? { ...await send(client, begun), isNew: true } : begun
}

/** The account of an earlier try, or else a new transaction that the custodian has kept. */
async function begin(desk: EnrolDesk, kind: EnrolledKind, card: Card | UnclaimedCard, built?: Transaction): Promise<Enrolled | Transaction> {
  if (card.account !== undefined) return recognise(desk, kind, card, card.account)
  const { client, door } = desk
  const { chain } = client
  const id = cardId(card)
  const kept = await door.enrolment(id)
  const earlier = kept === undefined ? undefined : await finish(client, decodeTransaction(kept, chain.id), kind)
  if (earlier !== undefined) return earlier
  const transaction = built && built.body.validUntil > client.nowMs() + VALID_MS_MIN ? built : buildEnrolment(client, kind, card)
  await door.keepEnrolment({ card: id, account: transaction.id, transaction: transaction.bytes, tagKey: kind === 'patient' ? card.tagKey : null })
  return transaction
}

function buildEnrolment(client: Client, kind: EnrolledKind, card: Card | UnclaimedCard): Transaction {
  const { sealKey } = card
  const from = { chain: client.chain.id, account: client.signer(), contract: 'identity' } as const
  return 'id' in card
    ? buildTransaction({ ...from, call: 'enrollUnclaimed', args: { sealKey } }, client)
    : buildTransaction({ ...from, call: 'enroll', args: { kind, signKey: card.signKey, sealKey } }, client)
}

/**
 * Enrols a patient and tells the custodian who it is. An identifier of another account, unless
 * `samePerson` is set, or of a dead patient stops it before any account exists: it throws
 * `PATIENT_MISMATCH` until that review is approved. A patient who has the identifier at another
 * institution is told; `elsewhere` says if that check could not run. Safe to repeat, like `enrol`.
 * If nothing is in doubt, `inRound` may send the enrolment and store the identity, and returns the height if it has.
 * `stage` may prepare that during the search, and must neither keep nor send the enrolment.
 */
export async function enrolPatient(
  desk: EnrolDesk & Pick<CheckParts, 'minHeight'> & { readonly door: Pick<CustodianDoorClient, 'claimIdentity' | 'reviews' | 'identity'> },
  card: Card | UnclaimedCard,
  identity: PatientIdentity,
  samePerson: boolean,
  inRound?: (enrolment: Transaction) => Promise<number | undefined>,
  stage?: (enrolment: Transaction) => Promise<void>,
): Promise<Enrolled & { readonly elsewhere: CheckResult }> {
  const { client, door } = desk
  const checkParts = withCustodian(desk, door)
  const about = cardId(card)
  const earlier = await door.enrolment(about)
  // A new card has no account yet, so its id stands in for one that nothing is known about.
  const account = card.account ?? (earlier === undefined ? about : decodeTransaction(earlier, client.chain.id).id)
  const result = await door.claimIdentity(account, identity, 'check')
  const reason = reasonToStop(result, samePerson)
  const doubts: Doubt[] = reason === undefined ? [] : [{ reason, about, account: null, identity, others: result.owners }]
  for (const doubt of doubts) await requireApproval(door, doubt)
  const isPlainNewcomer = account === about && doubts.length === 0 && !samePerson
  const built = stage && isPlainNewcomer ? buildEnrolment(client, 'patient', card) : undefined
  const [lookup] = await Promise.all([lookElsewhere(checkParts, account === about ? undefined : account, identity), built && stage?.(built)])
  // An outage must not let through what an earlier attempt has stopped.
  const wasStopped = (review: Review): boolean =>
    review.reason === 'deceased-elsewhere' && identityTerms(review.identity).some((term) => lookup.terms.includes(term))
  if (lookup.isDead || (lookup.deferred !== undefined && (await door.reviews('list', {})).some(wasStopped))) {
    doubts.push(deathElsewhere(about, null, identity))
    await requireApproval(door, doubts.at(-1)!)
  }

  const begun = await begin(desk, 'patient', card, built)
  if ('body' in begun && doubts.length === 0 && !samePerson) {
    const height = await inRound?.(begun)
    if (height !== undefined) return { account: begun.id, height, isNew: true, elsewhere: await tellPatients(checkParts, begun.id, lookup) }
  }
  const enrolled = await complete(client, begun)
  // An erasure finds a review by its account.
  for (const doubt of doubts) await door.reviews('open', { ...doubt, account: enrolled.account })
  const isApproved = reason !== undefined && (samePerson || result.differing.length === 0)
  if (isApproved) await door.claimIdentity(enrolled.account, identity, 'confirm')
  else await claimIdentity(door, enrolled.account, identity, samePerson ? 'confirm' : 'add')
  if (samePerson) await closeDuplicateReview(door, { about, account: enrolled.account, identity })
  return { ...enrolled, elsewhere: await tellPatients(checkParts, enrolled.account, lookup) }
}

/** The account that a card says it became, if the ledger proves it and the account has signed the tag key: whoever writes another one's account on a card would get records under an own tag key. */
async function recognise({ member, client, door }: EnrolDesk, kind: EnrolledKind, { signKey, tagKey, signature }: Card, account: Uint8Array): Promise<Enrolled> {
  const { value } = await getStateProof(client, { kind: 'account', id: account })
  const row = value === undefined ? undefined : decode(accountRow, value)
  if (row === undefined || !await isInCareOf(client, row, member) || !row.signKeys.some(({ key }) => equalBytes(key, signKey))) throw new SteleError({ code: 'CARD_FOREIGN', message: 'the account on this card was not enrolled here with its keys', details: { account: toHex(account), member: row?.member } })
  const publicKey = keyIdToPublicKey(signKey)
  if (publicKey === undefined || signature === undefined || !verify(publicKey, cardBytes(client.chain.id, account, tagKey), signature)) throw new SteleError({ code: 'CARD_FOREIGN', message: 'the account on this card has not signed the tag key on it', details: { account: toHex(account) } })
  if (row.kind !== kind) throw enrolledAs(account, row.kind, kind)
  if (kind === 'patient') await door.keepRelation(account, tagKey)
  return { account, height: Number(row.createdHeight), isNew: false }
}

const enrolledAs = (account: Uint8Array, kind: string, asked: EnrolledKind): SteleError => new SteleError({ code: 'CARD_ENROLLED', message: 'this card has been enrolled as another kind of account', details: { account: toHex(account), kind, asked } })

/** The account of an earlier enrolment: as it stands on the ledger, or by sending the same bytes again. Undefined when it never came to be and cannot any more. */
export async function finish(client: Client, transaction: Transaction, kind: EnrolledKind): Promise<Enrolled | undefined> {
  const before = transaction.body.call === 'enrollUnclaimed' ? 'patient' : decode(identityCalls.enroll, transaction.body.args).kind
  try {
    const found = await client.callSigned('identity_account', { account: toHex(transaction.id), consistency: 'linearizable' })
    if (before !== kind) throw enrolledAs(transaction.id, before, kind)
    return { account: transaction.id, height: found.enrolledAt, isNew: false }
  } catch (error) {
    if (errorCode(error) !== 'RPC_NOT_FOUND') throw error
  }
  if (before !== kind) return undefined
  try {
    return { ...await send(client, transaction), isNew: true }
  } catch (error) {
    // The read above has shown that the present operator key is in force, so another one has ended.
    const isOfOldKey = errorCode(error) === 'SIGNER_NOT_ACTIVE' && !equalBytes(transaction.body.signers[0]!, ed25519KeyId(client.signer().signer.publicKey))
    if (!OVER.has(errorCode(error)) && !isOfOldKey) throw error
    return undefined
  }
}

async function send(client: Client, transaction: Transaction): Promise<Omit<Enrolled, 'isNew'>> {
  await sendRawTransaction(client, transaction)
  const { id, height } = await waitForReceipt(client, transaction.id, { resend: transaction })
  return { account: id, height }
}
