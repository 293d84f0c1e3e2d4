/**
 * Encrypts the messages of the queue, and authenticates its progress records.
 *
 * A message's key is derived from the gateway's secret and 32 random bytes that exist only in the
 * copy. So a holder lacks one half, a backup lacks the other, and the key ends with the last copy.
 *
 * A copy is one member's encrypted message, and its number is its position in the queue. A progress
 * record lists the numbers that still wait. Either is safe once the own node and two other members
 * store it.
 */
import { timingSafeEqual } from 'node:crypto'
import { fromHex, toHex, utf8Bytes } from '../../../primitives/bytes.ts'
import { bytes, decode, encode, struct, u64, type Infer } from '../../../primitives/codec.ts'
import { errorCode } from '../../../primitives/error.ts'
import { hmacSha256 } from '../../../primitives/hmac.ts'
import {
  HOLDER_LIMITS,
  progressRecord,
  QUEUE_LIMITS,
} from '../../../primitives/custody/queue-copies.ts'
import { queueProgress, type QueueProgress } from '../../../primitives/custody/queue-copies.ts'
import type { RpcQueueCopy } from '../../../primitives/rpc-types.ts'
import { fileCipher } from '../../../storage/file-cipher.ts'

/** The label from which the gateway derives the secret. */
export const QUEUE_SECRET = 'queue copies'

const copyBody = struct({
  /**
   * The numbers from `safeFrom` up to but excluding `safeBelow` were safe when this message was
   * sent, so a recovery can tell if one is lost. Progress records cover the lower numbers, and
   * higher ones were still on their way.
   */
  safeFrom: u64,
  safeBelow: u64,
  content: bytes({ max: QUEUE_LIMITS.contentBytes }),
})
export type CopyBody = Infer<typeof copyBody>

export class QueueCipher {
  readonly #secret: Uint8Array
  readonly #files: ReturnType<typeof fileCipher>

  constructor(secret: Uint8Array) {
    this.#secret = secret
    this.#files = fileCipher(secret, HOLDER_LIMITS.sealedBytes)
  }

  /** Encrypts a message, bound to its number. */
  seal(number: bigint, body: CopyBody): RpcQueueCopy {
    const sealed = this.#files.encrypt(encode(u64, number), encode(copyBody, body))
    return { number: String(number), sealed: toHex(sealed) }
  }

  /** Decrypts a copy. Returns undefined if it is damaged, forged or renumbered. */
  open({ number, sealed }: RpcQueueCopy): CopyBody | undefined {
    const name = toHex(this.#files.mac('name', encode(u64, BigInt(number))))
    try {
      return decode(copyBody, this.#files.decrypt(name, fromHex(sealed)).value)
    } catch (error) {
      if (errorCode(error) !== 'KEY_STORE_DAMAGED') throw error
      return undefined
    }
  }

  /** Encodes the queue's progress with its MAC, for the members to store. */
  record(progress: QueueProgress): string {
    return toHex(encode(progressRecord, { progress, mac: this.#mac(progress) }))
  }

  /** Decodes a progress record. Returns undefined if no gateway with this secret has made it. */
  verify(record: string): QueueProgress | undefined {
    const { progress, mac } = decode(progressRecord, fromHex(record))
    return timingSafeEqual(mac, this.#mac(progress)) ? progress : undefined
  }

  #mac(progress: QueueProgress): Uint8Array {
    const domain = utf8Bytes('stele/queue-progress/v1\0')
    return hmacSha256(this.#secret, domain, encode(queueProgress, progress))
  }
}
