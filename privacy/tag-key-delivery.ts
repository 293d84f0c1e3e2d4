/**
 * A patient's tag key on its way from the custodian to a recovered wallet or a representative:
 * sealed to one key of the recipient, and signed by the institution (docs/reference/spec/consent.md).
 */
import { encode, fixedBytes, optional, struct } from '../primitives/codec.ts'
import type { Infer } from '../primitives/codec.ts'
import { domainBytes } from '../primitives/hash.ts'
import { verify } from '../primitives/signature.ts'
import type { Signer } from '../primitives/signature.ts'
import { open, seal, SEAL_LIMITS } from './seal.ts'
import type { SealContext } from './seal.ts'
import { TAG_LIMITS } from './tags.ts'

const id = fixedBytes(32)

export const tagKeyRequest = struct({ subject: id, recipient: id, sealKey: id })
export type TagKeyRequest = Infer<typeof tagKeyRequest>

const body = struct({
  request: tagKeyRequest,
  /** Null if the custodian has no tag key for the account. */
  sealed: optional(fixedBytes(TAG_LIMITS.keyBytes + SEAL_LIMITS.overheadBytes)),
})

export const tagKeyDelivery = struct({ body, signature: fixedBytes(64) })
export type TagKeyDelivery = Infer<typeof tagKeyDelivery>

const contextOf = (chain: Uint8Array, request: TagKeyRequest): SealContext => ({
  kind: 'tags',
  chain,
  request: request.recipient,
  record: request.subject,
  version: 0,
  section: 0,
  readerKey: request.sealKey,
})

const signedBytes = (chain: Uint8Array, signed: Infer<typeof body>): Uint8Array =>
  domainBytes('tag-key', chain, encode(body, signed))

export async function sealTagKey(
  chain: Uint8Array,
  request: TagKeyRequest,
  tagKey: Uint8Array | undefined,
  operator: Signer,
): Promise<TagKeyDelivery> {
  const sealed = tagKey ? await seal(request.sealKey, contextOf(chain, request), tagKey) : null
  const signed = { request, sealed }
  return { body: signed, signature: operator.sign(signedBytes(chain, signed)) }
}

/** Whether the institution with this operator key answered exactly this request. */
export function isAnswerTo(
  chain: Uint8Array,
  request: TagKeyRequest,
  { body: { sealed }, signature }: TagKeyDelivery,
  operatorKey: Uint8Array,
): boolean {
  return verify(operatorKey, signedBytes(chain, { request, sealed }), signature)
}

/** Undefined if the custodian has no key. Throws `SEAL_OPEN_FAILED`. */
export async function openTagKey(
  chain: Uint8Array,
  { body: { request, sealed } }: TagKeyDelivery,
  secretKey: Uint8Array,
): Promise<Uint8Array | undefined> {
  return sealed === null ? undefined : open(secretKey, contextOf(chain, request), sealed)
}
