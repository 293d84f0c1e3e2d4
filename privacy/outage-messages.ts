/**
 * A reader's request for one page of a chart in an outage, and its answer, as the own node relays
 * them between the reader and the custodian (ADR 0197).
 *
 * The reader seals the audit details to the institution, because they can be sealed to the patient
 * only once the read has a transaction. The custodian seals the keys to the reader's one-time key.
 */
import { equalBytes } from '../primitives/bytes.ts'
import { chartSelection, PAGE_LIMITS } from '../primitives/calls/charts/chart-requests.ts'
import { PACK_LIMITS } from '../primitives/calls/charts/pack-labels.ts'
import { judgedOutageRead, outageReadBytes, outageReadId } from '../primitives/calls/outages.ts'
import { OUTAGE_BYTES_MAX, signedOutageRead } from '../primitives/calls/outages.ts'
import type { OutageReadBody, SignedOutageRead } from '../primitives/calls/outages.ts'
import { array, bytes, decode, encode, fixedBytes, optional } from '../primitives/codec.ts'
import { struct, u32, type Infer } from '../primitives/codec.ts'
import { hash } from '../primitives/hash.ts'
import { sealKey } from '../primitives/seal-key.ts'
import { keyIdToPublicKey, verify } from '../primitives/signature.ts'
import { DETAILS_LIMITS, detailsHash, detailsSchema } from './audit-details.ts'
import { ENTRY_KEY_BYTES } from './packs/pack-format.ts'
import { open, seal, SEAL_LIMITS, type SealContext } from './seal.ts'

/** With a `version` other than 0, the selection's records are read in that version. */
const pageSelection = struct({ selection: chartSelection, version: u32 })
export type PageSelection = Infer<typeof pageSelection>

export const selectionHash = (page: PageSelection): Uint8Array =>
  hash('outage-selection', encode(pageSelection, page))

const sealedDetails = bytes({ max: 2 * DETAILS_LIMITS.bucketBytes[2] })

export const outageRequest = struct({
  read: signedOutageRead,
  page: pageSelection,
  details: sealedDetails,
})
export type OutageRequest = Infer<typeof outageRequest>

/** What the node hands to the custodian. */
export const outageOrder = struct({ judged: judgedOutageRead, details: sealedDetails })
export type OutageOrder = Infer<typeof outageOrder>

/** All that is needed to deposit a read's audit details later. */
export const readDetails = struct({
  salt: fixedBytes(32),
  details: detailsSchema,
  auditors: array(sealKey, { max: DETAILS_LIMITS.auditorsMax }),
})
export type ReadDetails = Infer<typeof readDetails>

/** For each pack of the page, the keys of its slots. Null where the custodian lacks one. */
const pageKeys = array(optional(array(fixedBytes(ENTRY_KEY_BYTES), { max: PACK_LIMITS.slots })), {
  max: PAGE_LIMITS.packsMax,
})
export type PageKeys = Infer<typeof pageKeys>

/** Whether the key that the read names has signed it. The ledger tells whose key that is. */
export function isSignedRead(chain: Uint8Array, { body, signature }: SignedOutageRead): boolean {
  const key = keyIdToPublicKey(body.signer)
  return key !== undefined && verify(key, outageReadBytes(chain, body), signature)
}

const contextOf = (
  kind: 'question' | 'proposal',
  chain: Uint8Array,
  body: OutageReadBody,
): SealContext => ({
  kind,
  chain,
  request: outageReadId(chain, body),
  record: body.subject,
  version: 0,
  section: 0,
  readerKey: body.readerKey,
})

export const sealReadDetails = (
  chain: Uint8Array,
  body: OutageReadBody,
  details: ReadDetails,
  operatorSealKey: Uint8Array,
): Promise<Uint8Array> =>
  seal(operatorSealKey, contextOf('question', chain, body), encode(readDetails, details))

/** Undefined unless they are those that the reader signed. Throws `SEAL_OPEN_FAILED` or `CODEC_*`. */
export async function openReadDetails(
  chain: Uint8Array,
  body: OutageReadBody,
  sealed: Uint8Array,
  secretKey: Uint8Array,
): Promise<ReadDetails | undefined> {
  const context = contextOf('question', chain, body)
  const found = decode(
    readDetails,
    await open(secretKey, context, sealed, SEAL_LIMITS.sealedBytesMax),
  )
  return equalBytes(detailsHash(found.salt, found.details), body.detailsHash) ? found : undefined
}

export function sealPageKeys(
  chain: Uint8Array,
  body: OutageReadBody,
  keys: PageKeys,
): Promise<Uint8Array> {
  const context = contextOf('proposal', chain, body)
  return seal(body.readerKey, context, encode(pageKeys, keys), OUTAGE_BYTES_MAX.keys)
}

/** Throws `SEAL_OPEN_FAILED` or `CODEC_*`. */
export async function openPageKeys(
  chain: Uint8Array,
  body: OutageReadBody,
  sealed: Uint8Array,
  secretKey: Uint8Array,
): Promise<PageKeys> {
  const context = contextOf('proposal', chain, body)
  return decode(pageKeys, await open(secretKey, context, sealed, OUTAGE_BYTES_MAX.keys))
}
