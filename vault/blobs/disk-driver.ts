// Keeps complete blobs as files `<first byte>/<id>` below one folder, and small ones in the
// object log `objects` beside it.
import { mkdir, rename, rm, utimes } from 'node:fs/promises'
import { statSync } from 'node:fs'
import type { BigIntStats } from 'node:fs'
import { dirname, join } from 'node:path'
import { syncDirectory } from '../../host/durable-file.ts'
import { equalBytes, fromHex, toHex } from '../../primitives/bytes.ts'
import {
  fileExists,
  isMissing,
  isUnreadable,
  namesIn,
  salvageFile,
  withFile,
  writeFully,
} from '../../storage/disk.ts'
import { ObjectLog } from '../../storage/object-log.ts'
import type { BlobDriver, BlobFile, ListedBlob, Patch, SparePath } from '../driver.ts'
import { asBlobFile } from './blob-file.ts'
import { blobError } from './complete-blobs.ts'
import { inMemory, withPatch } from './memory-file.ts'

export class DiskDriver implements BlobDriver {
  readonly isLocal = true
  readonly #root: string
  readonly #log: ObjectLog
  /** Folders known to be there and on disk; at most 256. */
  readonly #buckets = new Set<string>()

  constructor(directory: string) {
    this.#root = directory
    this.#log = new ObjectLog({ directory: join(dirname(directory), 'objects') })
  }

  async start(): Promise<void> {
    await mkdir(this.#root, { recursive: true, mode: 0o700 })
    await syncDirectory(dirname(this.#root))
    await this.#log.start()
  }

  stop(): void {}

  locationOf(blob: Uint8Array): string {
    return this.#log.stat(blob)?.path ?? this.#pathOf(blob)
  }

  async fileBytes(blob: Uint8Array): Promise<bigint | undefined> {
    const small = this.#log.stat(blob)
    return small === undefined ? this.#stat(blob)?.size : BigInt(small.length)
  }

  async timeMs(blob: Uint8Array): Promise<number | undefined> {
    const small = this.#log.stat(blob)
    if (small !== undefined) return small.timeMs
    const found = this.#stat(blob)
    return found && Number(found.mtimeNs / 1000n) / 1000
  }

  async renew(blob: Uint8Array, nowMs: number): Promise<void> {
    if (this.#log.touch(blob, nowMs)) return
    await orNotFound(blob, utimes(this.#pathOf(blob), nowMs / 1000, nowMs / 1000))
  }

  async adopt(path: string, blob: Uint8Array): Promise<void> {
    const target = this.#pathOf(blob)
    if (!this.#buckets.has(dirname(target))) {
      await mkdir(dirname(target), { recursive: true, mode: 0o700 })
      await syncDirectory(this.#root)
      this.#buckets.add(dirname(target))
    }
    await rename(path, target)
    await syncDirectory(dirname(target))
    if (this.#log.stat(blob) !== undefined) await this.#log.delete(blob)
  }

  append(blob: Uint8Array, content: Uint8Array, nowMs: number): Promise<void> {
    return this.#log.put(blob, content, nowMs)
  }

  async read<T>(blob: Uint8Array, task: (file: BlobFile) => Promise<T>): Promise<T> {
    const small = this.#log.get(blob)
    if (small !== undefined) return task(inMemory(small))
    return orNotFound(
      blob,
      withFile(this.#pathOf(blob), 'r', (file) => task(asBlobFile(file))),
    )
  }

  async patch(blob: Uint8Array, { at, bytes, isEnd }: Patch, spare: SparePath): Promise<void> {
    const small = this.#log.get(blob)
    if (small !== undefined) {
      const content = withPatch(small, { at, bytes, isEnd })
      return this.#log.put(blob, content, this.#log.stat(blob)?.timeMs)
    }
    const path = this.#pathOf(blob)
    const overwrite = (): Promise<void> =>
      withFile(path, 'r+', async (file) => {
        if (isEnd) await file.truncate(at)
        await writeFully(file, at, bytes)
        await file.datasync()
      })
    try {
      await overwrite()
    } catch (error) {
      if (!isUnreadable(error)) throw error
      // To write part of a page, the system must read the rest of it. So the readable bytes move
      // to another place on the disk, and are repaired there.
      const copy = await spare((await this.fileBytes(blob)) ?? 0n)
      try {
        await salvageFile(path, copy)
        await this.adopt(copy, blob)
      } finally {
        await rm(copy, { force: true })
      }
      await overwrite()
    }
  }

  async remove(blob: Uint8Array): Promise<void> {
    await this.#log.delete(blob)
    if (!fileExists(this.#pathOf(blob))) return
    await rm(this.#pathOf(blob), { force: true })
    await syncDirectory(dirname(this.#pathOf(blob)))
  }

  async *list(from: Uint8Array = new Uint8Array(32)): AsyncGenerator<ListedBlob> {
    const files = this.#listFiles(from)
    let file = await files.next()
    for await (const blob of this.#log.keys(from)) {
      for (; !file.done && Buffer.compare(file.value.blob, blob) <= 0; file = await files.next())
        if (!equalBytes(file.value.blob, blob)) yield file.value
      yield { blob }
    }
    if (!file.done) yield file.value
    yield* files
  }

  async *#listFiles(from: Uint8Array): AsyncGenerator<ListedBlob> {
    const first = toHex(from)
    for (const bucket of await namesIn(this.#root)) {
      if (bucket < first.slice(0, 2)) continue
      for (const name of await namesIn(join(this.#root, bucket)))
        if (/^[0-9a-f]{64}$/.test(name) && name >= first) yield { blob: fromHex(name) }
    }
  }

  #pathOf(blob: Uint8Array): string {
    const name = toHex(blob)
    return join(this.#root, name.slice(0, 2), name)
  }

  #stat(blob: Uint8Array): BigIntStats | undefined {
    return statSync(this.#pathOf(blob), { bigint: true, throwIfNoEntry: false })
  }
}

async function orNotFound<T>(blob: Uint8Array, work: Promise<T>): Promise<T> {
  try {
    return await work
  } catch (error) {
    if (isMissing(error)) throw blobError('VAULT_NOT_FOUND', 'this vault has no such blob', blob)
    throw error
  }
}
