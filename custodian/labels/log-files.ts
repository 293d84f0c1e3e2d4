/**
 * One encrypted, append-only file for each account (docs/reference/spec/packs.md#label-logs).
 * The caller runs one operation at a time for each account.
 *
 * A frame is one encrypted text in such a file. A crash may leave the last frame torn, so a read
 * stops before it, and the next append overwrites it.
 */
import { createHmac, createSecretKey, randomBytes, type KeyObject } from 'node:crypto'
import {
  appendFileSync,
  closeSync,
  fdatasync,
  fstatSync,
  ftruncateSync,
  openSync,
  statSync,
} from 'node:fs'
import { link, mkdir, rename, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { setImmediate } from 'node:timers/promises'
import { promisify } from 'node:util'
import { LRUCache } from 'lru-cache'
import { syncDirectory } from '../../host/durable-file.ts'
import { drawRandomBytes } from '../../host/random-bytes.ts'
import { toHex } from '../../primitives/bytes.ts'
import { decryptOnce, encryptOnce } from '../../primitives/cipher.ts'
import { SteleError } from '../../primitives/error.ts'
import { namesIn, withFile, writeFully } from '../../storage/disk.ts'

/** A frame's header has its length, the complement of that length, and a salt. */
const HEADER_BYTES = 24
const CHUNK_BYTES = 256 * 1024

const datasync = promisify(fdatasync)

export class LogFiles {
  readonly #filesFolder: string
  readonly #temporaryFolder: string
  readonly #masterKey: KeyObject
  /** Caches each account's path, which is an HMAC that one write needs a dozen times. */
  readonly #paths = new LRUCache<string, string>({ max: 1_024 })

  constructor(directory: string, masterKey: Uint8Array) {
    this.#filesFolder = join(directory, 'files')
    this.#temporaryFolder = join(directory, 'temporary')
    this.#masterKey = createSecretKey(masterKey)
  }

  /** Finishes the destructions that a crash interrupted. */
  async start(): Promise<void> {
    for (const path of [this.#filesFolder, this.#temporaryFolder])
      await mkdir(path, { recursive: true, mode: 0o700 })
    await syncDirectory(join(this.#filesFolder, '..'))
    for (const name of await namesIn(this.#temporaryFolder))
      await shredFile(join(this.#temporaryFolder, name))
  }

  /** Returns a text that changes whenever the account's file does. Undefined if it has no file. */
  changeToken(account: Uint8Array): string | undefined {
    const stats = statSync(this.#pathOf(account), { throwIfNoEntry: false })
    if (stats === undefined) return undefined
    return `${stats.ino} ${stats.size} ${stats.mtimeMs}`
  }

  /**
   * Decrypts each frame and passes it to `onFrame`. Returns where the last whole frame ends. Throws
   * `KEY_STORE_DAMAGED`.
   */
  read(account: Uint8Array, onFrame: (text: string) => void): Promise<number> {
    return withFile(this.#pathOf(account), 'r', async (file) => {
      let end = 0
      let unread = Buffer.alloc(0)
      for await (const chunk of file.createReadStream({
        highWaterMark: CHUNK_BYTES,
        autoClose: false,
      })) {
        unread = Buffer.concat([unread, chunk as Buffer])
        while (unread.length >= HEADER_BYTES) {
          const hasValidLength = unread.readInt32BE(0) === ~unread.readInt32BE(4)
          const length = HEADER_BYTES + (hasValidLength ? unread.readUInt32BE(0) : 0)
          if (unread.length < length) break
          const text = hasValidLength
            ? this.#decryptFrame(account, end, unread.subarray(0, length))
            : undefined
          if (text === undefined) {
            // A power failure can leave zeros where the end of an append should be, so such a frame
            // counts as torn, and not as damage.
            if (unread.subarray(length - 1).every((byte) => byte === 0)) break
            throw new SteleError({
              code: 'KEY_STORE_DAMAGED',
              message: 'a label log does not open',
              details: { file: this.#fileName(account), offset: end },
            })
          }
          onFrame(text)
          end += length
          unread = unread.subarray(length)
        }
      }
      return end
    })
  }

  /** Writes frames after `end`, in place of any torn one. Returns the new end. */
  async append(
    account: Uint8Array,
    end: number,
    frames: Iterable<string>,
    { sync }: { sync: boolean },
  ): Promise<number> {
    const newEnd = await this.#write(this.#pathOf(account), account, end, frames, { sync })
    if (end === 0) await syncDirectory(this.#filesFolder)
    return newEnd
  }

  /** Replaces the whole log. A crash leaves the old log or the new one. The old one is destroyed. */
  async replace(account: Uint8Array, frames: Iterable<string>): Promise<void> {
    const path = this.#pathOf(account)
    const newPath = this.#newTemporaryPath()
    const oldPath = this.#newTemporaryPath()
    try {
      await this.#write(newPath, account, 0, frames, { sync: true })
      if (this.changeToken(account) !== undefined) await link(path, oldPath)
      await rename(newPath, path)
      await syncDirectory(this.#filesFolder)
    } finally {
      await shredFile(newPath)
      await shredFile(oldPath)
    }
  }

  async delete(account: Uint8Array): Promise<void> {
    if (this.changeToken(account) === undefined) return
    const oldPath = this.#newTemporaryPath()
    await rename(this.#pathOf(account), oldPath)
    await syncDirectory(this.#filesFolder)
    await shredFile(oldPath)
  }

  /**
   * Encrypts and writes frames at offset `from`, and returns the new end. Only the sync uses the
   * thread pool, which costs more than a small write does.
   */
  async #write(
    path: string,
    account: Uint8Array,
    from: number,
    frames: Iterable<string>,
    { sync }: { sync: boolean },
  ): Promise<number> {
    const file = openSync(path, 'a', 0o600)
    try {
      if (fstatSync(file).size > from) ftruncateSync(file, from)
      let end = from
      for (const text of frames) {
        if (end > from) await setImmediate()
        const header = Buffer.from(drawRandomBytes(HEADER_BYTES))
        const sealed = encryptOnce(this.#deriveFrameKey(account, end, header), Buffer.from(text))
        header.writeInt32BE(sealed.length, 0)
        header.writeInt32BE(~sealed.length, 4)
        appendFileSync(file, Buffer.concat([header, sealed]))
        end += HEADER_BYTES + sealed.length
      }
      if (sync) await datasync(file)
      return end
    } finally {
      closeSync(file)
    }
  }

  /** Returns the text of the frame at this offset, or undefined if it does not decrypt. */
  #decryptFrame(account: Uint8Array, offset: number, frame: Buffer): string | undefined {
    const key = this.#deriveFrameKey(account, offset, frame)
    try {
      return Buffer.from(decryptOnce(key, frame.subarray(HEADER_BYTES))).toString()
    } catch {
      return undefined
    }
  }

  #deriveFrameKey(account: Uint8Array, offset: number, header: Buffer): Uint8Array {
    const salt = header.subarray(8, HEADER_BYTES)
    return this.#mac('frame', account).update(salt).update(String(offset)).digest()
  }

  #mac(purpose: 'name' | 'frame', account: Uint8Array): ReturnType<typeof createHmac> {
    return createHmac('sha256', this.#masterKey)
      .update(`stele/label-log/${purpose}/v1\0`)
      .update(account)
  }

  #fileName(account: Uint8Array): string {
    return this.#mac('name', account).digest('hex')
  }

  #pathOf(account: Uint8Array): string {
    const key = toHex(account)
    if (!this.#paths.has(key))
      this.#paths.set(key, join(this.#filesFolder, this.#fileName(account)))
    return this.#paths.get(key)!
  }

  #newTemporaryPath(): string {
    return join(this.#temporaryFolder, randomBytes(16).toString('hex'))
  }
}

/** Removes a file. It overwrites it first, unless the file is still a log under another name. */
async function shredFile(path: string): Promise<void> {
  const stats = statSync(path, { throwIfNoEntry: false })
  if (stats === undefined) return
  if (stats.nlink === 1) {
    await withFile(path, 'r+', async (file) => {
      for (let at = 0; at < stats.size; at += CHUNK_BYTES)
        await writeFully(file, at, randomBytes(Math.min(CHUNK_BYTES, stats.size - at)))
      await file.datasync()
    })
  }
  await rm(path)
}
