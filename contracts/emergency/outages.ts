/** What the contracts and a node share about reads that are made in an outage (ADR 0197). */
import { equalBytes } from '../../primitives/bytes.ts'
import { NO_END } from '../../primitives/calls/directives/directives.ts'
import { EMERGENCY_LIMITS, type Emergency } from '../../primitives/calls/emergency.ts'
import { localEmergencyId, outageReadBytes } from '../../primitives/calls/outages.ts'
import type { LocalEmergency, OutageReadBody } from '../../primitives/calls/outages.ts'
import type { SignedOutageRead } from '../../primitives/calls/outages.ts'
import { LIMITED_KINDS } from '../../primitives/ids.ts'
import { REQUEST_TOLERANCE_MS } from '../../primitives/request.ts'
import { keyIdToPublicKey, type SignatureItem } from '../../primitives/signature.ts'
import { custodianMember } from '../charts/read.ts'
import { accounts, type Account } from '../identity/accounts.ts'
import type { CheckContext } from '../runtime/contract.ts'
import type { Reader } from '../runtime/table.ts'
import { bars, emergencies, newest, outageSwitches, unreviewed } from './tables.ts'

type Parties = Pick<OutageReadBody, 'reader' | 'subject'>

const NEVER_READERS: readonly string[] = ['institution', 'patient', ...LIMITED_KINDS]

/** The row of a local emergency. Its review is due 72 hours after `knownAtMs`. */
export const rowOfLocal = (
  { reader, subject }: Parties,
  { sinceMs, full }: LocalEmergency,
  knownAtMs: bigint,
): Emergency => ({
  subject,
  clinician: reader,
  sinceMs,
  until: sinceMs + EMERGENCY_LIMITS.accessMs,
  full,
  reviewDueMs: knownAtMs + EMERGENCY_LIMITS.reviewMs,
  reviews: [],
})

/** The state as it would be if the clinician had declared this emergency on the ledger. */
export function withLocalEmergency(
  state: Reader,
  parties: Parties,
  emergency: LocalEmergency | null,
): Reader {
  if (emergency === null) return state
  const id = localEmergencyId(parties, emergency)
  const row = rowOfLocal(parties, emergency, emergency.sinceMs)
  // A review that finds misuse ends it, as it ends those on the ledger.
  const barredAtMs =
    (state.get(bars, parties.reader, parties.subject) ?? 0n) - EMERGENCY_LIMITS.barredMs
  const until = row.sinceMs <= barredAtMs && barredAtMs < row.until ? barredAtMs : row.until
  const added = [
    { key: newest.keyOf(parties.reader, parties.subject), value: id },
    { key: emergencies.keyOf(id), value: { ...row, until } },
  ]
  return {
    get(table, ...key) {
      const mayBeAdded = table.id === newest.id || table.id === emergencies.id
      const row = mayBeAdded && added.find((each) => equalBytes(each.key, table.keyOf(...key)))
      return row ? (row.value as never) : state.get(table, ...key)
    },
  }
}

/** The state without the deadlines of reviews that fall into an outage, in which nobody can review. */
export const withReviewsPaused = (state: Reader, sinceMs: bigint): Reader => ({
  get(table, ...key) {
    if (table.id !== unreviewed.id) return state.get(table, ...key)
    const waiting = state.get(unreviewed, key[0] as Uint8Array)
    return waiting?.map((each) =>
      each.dueMs > sinceMs ? { ...each, dueMs: NO_END } : each,
    ) as never
  },
})

/** The reader's signature. Empty if the read names no valid key. */
export function readSignatures(
  chainId: Uint8Array,
  { body, signature }: SignedOutageRead,
): SignatureItem[] {
  const publicKey = keyIdToPublicKey(body.signer)
  return publicKey ? [{ publicKey, message: outageReadBytes(chainId, body), signature }] : []
}

/** Whether the reader's clock and the node's agree on a time in this period. */
export const isSignedWithin = (
  { timeMs }: OutageReadBody,
  fromMs: bigint,
  toMs = fromMs,
): boolean =>
  fromMs <= timeMs + BigInt(REQUEST_TOLERANCE_MS) && timeMs <= toMs + BigInt(REQUEST_TOLERANCE_MS)

/** Only staff and systems read in an outage. A gateway has the institution's own key. */
export const mayBeReader = ({ kind }: Account): boolean => !NEVER_READERS.includes(kind)

export const isKeyOf = ({ signKeys }: Account, signer: Uint8Array): boolean =>
  signKeys.some(({ key }) => equalBytes(key, signer))

/**
 * Whether the caller may report this read. Nothing that can have changed since the read counts, such
 * as a suspension, a new key or a switch that is off again, because a true read must reach the trail.
 */
export function mayReport(context: CheckContext, read: SignedOutageRead): boolean {
  const { kind, member } = context.caller
  const subject = context.get(accounts, read.body.subject)
  const reader = context.get(accounts, read.body.reader)
  const [signature] = readSignatures(context.block.chainId, read)
  return (
    kind === 'institution' &&
    context.get(outageSwitches, member) !== undefined &&
    reader?.member === member &&
    mayBeReader(reader) &&
    (subject?.kind === 'patient' || subject?.kind === 'institution') &&
    // A member that has passed its charts on since then has the same successor as they.
    custodianMember(context, subject.member) === custodianMember(context, member) &&
    signature !== undefined &&
    context.verified(signature)
  )
}
