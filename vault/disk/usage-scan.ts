import { toHex } from '../../primitives/bytes.ts'

/** Greater than every name. */
const END = 'g'

/** Which blobs are in the count of used bytes while they are counted in the order of their names, and others come and go. The caller holds the blob's lock around every call. */
export class FirstCount {
  #reached = ''
  /** Blobs further on that came since the count began: their room was taken then. */
  readonly #came = new Set<string>()
  /** Blobs further on that went since the count began; a page of a listing may still name them. */
  readonly #went = new Set<string>()

  has(blob: Uint8Array): boolean { return toHex(blob) <= this.#reached || this.#came.has(toHex(blob)) }

  /** A blob whose room is in the count already. */
  add(blob: Uint8Array): void {
    if (!this.has(blob)) this.#came.add(toHex(blob))
  }

  /** The blob is gone; whether it was in the count. */
  remove(blob: Uint8Array): boolean {
    const had = this.has(blob)
    this.#came.delete(toHex(blob))
    if (toHex(blob) > this.#reached) this.#went.add(toHex(blob))
    return had
  }

  wasRemoved(blob: Uint8Array): boolean { return this.#went.has(toHex(blob)) }

  /** All blobs up to this one are in the count. */
  reach(blob: Uint8Array): void { this.#reached = toHex(blob) }

  end(): void {
    this.#reached = END
    this.#came.clear()
    this.#went.clear()
  }
}
