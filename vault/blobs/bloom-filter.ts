const BITS = 2 ** 27
/** Words of an id, which is a hash, that give a place each. */
const PAIRS = [[0, 4], [8, 12], [16, 20]] as const

/**
 * Blob ids seen, in 16 MiB however many there are. One that was added is always known again; one that was not is taken for known now and then (one in a hundred after ten million), and
 * seldom twice, as each sieve has holes of its own.
 */
export class BlobSieve {
  readonly #bits = new Uint8Array(BITS / 8)
  readonly #salt = Math.floor(Math.random() * 2 ** 32) | 1

  add(blob: Uint8Array): void {
    for (const place of this.#places(blob)) this.#bits[place >>> 3]! |= 1 << (place & 7)
  }

  mayHave(blob: Uint8Array): boolean {
    return this.#places(blob).every((place) => (this.#bits[place >>> 3]! & (1 << (place & 7))) !== 0)
  }

  #places(blob: Uint8Array): number[] {
    const words = new DataView(blob.buffer, blob.byteOffset, blob.length)
    return PAIRS.map(([a, b]) => ((Math.imul(words.getUint32(a), this.#salt) + words.getUint32(b)) >>> 0) % BITS)
  }
}
