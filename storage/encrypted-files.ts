import { randomBytes } from 'node:crypto'
import { mkdir, open, readFile, rename, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { equalBytes, fromHex, toHex } from '../primitives/bytes.ts'
import { errorCode, SteleError } from '../primitives/error.ts'
import { replaceFile, syncDirectory } from '../host/durable-file.ts'
import { diskError, fileExists, isMissing, namesIn, withFile, writeFully } from './disk.ts'
import { fileCipher } from './file-cipher.ts'
import { KeyedLock } from './keyed-lock.ts'
import { ObjectLog } from './object-log.ts'

/** Bytes of one value at most, by default. */
export const ENCRYPTED_VALUE_BYTES_MAX = 256 * 1024

/**
 * Small secrets on disk, one encrypted file each: what is kept under which id is hidden, each can be destroyed alone, and a kill at any moment
 * leaves every file old or new, whole. File = random salt ‖ AES-256-GCM under HKDF(master key, salt); name = HMAC(master key, id), also the
 * associated data, so files cannot be swapped. Destroying overwrites before it unlinks; on flash memory or copy-on-write file systems only the
 * loss of the master key is certain.
 *
 * With `appended`, new values go into an object log, with the same names and bytes. A value that has a file stays in its file.
 */
export class EncryptedFiles {
  readonly #directory: string
  readonly #cipher: ReturnType<typeof fileCipher>
  readonly #locks = new KeyedLock()
  readonly #log: ObjectLog | undefined
  #temporary = 0

  /** `masterKey` is 32 bytes, from the keystore. One process at a time opens `directory`. */
  constructor(options: { readonly directory: string; readonly valueBytesMax?: number; readonly appended?: boolean }, masterKey: Uint8Array) {
    if (masterKey.length !== 32) throw new SteleError({ code: 'KEY_STORE_WRONG_KEY', message: 'a master key has 32 bytes', details: { length: masterKey.length } })
    this.#directory = options.directory
    this.#log = options.appended ? new ObjectLog({ directory: join(options.directory, 'objects') }) : undefined
    this.#cipher = fileCipher(masterKey, options.valueBytesMax ?? ENCRYPTED_VALUE_BYTES_MAX)
  }

  /** Opens or makes the folder. `KEY_STORE_WRONG_KEY` when it was made under another master key. Finishes destructions a crash interrupted. */
  async start(): Promise<void> {
    await this.#disk('open the key store', async () => {
      await rm(join(this.#directory, 'temporary'), { recursive: true, force: true })
      await mkdir(join(this.#directory, 'temporary'), { recursive: true, mode: 0o700 })
      await mkdir(join(this.#directory, 'shred'), { recursive: true, mode: 0o700 })
      await mkdir(join(this.#directory, 'files'), { recursive: true, mode: 0o700 })
      for (const name of await namesIn(join(this.#directory, 'shred'))) await shred(join(this.#directory, 'shred', name))
      const check = this.#cipher.mac('check', new Uint8Array(0))
      const path = join(this.#directory, 'check')
      const found = await readFile(path).catch((error: unknown) => { if (isMissing(error)) return undefined; throw error })
      if (found === undefined) await replaceFile(path, this.#temporaryPath(), check)
      else if (!equalBytes(found, check)) throw new SteleError({ code: 'KEY_STORE_WRONG_KEY', message: 'the key store was made under another master key', details: { directory: this.#directory } })
      await this.#log?.start()
    })
  }

  /** On disk when this returns. An older value under the id is destroyed. */
  async put(id: Uint8Array, value: Uint8Array): Promise<void> {
    const path = this.#pathOf(id)
    await this.#exclusive(path, 'write a key', async () => {
      if (this.#log !== undefined && !fileExists(path)) return this.#log.put(logKeyOf(path), this.#cipher.encrypt(id, value))
      // Both exist if a release without the log ran in between.
      await this.#log?.delete(logKeyOf(path))
      const folder = join(path, '..')
      if (!fileExists(folder) && (await mkdir(folder, { recursive: true, mode: 0o700 })) !== undefined) await syncDirectory(join(folder, '..'))
      const old = fileExists(path) ? await open(path, 'r+') : undefined
      try {
        await replaceFile(path, this.#temporaryPath(), this.#cipher.encrypt(id, value))
        if (old !== undefined) await overwrite(old)
      } finally {
        await old?.close()
      }
    })
  }

  /** Undefined when there is none. `KEY_STORE_DAMAGED` when it does not open. */
  async get(id: Uint8Array): Promise<Uint8Array | undefined> {
    const path = this.#pathOf(id)
    return this.#exclusive(path, 'read a key', async () => (await this.#readFile(path))?.value)
  }

  /** Destroys the value; false when there was none. On disk when this returns. */
  async delete(id: Uint8Array): Promise<boolean> {
    const path = this.#pathOf(id)
    return this.#exclusive(path, 'destroy a key', async () => {
      const wasInLog = (await this.#log?.delete(logKeyOf(path))) ?? false
      const doomed = join(this.#directory, 'shred', `${nameOf(path)}-${++this.#temporary}`)
      try {
        await rename(path, doomed)
      } catch (error) {
        if (isMissing(error)) return wasInLog
        throw error
      }
      await syncDirectory(join(path, '..'))
      await shred(doomed)
      await syncDirectory(join(this.#directory, 'shred'))
      return true
    })
  }

  /** All values, in no telling order; reads and opens every file. With `onDamaged`, a file that does not open is reported and skipped. `bucket`, from 0 to 255, selects one part of them. */
  async *entries(onDamaged?: (error: unknown) => void, bucket?: number): AsyncGenerator<{ readonly id: Uint8Array; readonly value: Uint8Array }> {
    for await (const path of this.#paths(bucket)) {
      const found = await this.#exclusive(path, 'read a key', () => this.#readFile(path)).catch((error: unknown) => {
        if (onDamaged === undefined || errorCode(error) !== 'KEY_STORE_DAMAGED') throw error
        onDamaged(error)
        return undefined
      })
      if (found !== undefined) yield found
    }
  }

  /** A value in the log goes by the path that its file would have. */
  async *#paths(only?: number): AsyncGenerator<string> {
    const root = join(this.#directory, 'files')
    try {
      for (const bucket of only === undefined ? await namesIn(root) : [toHex(Uint8Array.of(only))]) {
        for (const name of await namesIn(join(root, bucket))) yield join(root, bucket, name)
      }
      for await (const key of this.#log?.keys(Uint8Array.of(only ?? 0)) ?? []) {
        if (only !== undefined && key[0] !== only) return
        const path = this.#pathOfName(toHex(key))
        if (!fileExists(path)) yield path
      }
    } catch (error) {
      throw diskError(error, 'list keys')
    }
  }

  #pathOf(id: Uint8Array): string {
    return this.#pathOfName(toHex(this.#cipher.mac('name', id)))
  }

  #pathOfName(name: string): string {
    return join(this.#directory, 'files', name.slice(0, 2), name)
  }

  #temporaryPath(): string { return join(this.#directory, 'temporary', String(++this.#temporary)) }

  async #readFile(path: string): Promise<{ readonly id: Uint8Array; readonly value: Uint8Array } | undefined> {
    // Asking first is far cheaper than an open that fails.
    const raw = !fileExists(path)
      ? this.#log?.get(logKeyOf(path))
      : await readFile(path).catch((error: unknown) => { if (isMissing(error)) return undefined; throw error })
    if (raw === undefined) return undefined
    return this.#cipher.decrypt(nameOf(path), raw)
  }

  async #exclusive<T>(path: string, operation: string, task: () => Promise<T>): Promise<T> {
    return this.#locks.run(path, () => this.#disk(operation, task))
  }

  async #disk<T>(operation: string, task: () => Promise<T>): Promise<T> {
    try {
      return await task()
    } catch (error) {
      throw diskError(error, operation)
    }
  }
}

function nameOf(path: string): string { return path.slice(path.lastIndexOf('/') + 1) }

function logKeyOf(path: string): Uint8Array { return fromHex(nameOf(path)) }

async function overwrite(file: Awaited<ReturnType<typeof open>>): Promise<void> {
  const { size } = await file.stat()
  await writeFully(file, 0, new Uint8Array(randomBytes(size)))
  await file.datasync()
}

async function shred(path: string): Promise<void> {
  await withFile(path, 'r+', overwrite)
  await rm(path)
}
