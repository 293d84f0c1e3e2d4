/** Temporary storage for more bytes than fit in memory, which leaves nothing readable behind. */
import { createCipheriv, randomBytes } from 'node:crypto'
import { closeSync, openSync, readSync, unlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { errorCode, SteleError } from '../primitives/error.ts'

const AES_BLOCK = 16
const READ_AHEAD = 16 * 1024

export const noScratchSpace = (cause: unknown): SteleError =>
  new SteleError({
    code: 'OUTPUT_UNWRITABLE',
    message: 'a large input needs temporary space; set TMPDIR to a folder with enough room',
    details: { folder: tmpdir(), reason: errorCode(cause) ?? 'unknown' },
    cause,
  })

/**
 * Keeps the newest bytes in memory and the rest in a file in the temporary folder. The file is
 * unlinked at once and encrypted (AES-256-CTR) under a key that only this object has.
 */
export class ScratchStore {
  readonly #key = randomBytes(32)
  readonly #cipher = this.#cipherAt(0)
  readonly #tail: Buffer
  readonly #readAhead: number
  #tailLength = 0
  #written = 0
  #descriptor: number | undefined
  #window = { start: 0, bytes: Buffer.alloc(0) }

  constructor(memoryBytes: number = 16 * 1024 * 1024, readAhead: number = READ_AHEAD) {
    this.#readAhead = readAhead
    this.#tail = Buffer.allocUnsafeSlow(memoryBytes)
  }

  /** Returns the position of the bytes. Throws `OUTPUT_UNWRITABLE` if the disk refuses them. */
  append(bytes: Uint8Array): number {
    const position = this.#written + this.#tailLength
    if (this.#tailLength + bytes.length > this.#tail.length) {
      this.#write(this.#tail.subarray(0, this.#tailLength))
      this.#tailLength = 0
    }
    if (bytes.length > this.#tail.length) this.#write(bytes)
    else {
      this.#tail.set(bytes, this.#tailLength)
      this.#tailLength += bytes.length
    }
    return position
  }

  /** A copy of what one call of `append` stored. */
  read(position: number, length: number): Uint8Array {
    const copy = (from: Buffer, start: number): Uint8Array =>
      Buffer.from(from.subarray(position - start, position - start + length))
    if (position >= this.#written) return copy(this.#tail, this.#written)
    const { start, bytes } = this.#window
    if (position < start || position + length > start + bytes.length) this.#load(position, length)
    return copy(this.#window.bytes, this.#window.start)
  }

  close(): void {
    if (this.#descriptor !== undefined) closeSync(this.#descriptor)
    this.#descriptor = undefined
  }

  #load(position: number, length: number): void {
    const start = position - (position % AES_BLOCK)
    const end = Math.min(this.#written, position + Math.max(length, this.#readAhead))
    const sealed = Buffer.allocUnsafe(end - start)
    for (let done = 0; done < sealed.length;) {
      const count = readSync(this.#descriptor!, sealed, done, sealed.length - done, start + done)
      if (count === 0) throw new Error('the scratch file is shorter than what was written')
      done += count
    }
    this.#window = { start, bytes: this.#cipherAt(start).update(sealed) }
  }

  #write(bytes: Uint8Array): void {
    try {
      if (this.#descriptor === undefined) {
        const path = join(tmpdir(), `stele-${randomBytes(12).toString('hex')}`)
        this.#descriptor = openSync(path, 'wx+', 0o600)
        unlinkSync(path)
      }
      writeFileSync(this.#descriptor, this.#cipher.update(bytes))
    } catch (cause) {
      throw noScratchSpace(cause)
    }
    this.#written += bytes.length
  }

  #cipherAt(position: number): ReturnType<typeof createCipheriv> {
    const counter = Buffer.alloc(AES_BLOCK)
    counter.writeBigUInt64BE(BigInt(position / AES_BLOCK), 8)
    return createCipheriv('aes-256-ctr', this.#key, counter)
  }
}
