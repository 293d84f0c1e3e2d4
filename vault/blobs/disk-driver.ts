// Keeps complete blobs as files `<first byte>/<id>` below one folder.
import { mkdir, rename, rm, stat, utimes } from 'node:fs/promises'
import type { BigIntStats } from 'node:fs'
import { dirname, join } from 'node:path'
import { syncDirectory } from '../../host/durable-file.ts'
import { fromHex, toHex } from '../../primitives/bytes.ts'
import {
  isMissing,
  isUnreadable,
  namesIn,
  salvageFile,
  withFile,
  writeFully,
} from '../disk/disk.ts'
import type { BlobDriver, BlobFile, ListedBlob, Patch, SparePath } from '../driver.ts'
import { asBlobFile } from './blob-file.ts'
import { blobError } from './complete-blobs.ts'

export class DiskDriver implements BlobDriver {
  readonly isLocal = true
  readonly #root: string
  /** Folders known to be there and on disk; at most 256. */
  readonly #buckets = new Set<string>()

  constructor(directory: string) {
    this.#root = directory
  }

  async start(): Promise<void> {
    await mkdir(this.#root, { recursive: true, mode: 0o700 })
    await syncDirectory(dirname(this.#root))
  }

  stop(): void {}

  locationOf(blob: Uint8Array): string {
    const name = toHex(blob)
    return join(this.#root, name.slice(0, 2), name)
  }

  async fileBytes(blob: Uint8Array): Promise<bigint | undefined> {
    return (await this.#stat(blob))?.size
  }

  async timeMs(blob: Uint8Array): Promise<number | undefined> {
    const found = await this.#stat(blob)
    return found && Number(found.mtimeNs / 1000n) / 1000
  }

  async renew(blob: Uint8Array, nowMs: number): Promise<void> {
    await orNotFound(blob, utimes(this.locationOf(blob), nowMs / 1000, nowMs / 1000))
  }

  async adopt(path: string, blob: Uint8Array): Promise<void> {
    const target = this.locationOf(blob)
    if (!this.#buckets.has(dirname(target))) {
      await mkdir(dirname(target), { recursive: true, mode: 0o700 })
      await syncDirectory(this.#root)
      this.#buckets.add(dirname(target))
    }
    await rename(path, target)
    await syncDirectory(dirname(target))
  }

  read<T>(blob: Uint8Array, task: (file: BlobFile) => Promise<T>): Promise<T> {
    return orNotFound(
      blob,
      withFile(this.locationOf(blob), 'r', (file) => task(asBlobFile(file))),
    )
  }

  async patch(blob: Uint8Array, { at, bytes, isEnd }: Patch, spare: SparePath): Promise<void> {
    const path = this.locationOf(blob)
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
    await rm(this.locationOf(blob), { force: true })
    await syncDirectory(dirname(this.locationOf(blob)))
  }

  async *list(from: Uint8Array = new Uint8Array(32)): AsyncGenerator<ListedBlob> {
    const first = toHex(from)
    for (const bucket of await namesIn(this.#root)) {
      if (bucket < first.slice(0, 2)) continue
      for (const name of await namesIn(join(this.#root, bucket)))
        if (/^[0-9a-f]{64}$/.test(name) && name >= first) yield { blob: fromHex(name) }
    }
  }

  async #stat(blob: Uint8Array): Promise<BigIntStats | undefined> {
    try {
      return await stat(this.locationOf(blob), { bigint: true })
    } catch (error) {
      if (isMissing(error)) return undefined
      throw error
    }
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
