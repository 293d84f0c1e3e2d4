/** What the contracts and a node share about reads that are made in an outage (ADR 0197). */
import { equalBytes } from '../../primitives/bytes.ts'
import { EMERGENCY_LIMITS, type Emergency } from '../../primitives/calls/emergency.ts'
import { localEmergencyId, outageReadBytes } from '../../primitives/calls/outages.ts'
import type { LocalEmergency, OutageReadBody } from '../../primitives/calls/outages.ts'
import type { SignedOutageRead } from '../../primitives/calls/outages.ts'
import { REQUEST_TOLERANCE_MS } from '../../primitives/request.ts'
import { keyIdToPublicKey, type SignatureItem } from '../../primitives/signature.ts'
import { custodianMember } from '../charts/read.ts'
import { accounts } from '../identity/accounts.ts'
import type { CheckContext } from '../runtime/contract.ts'
import type { Reader } from '../runtime/table.ts'
import { emergencies, newest, outageSwitches } from './tables.ts'

type Parties = Pick<OutageReadBody, 'reader' | 'subject'>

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
  const added = [
    { key: newest.keyOf(parties.reader, parties.subject), value: id },
    { key: emergencies.keyOf(id), value: rowOfLocal(parties, emergency, emergency.sinceMs) },
  ]
  return {
    get(table, ...key) {
      const mayBeAdded = table.id === newest.id || table.id === emergencies.id
      const row = mayBeAdded && added.find((each) => equalBytes(each.key, table.keyOf(...key)))
      return row ? (row.value as never) : state.get(table, ...key)
    },
  }
}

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

/**
 * Whether the caller may report this read. Nothing that can have changed since the read counts, such
 * as a suspension, a new key or a switch that is off again, because a true read must reach the trail.
 */
export function mayReport(context: CheckContext, read: SignedOutageRead): boolean {
  const { kind, member } = context.caller
  const subject = context.get(accounts, read.body.subject)
  const [signature] = readSignatures(context.block.chainId, read)
  return (
    kind === 'institution' &&
    context.get(outageSwitches, member) !== undefined &&
    context.get(accounts, read.body.reader)?.member === member &&
    (subject?.kind === 'patient' || subject?.kind === 'institution') &&
    // A member that has passed its charts on since then has the same successor as they.
    custodianMember(context, subject.member) === custodianMember(context, member) &&
    signature !== undefined &&
    context.verified(signature)
  )
}
