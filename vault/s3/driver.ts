// Keeps complete blobs as objects `blobs/<first byte>/<id>`, in the same format as on disk.
// Small ones later move into groups.
import { createReadStream } from 'node:fs'
import { mkdir, readFile, rm, stat } from 'node:fs/promises'
import { join } from 'node:path'
import { replaceFile } from '../../host/durable-file.ts'
import type { S3Object } from '../../host/s3/client.ts'
import { fromHex, toHex } from '../../primitives/bytes.ts'
import { blobError } from '../blobs/complete-blobs.ts'
import { inMemory, withPatch } from '../blobs/memory-file.ts'
import { isMissing } from '../../storage/disk.ts'
import type { BlobDriver, BlobFile, ListedBlob, Patch } from '../driver.ts'
import { GROUPS, keyOf } from './bucket.ts'
import type { VaultBucket } from './bucket.ts'
import { GROUP } from './group-format.ts'
import type { GroupPosition } from './group-index.ts'
import { Grouper } from './grouper.ts'
import { Groups } from './groups.ts'

const PIECE_BYTES = 1024 * 1024
/**
 * An object's time cannot be set, so a renewal is noted in a local file. Every object counts as
 * this much younger than it is, which spares the note for the receipt that follows an upload.
 */
const GRACE_MS = 3_600_000

export class S3Driver implements BlobDriver {
  readonly isLocal = false
  readonly groups: Groups
  readonly #grouper: Grouper
  readonly #bucket: VaultBucket
  readonly #renewals: string

  /** `directory` is the vault's local folder. */
  constructor(bucket: VaultBucket, directory: string) {
    this.#bucket = bucket
    this.groups = new Groups(bucket, directory)
    this.#grouper = new Grouper(directory, bucket, this.groups)
    this.#renewals = join(directory, 'renewed')
  }

  async start(): Promise<void> {
    await this.#bucket.open()
    await this.groups.start()
  }

  stop(): Promise<void> {
    this.#bucket.stop()
    return this.groups.idle()
  }

  tidy(signal?: AbortSignal): Promise<boolean> {
    return this.#grouper.step(signal)
  }

  locationOf(blob: Uint8Array): string {
    return this.#bucket.url + keyAt(blob, this.groups.index.get(blob))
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
    const upload = (): Promise<number> =>
      this.#bucket.use((client) =>
        client.upload(keyOf(blob), createReadStream(path, { highWaterMark })),
      )
    // A move replaces a damaged blob in this way, and its group must then let go of it.
    if (this.groups.index.get(blob) === undefined) await upload()
    else await this.groups.change(() => upload().then(() => this.groups.replace(blob)))
    await rm(path)
  }

  async read<T>(blob: Uint8Array, task: (file: BlobFile) => Promise<T>): Promise<T> {
    // One request brings all of a grouped blob.
    const place = this.groups.index.get(blob)
    const whole = place && (await this.#contentAt(place))
    if (whole !== undefined) return task(inMemory(whole))
    return task({
      length: async () => BigInt((await this.#existing(blob)).size),
      read: async (position, length) => {
        const bytes = await this.groups.find(blob, async (moved) =>
          moved
            ? (await this.#contentAt(moved))?.slice(position, position + length)
            : this.#bucket.range(keyOf(blob), position, length),
        )
        if (bytes === undefined) throw notFound(blob)
        return bytes.length === length ? bytes : undefined
      },
    })
  }

  async patch(blob: Uint8Array, patch: Patch): Promise<void> {
    const { size } = await this.#existing(blob)
    if (size > GROUP.blobBytesMax) return this.#patchObject(blob, size, patch)
    await this.groups.change(async () => {
      const place = this.groups.index.get(blob)
      if (place === undefined) return this.#patchObject(blob, size, patch)
      const old = await this.#contentAt(place)
      if (old === undefined) throw notFound(blob)
      if (patch.at + patch.bytes.length <= GROUP.blobBytesMax)
        return this.groups.replace(blob, withPatch(old, patch))
      // A large blob was grouped while it was cut short.
      await this.#bucket.use((client) => client.put(keyOf(blob), old))
      await this.groups.replace(blob)
      await this.#patchObject(blob, old.length, patch)
    })
  }

  /** An object cannot be changed in part, so it streams through this node and replaces itself. */
  async #patchObject(blob: Uint8Array, size: number, { at, bytes, isEnd }: Patch): Promise<void> {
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
    await this.groups.change(async () => {
      await this.#bucket.requireErasable()
      // After a kill, a grouped blob may still have its own object too.
      await this.#bucket.use((client) => client.delete(keyOf(blob)))
      await this.groups.replace(blob)
    })
    await rm(this.#noteOf(blob), { force: true })
  }

  /** Each page of the bucket is read before the index, so a blob that is grouped meanwhile is in one. */
  async *list(from: Uint8Array = new Uint8Array(32)): AsyncGenerator<ListedBlob> {
    const { index } = this.groups
    for (;;) {
      const { blobs, next } = await this.#bucket.page(from)
      const first = toHex(from)
      const end = next ? toHex(next) : 'g'
      const lengths = new Map(blobs.map(({ blob, bytes }) => [toHex(blob), bytes]))
      for (const [id, { length }] of await this.groups.unindexed())
        if (id >= first && id < end) lengths.set(id, BigInt(length))
      const ids = [...lengths.keys()].sort()
      const listed = (id: string): ListedBlob => ({ blob: fromHex(id), bytes: lengths.get(id)! })
      for await (const blob of index.log.keys(from)) {
        const id = toHex(blob)
        if (id >= end) break
        while (ids.length > 0 && ids[0]! < id) yield listed(ids.shift()!)
        const place = index.peek(blob)
        if (!lengths.has(id)) yield { blob, ...(place && { bytes: BigInt(place.length) }) }
      }
      yield* ids.map(listed)
      if (next === undefined) return
      from = next
    }
  }

  #contentAt({ group, offset, length }: GroupPosition): Promise<Uint8Array | undefined> {
    return this.#bucket.range(GROUPS + group, offset, length)
  }

  #noteOf(blob: Uint8Array): string {
    return join(this.#renewals, toHex(blob))
  }

  #head(blob: Uint8Array): Promise<S3Object | undefined> {
    return this.groups.find(blob, async (place) => {
      const key = keyAt(blob, place)
      const found = await this.#bucket.find((client) => client.head(key, { confirm: false }))
      return found && place ? { key, size: place.length, modifiedMs: place.timeMs } : found
    })
  }

  async #existing(blob: Uint8Array): Promise<S3Object> {
    const found = await this.#head(blob)
    if (found === undefined) throw notFound(blob)
    return found
  }
}

const keyAt = (blob: Uint8Array, place?: GroupPosition): string =>
  place ? GROUPS + place.group : keyOf(blob)

const notFound = (blob: Uint8Array): Error =>
  blobError('VAULT_NOT_FOUND', 'this vault has no such blob', blob)
