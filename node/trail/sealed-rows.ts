/** Keeps lists of rows as encrypted blobs in the vault. */
import { createCipheriv, createDecipheriv } from 'node:crypto'
import { LRUCache } from 'lru-cache'
import { concatBytes, toHex, utf8Bytes } from '../../primitives/bytes.ts'
import { errorCode, SteleError } from '../../primitives/error.ts'
import { hmacSha256 } from '../../primitives/hmac.ts'
import { BLOB_LIMITS } from '../../privacy/blob.ts'
import type { Row } from '../../state/db/database.ts'
import type { SealedRef } from '../../state/db/trail-catalog.ts'
import { packRows, unpackRows } from '../../state/snapshot/format.ts'
import { putSmallBlob } from '../../vault/blobs/put-small-blob.ts'
import type { BlobStore } from '../../vault/ports.ts'

/** It may be fixed, because each key encrypts one plaintext. */
const NONCE = new Uint8Array(12)
const TAG_BYTES = 16
const CACHE = { maxSize: 32 * 1024 * 1024, ttl: 60_000, ttlAutopurge: true }
const { chunkBytes } = BLOB_LIMITS

/** Reads from this vault, or else from another member's. */
export interface ChunkReader {
  chunk(blob: Uint8Array, index: number): Promise<Uint8Array>
}

export const isLost = (error: unknown): boolean => errorCode(error) === 'TRAIL_ARCHIVE_UNREADABLE'

export class SealedRows {
  readonly store: BlobStore
  readonly #reader: ChunkReader
  readonly #cache = new LRUCache<string, Promise<Row[]>>(CACHE)

  constructor(store: BlobStore, reader: ChunkReader) {
    this.store = store
    this.#reader = reader
  }

  /** Without a salt, the key follows from the rows alone, and all nodes make the same blob. */
  async put(rows: readonly Row[], salt: Uint8Array = new Uint8Array(32)): Promise<SealedRef> {
    const plain = packRows(rows)
    const key = hmacSha256(salt, utf8Bytes('stele/trail-archive/v1\0'), plain)
    const cipher = createCipheriv('aes-256-gcm', key, NONCE)
    const sealed = concatBytes(cipher.update(plain), cipher.final(), cipher.getAuthTag())
    const size = sealed.length
    if (size <= chunkBytes)
      return { blob: (await putSmallBlob(this.store, sealed)).blob, size, key }
    const stage = await this.store.stage()
    try {
      for (let at = 0; at < size; at += chunkBytes)
        await stage.append(sealed.subarray(at, at + chunkBytes))
      return { blob: (await stage.finish()).blob, size, key }
    } finally {
      await stage.abort()
    }
  }

  /** Throws `VAULT_UNAVAILABLE` in an outage, and `TRAIL_ARCHIVE_UNREADABLE` if nobody has it. */
  get(ref: SealedRef): Promise<Row[]> {
    const name = nameOf(ref)
    let rows = this.#cache.get(name)
    if (rows === undefined) {
      rows = this.#read(ref)
      this.#cache.set(name, rows, { size: Math.max(1, ref.size) })
      rows.catch(() => this.#cache.delete(name))
    }
    return rows
  }

  async delete(ref: SealedRef): Promise<void> {
    this.#cache.delete(nameOf(ref))
    await this.store.delete(ref.blob)
  }

  async #read({ blob, size, key }: SealedRef): Promise<Row[]> {
    try {
      const chunks = []
      while (chunks.length * chunkBytes < size)
        chunks.push(await this.#reader.chunk(blob, chunks.length))
      const sealed = concatBytes(...chunks)
      const decipher = createDecipheriv('aes-256-gcm', key, NONCE, { authTagLength: TAG_BYTES })
      decipher.setAuthTag(sealed.subarray(-TAG_BYTES))
      const plain = decipher.update(sealed.subarray(0, -TAG_BYTES))
      return unpackRows(concatBytes(plain, decipher.final()))
    } catch (cause) {
      if (/^VAULT_(UNAVAILABLE|STOPPED|IO)$/.test(errorCode(cause) ?? '')) throw cause
      const message = 'a part of the archived audit trail is missing or damaged'
      const init = { message, details: { blob: toHex(blob) }, cause, retryable: true }
      throw new SteleError({ code: 'TRAIL_ARCHIVE_UNREADABLE', ...init })
    }
  }
}

const nameOf = ({ blob, size, key }: SealedRef): string => `${toHex(blob)} ${size} ${toHex(key)}`
