import { statfs } from 'node:fs/promises'
import { SteleError } from '../primitives/error.ts'

/** Bytes a process without privileges may still write to the disk of `directory`. */
export async function freeBytesOf(directory: string): Promise<bigint> {
  const { bavail, bsize } = await statfs(directory, { bigint: true })
  return bavail * bsize
}

/** A reading of the free space is trusted for this many questions or written bytes; others fill the disk too, but asking costs as much as a small write. */
const TRUSTED_QUESTIONS = 64
const TRUSTED_BYTES = 64n * 1024n * 1024n

/** Keeps the store inside its quota and clear of the end of the disk. Counts file bytes, not disk blocks. */
export class DiskSpace {
  #usedBytes = 0n
  /** Of the used bytes, those promised to files and not written yet: the disk still takes them for free. */
  #unwrittenBytes = 0n
  #reading: { readonly freeBytes: bigint; writtenBytes: bigint; questions: number } | undefined
  readonly #quotaBytes: bigint
  readonly #freeBytesMin: bigint
  readonly #freeBytes: () => Promise<bigint>

  constructor(options: { readonly quotaBytes: bigint; readonly freeBytesMin: bigint }, freeBytes: () => Promise<bigint>) {
    this.#quotaBytes = options.quotaBytes
    this.#freeBytesMin = options.freeBytesMin
    this.#freeBytes = freeBytes
  }

  get usedBytes(): bigint { return this.#usedBytes }

  /** Starts counting anew. */
  reset(bytes: bigint): void {
    this.#usedBytes = bytes
    this.#unwrittenBytes = 0n
  }

  /** Counts a file that is there already; `unwritten` of its bytes are holes. */
  count(bytes: bigint, unwritten = 0n): void {
    this.#usedBytes += bytes
    this.#unwrittenBytes += unwritten
  }

  /** Promises room for a file; `written` follows. `VAULT_QUOTA` or `VAULT_DISK_FULL`, both retryable; then nothing is taken. Resolves with the room that is left. */
  async reserve(bytes: bigint): Promise<bigint> {
    // Counted before the wait, so that two reservations side by side cannot both fit into the same rest.
    this.count(bytes, bytes)
    try {
      const leftOfQuota = this.#quotaBytes - this.#usedBytes
      if (leftOfQuota < 0n) {
        throw new SteleError({ code: 'VAULT_QUOTA', message: 'the vault has reached its quota; raise vault.bytesMax', details: { bytes, quotaBytes: this.#quotaBytes }, retryable: true })
      }
      const leftOfDisk = (await this.#free()) - this.#unwrittenBytes - this.#freeBytesMin
      if (leftOfDisk < 0n) throw this.#full(bytes)
      return leftOfQuota < leftOfDisk ? leftOfQuota : leftOfDisk
    } catch (error) {
      this.release(bytes, bytes)
      throw error
    }
  }

  /** Promised bytes are about to be written: others may have filled the disk since. `VAULT_DISK_FULL`. */
  async requireFree(bytes: bigint): Promise<void> {
    if ((await this.#free()) < bytes + this.#freeBytesMin) throw this.#full(bytes)
  }

  /** Promised bytes are on disk now. */
  written(bytes: bigint): void {
    this.#unwrittenBytes -= bytes
    if (this.#reading !== undefined) this.#reading.writtenBytes += bytes
  }

  /** A file is gone; `unwritten` of its bytes never came. */
  release(bytes: bigint, unwritten = 0n): void {
    this.#usedBytes -= bytes
    this.#unwrittenBytes -= unwritten
  }

  /** Free bytes, as far as known. */
  async #free(): Promise<bigint> {
    if (this.#reading === undefined || this.#reading.questions >= TRUSTED_QUESTIONS || this.#reading.writtenBytes > TRUSTED_BYTES) {
      this.#reading = { freeBytes: await this.#freeBytes(), writtenBytes: 0n, questions: 0 }
    }
    this.#reading.questions++
    return this.#reading.freeBytes - this.#reading.writtenBytes
  }

  #full(bytes: bigint): SteleError {
    const freeBytes = this.#reading?.freeBytes
    this.#reading = undefined
    return new SteleError({ code: 'VAULT_DISK_FULL', message: 'the disk has no room left', details: { bytes, freeBytes, promisedBytes: this.#unwrittenBytes, freeBytesMin: this.#freeBytesMin }, retryable: true })
  }
}
