/**
 * A key for each row of a lookup. SQLite can leave copies of a row behind when it moves it, so a
 * row is destroyed by overwriting its salt, which has a fixed place in this file.
 */
import { randomBytes } from 'node:crypto'
import fs from 'node:fs'
import { hmacSha256 } from '../../primitives/hmac.ts'

const SALT_BYTES = 16
/** Salts are made ahead, so that a new row rarely needs a sync. */
const AHEAD = 1_024

export class RowKeys {
  readonly #file: number
  readonly #secret: Uint8Array
  #count: number

  /** `used` is the highest row so far. A power cut may have torn the salts beyond it. */
  constructor(path: string, secret: Uint8Array, used: number) {
    this.#file = fs.openSync(path, fs.constants.O_RDWR | fs.constants.O_CREAT, 0o600)
    this.#secret = secret
    this.#count = used + 1
  }

  /** Derives a row's key from its salt. If the file has no salt for it yet, the file grows first. */
  of(row: number): Uint8Array {
    while (row >= this.#count) {
      this.#randomise(this.#count, AHEAD)
      fs.fdatasyncSync(this.#file)
      this.#count += AHEAD
    }
    const salt = new Uint8Array(SALT_BYTES)
    fs.readSync(this.#file, salt, 0, SALT_BYTES, row * SALT_BYTES)
    return hmacSha256(this.#secret, salt)
  }

  /** Overwrites these rows' salts, so that their keys cannot be derived again. */
  destroy(rows: readonly number[]): void {
    for (const row of rows) this.#randomise(row, 1)
    fs.fdatasyncSync(this.#file)
  }

  close(): void {
    fs.closeSync(this.#file)
  }

  #randomise(row: number, count: number): void {
    const salts = randomBytes(count * SALT_BYTES)
    for (let at = 0; at < salts.length;)
      at += fs.writeSync(this.#file, salts, at, salts.length - at, row * SALT_BYTES + at)
  }
}
