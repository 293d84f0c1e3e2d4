/**
 * A memo holds what the custodian remembers of one resource, sealed into the descriptor of its
 * entry. So it is stored, compacted and erased with the entry (docs/reference/spec/packs.md#label-memos).
 */
import { deflateRawSync, inflateRawSync } from 'node:zlib'
import { concatBytes, toHex } from '../../primitives/bytes.ts'
import { decryptOnce, encryptOnce } from '../../primitives/cipher.ts'
import { hmacSha256 } from '../../primitives/hmac.ts'
import type { Random } from '../../primitives/ports.ts'
import { PACK_BYTES } from '../../privacy/packs/pack-format.ts'
import { fromJson, toJson, type Item, type ItemJson } from './items.ts'

const OPENING = Buffer.from(',"labelMemo":"')
const CLOSING = Buffer.from('"}')
const KEY_DOMAIN = Buffer.from('stele/label-memo/v1\0')
const SALT_BYTES = 12
/** The length is rounded up to this, because a reader of descriptors sees it. */
const STEP_BYTES = 64
const PLAIN_BYTES_MAX = 1024 * 1024
/** Part of the format. */
const WORDS =
  '?identifier=","urn:uuid:"],["labelled Encounter/","including Observation/","labelled Patient"],["'

export interface MemoEntry {
  readonly record: Uint8Array
  /** A JSON object with at least one member. */
  readonly descriptor: Uint8Array
  readonly note?: Uint8Array
}

const dictionaryOf = (record: Uint8Array, members: Uint8Array): Buffer =>
  Buffer.concat([members, Buffer.from(WORDS + toHex(record))])

/** The note is part of the body, so the tag key alone opens no memo. */
const keyOf = (tagKey: Uint8Array, salt: Uint8Array, { record, note }: MemoEntry): Uint8Array =>
  hmacSha256(tagKey, KEY_DOMAIN, salt, record, note ?? new Uint8Array(0))

/** The entry's descriptor with a memo. Undefined if that does not fit. */
export function withMemo(
  entry: MemoEntry,
  items: readonly Item[],
  tagKey: Uint8Array,
  random: Pick<Random, 'bytes'>,
): Uint8Array | undefined {
  const plain = Buffer.from(JSON.stringify(items.map(toJson)))
  if (plain.length > PLAIN_BYTES_MAX) return undefined
  const members = entry.descriptor.subarray(0, -1)
  const dictionary = dictionaryOf(entry.record, members)
  // For so short a text, most of the time goes into setting up zlib's buffers.
  const short = deflateRawSync(plain, { dictionary, windowBits: 11, memLevel: 3, chunkSize: 512 })
  const padded = Buffer.concat([short], Math.ceil(short.length / STEP_BYTES) * STEP_BYTES)
  const salt = random.bytes(SALT_BYTES)
  const sealed = Buffer.concat([salt, encryptOnce(keyOf(tagKey, salt, entry), padded)])
  const descriptor = concatBytes(
    members,
    OPENING,
    Buffer.from(sealed.toString('base64url')),
    CLOSING,
  )
  return descriptor.length <= PACK_BYTES.descriptorMax ? descriptor : undefined
}

/** Empty for an entry without a memo of its own. */
export function readMemo(entry: MemoEntry, tagKey: Uint8Array): Item[] {
  const descriptor = Buffer.from(entry.descriptor)
  const at = descriptor.lastIndexOf(OPENING)
  if (at < 0) return []
  const sealed = Buffer.from(
    descriptor.subarray(at + OPENING.length, -CLOSING.length).toString(),
    'base64url',
  )
  let padded: Uint8Array
  try {
    padded = decryptOnce(
      keyOf(tagKey, sealed.subarray(0, SALT_BYTES), entry),
      sealed.subarray(SALT_BYTES),
    )
  } catch {
    // A program may store any descriptor, also one that it copied from another entry.
    return []
  }
  const dictionary = dictionaryOf(entry.record, descriptor.subarray(0, at))
  const plain = inflateRawSync(padded, { dictionary, maxOutputLength: PLAIN_BYTES_MAX })
  return (JSON.parse(plain.toString()) as ItemJson[]).map(fromJson)
}
