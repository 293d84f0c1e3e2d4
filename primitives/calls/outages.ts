/** What the ledger knows of reading in an outage: a member's switch, and the reads that it reports. */
import { concatBytes, u32Bytes } from '../bytes.ts'
import { array, boolean, encode, fixedBytes, oneOf, optional } from '../codec.ts'
import { struct, u32, u64, type Infer } from '../codec.ts'
import { domainBytes, hash } from '../hash.ts'
import { accountId, hash32, memberId, signature64, transactionId } from '../ids.ts'
import { KEY_ID_BYTES } from '../signature.ts'
import { CAPACITIES, ENTRY_PARTS, openedPack, PAGE_LIMITS } from './charts/chart-requests.ts'
import { action, purpose } from './labels.ts'

/** Reading ends this long after an outage began, and a renewal reaches this far ahead at most. */
export const OUTAGE_READING_MS = 72 * 3_600_000

/** The most bytes of a reader's encoded request, and of a page's sealed keys. */
export const OUTAGE_BYTES_MAX = { request: 64 * 1024, keys: 128 * 1024 } as const

/** `revision` counts a member's changes from 1, so that no signature can be used again. */
export const outageSwitch = /* @__PURE__ */ struct({ revision: u32, on: boolean })
export type OutageSwitch = Infer<typeof outageSwitch>

/** What a governance key signs. It names no chain, because a hospital signs before it has one. */
export const outageSwitchBytes = (change: OutageSwitch): Uint8Array =>
  domainBytes('outage-switch', encode(outageSwitch, change))

/** The state key of a member's switch, for proofs. A test compares it with the contract's table. */
export const outageSwitchKey = (member: number): Uint8Array =>
  concatBytes(Uint8Array.of(9, 7), u32Bytes(member))

const outageRenewal = /* @__PURE__ */ struct({ member: memberId, sinceMs: u64, untilMs: u64 })

/** What a governance key signs to go on reading until `untilMs`, in the outage of `sinceMs` alone. */
export const outageRenewalBytes = (
  chain: Uint8Array,
  { member, sinceMs, untilMs }: Readonly<Record<'member' | 'sinceMs' | 'untilMs', number>>,
): Uint8Array =>
  domainBytes(
    'outage-renewal',
    chain,
    encode(outageRenewal, { member, sinceMs: BigInt(sinceMs), untilMs: BigInt(untilMs) }),
  )

/** What a reader signs to read one page in an outage. `timeMs` is by the reader's clock. */
const readBody = /* @__PURE__ */ (() =>
  struct({
    reader: accountId,
    signer: fixedBytes(KEY_ID_BYTES),
    timeMs: u64,
    subject: accountId,
    part: oneOf(...ENTRY_PARTS),
    action,
    purpose,
    capacity: oneOf(...CAPACITIES),
    readerKey: fixedBytes(32),
    detailsHash: hash32,
    /** The selection can be large, and the ledger needs only what it opened. */
    selectionHash: hash32,
  }))()
export type OutageReadBody = Infer<typeof readBody>

export const signedOutageRead = /* @__PURE__ */ struct({ body: readBody, signature: signature64 })
export type SignedOutageRead = Infer<typeof signedOutageRead>

export const outageReadBytes = (chain: Uint8Array, body: OutageReadBody): Uint8Array =>
  domainBytes('outage-read', chain, encode(readBody, body))

/** Names a read until it has a transaction. Its one-time reader key makes it unique. */
export const outageReadId = (chain: Uint8Array, body: OutageReadBody): Uint8Array =>
  hash('outage-read', chain, encode(readBody, body))

/** A break-glass that only the hospital's own node knows of. */
export const localEmergency = /* @__PURE__ */ struct({ sinceMs: u64, full: boolean })
export type LocalEmergency = Infer<typeof localEmergency>

export const localEmergencyId = (
  { reader, subject }: Pick<OutageReadBody, 'reader' | 'subject'>,
  { sinceMs }: Pick<LocalEmergency, 'sinceMs'>,
): Uint8Array => hash('outage-emergency', reader, subject, encode(u64, sinceMs))

/** A read as the own node has judged it. Times are by that node's clock. */
export const judgedOutageRead = /* @__PURE__ */ (() =>
  struct({
    read: signedOutageRead,
    readAtMs: u64,
    /** When the outage began. */
    sinceMs: u64,
    emergency: optional(localEmergency),
    /** Null for a denial. */
    grant: optional(
      struct({
        bases: array(hash32, { min: 1, max: PAGE_LIMITS.basesMax }),
        packs: array(openedPack, { max: PAGE_LIMITS.packsMax }),
        more: boolean,
      }),
    ),
  }))()
export type JudgedOutageRead = Infer<typeof judgedOutageRead>

/** Follows the `decision` and `opened` events of a read that was made in an outage. */
export const outageReadEvent = /* @__PURE__ */ (() =>
  struct({
    request: transactionId,
    requester: accountId,
    subject: accountId,
    /** The true time of the read. */
    readAtMs: u64,
    /** When the outage began. */
    sinceMs: u64,
    /** The ledger, as it stands now, would have refused all or part of what was opened. */
    isFlagged: boolean,
  }))()
export type OutageReadEvent = Infer<typeof outageReadEvent>
