// Keeps complete blobs as objects `blobs/<first byte>/<id>`, in the same format as on disk.
import { createReadStream } from 'node:fs'
import { mkdir, readFile, rm, stat } from 'node:fs/promises'
import { join } from 'node:path'
import { replaceFile } from '../../host/durable-file.ts'
import type { S3Client, S3Object } from '../../host/s3/client.ts'
import { fromHex, toHex } from '../../primitives/bytes.ts'
import { blobError } from '../blobs/complete-blobs.ts'
import { isMissing } from '../disk/disk.ts'
import type { BlobDriver, BlobFile, ListedBlob, Patch } from '../driver.ts'
import { unlessAbsent } from './bucket.ts'
import type { VaultBucket } from './bucket.ts'

export const BLOBS = 'blobs/'
const PIECE_BYTES = 1024 * 1024
/**
 * An object's time cannot be set, so a renewal is noted in a local file. Every object counts as
 * this much younger than it is, which spares the note for the receipt that follows an upload.
 */
const GRACE_MS = 3_600_000

const keyOf = (blob: Uint8Array): string => `${BLOBS}${toHex(blob).slice(0, 2)}/${toHex(blob)}`

export class S3Driver implements BlobDriver {
  readonly isLocal = false
  readonly #bucket: VaultBucket
  readonly #renewals: string

  /** `directory` is the vault's local folder. */
  constructor(bucket: VaultBucket, directory: string) {
    this.#bucket = bucket
    this.#renewals = join(directory, 'renewed')
  }

  async start(): Promise<void> {
    await this.#bucket.open()
  }

  stop(): void {
    this.#bucket.stop()
  }

  locationOf(blob: Uint8Array): string {
    return this.#bucket.url + keyOf(blob)
  }

  async fileBytes(blob: Uint8Array): Promise<bigint | undefined> {
    const found = await this.#head(blob)
    return found && BigInt(found.size)
  }

  async timeMs(blob: Uint8Array): Promise<number | undefined> {
    const found = await this.#head(blob)
    if (found === undefined) return undefined
    try {
      return Math.max(
        found.modifiedMs + GRACE_MS,
        Number(await readFile(this.#noteOf(blob), 'utf8')),
      )
    } catch (error) {
      if (isMissing(error)) return found.modifiedMs + GRACE_MS
      throw error
    }
  }

  async renew(blob: Uint8Array, nowMs: number): Promise<void> {
    if (nowMs <= (await this.#existing(blob)).modifiedMs + GRACE_MS) return
    await mkdir(this.#renewals, { recursive: true, mode: 0o700 })
    await replaceFile(this.#noteOf(blob), `${this.#noteOf(blob)}.new`, Buffer.from(String(nowMs)))
  }

  async adopt(path: string, blob: Uint8Array): Promise<void> {
    const highWaterMark = Math.min((await stat(path)).size, PIECE_BYTES)
    await this.#bucket.use((client) =>
      client.upload(keyOf(blob), createReadStream(path, { highWaterMark })),
    )
    await rm(path)
  }

  read<T>(blob: Uint8Array, task: (file: BlobFile) => Promise<T>): Promise<T> {
    return task({
      length: async () => BigInt((await this.#existing(blob)).size),
      read: async (position, length) => {
        const bytes = await this.#find((client) =>
          unlessAbsent(client.range(keyOf(blob), position, length)),
        )
        if (bytes === undefined) throw notFound(blob)
        return bytes.length === length ? bytes : undefined
      },
    })
  }

  /** An object cannot be changed in part, so it streams through this node and replaces itself. */
  async patch(blob: Uint8Array, { at, bytes, isEnd }: Patch): Promise<void> {
    const { size } = await this.#existing(blob)
    await this.#bucket.use((client) => {
      async function* old(start: number, end: number): AsyncGenerator<Uint8Array> {
        for (; start < end; start += PIECE_BYTES) {
          const piece = new Uint8Array(Math.min(PIECE_BYTES, end - start))
          if (start < size) piece.set(await client.range(keyOf(blob), start, piece.length))
          yield piece
        }
      }
      async function* patched(): AsyncGenerator<Uint8Array> {
        yield* old(0, at)
        yield bytes
        if (!isEnd) yield* old(at + bytes.length, size)
      }
      return client.upload(keyOf(blob), patched())
    })
  }

  async remove(blob: Uint8Array): Promise<void> {
    await this.#bucket.use(async (client) => {
      // Versioning may have been switched on since the start, and would only hide the object.
      await this.#bucket.requireUnversioned()
      await client.delete(keyOf(blob))
    })
    await rm(this.#noteOf(blob), { force: true })
  }

  async *list(from: Uint8Array = new Uint8Array(32)): AsyncGenerator<ListedBlob> {
    const first = keyOf(from)
    // The first key of a listing sorts after the given one, and `from` itself is wanted.
    const objects = this.#bucket.client.list(BLOBS, { after: first.slice(0, -1) })
    for (;;) {
      const next = await this.#find(
        async () => (await objects.next()).value as S3Object | undefined,
      )
      if (next === undefined) return
      const name = /^blobs\/([0-9a-f]{2})\/(\1[0-9a-f]{62})$/.exec(next.key)?.[2]
      if (name && next.key >= first) yield { blob: fromHex(name), bytes: BigInt(next.size) }
    }
  }

  #noteOf(blob: Uint8Array): string {
    return join(this.#renewals, toHex(blob))
  }

  #head(blob: Uint8Array): Promise<S3Object | undefined> {
    return this.#find((client) => client.head(keyOf(blob), { confirm: false }))
  }

  async #existing(blob: Uint8Array): Promise<S3Object> {
    const found = await this.#head(blob)
    if (found === undefined) throw notFound(blob)
    return found
  }

  /**
   * Believes that something is absent only if the owner's mark is there. A store that has come up
   * without its data, or a proxy in front of none, also says 404.
   */
  #find<T>(look: (client: S3Client) => Promise<T | undefined>): Promise<T | undefined> {
    return this.#bucket.use(async (client) => {
      const found = await look(client)
      if (found === undefined) await this.#bucket.requireOwned()
      return found
    })
  }
}

const notFound = (blob: Uint8Array): Error =>
  blobError('VAULT_NOT_FOUND', 'this vault has no such blob', blob)
