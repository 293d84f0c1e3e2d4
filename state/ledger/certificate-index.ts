import type { CertificatePlace } from './state.ts'

const CAPACITY_START = 1024

/** Where each certificate stands, ascending by height and by place, in typed arrays (16 bytes each): there is one for nearly every block, and as objects they fill the heap within months. */
export class CertificateIndex {
  #count = 0
  #heights = new Float64Array(CAPACITY_START)
  #segments = new Uint32Array(CAPACITY_START)
  #offsets = new Uint32Array(CAPACITY_START)

  get length(): number { return this.#count }

  /** `height` is above all before it. */
  push({ height, segment, offset }: CertificatePlace): void {
    if (this.#count === this.#heights.length) this.#grow()
    this.#heights[this.#count] = height
    this.#segments[this.#count] = segment
    this.#offsets[this.#count] = offset
    this.#count++
  }

  /** The lowest at or above `height`. */
  covering(height: number): CertificatePlace | undefined {
    const at = this.#firstFrom(this.#heights, height)
    return at === this.#count ? undefined : { height: this.#heights[at]!, segment: this.#segments[at]!, offset: this.#offsets[at]! }
  }

  /** Forgets those in segments before `segment`. */
  prune(segment: number): void {
    const dropped = this.#firstFrom(this.#segments, segment)
    for (const cells of [this.#heights, this.#segments, this.#offsets]) cells.copyWithin(0, dropped, this.#count)
    this.#count -= dropped
  }

  /** First position whose cell is not below `value`. */
  #firstFrom(cells: Float64Array | Uint32Array, value: number): number {
    let low = 0
    let high = this.#count
    while (low < high) {
      const middle = (low + high) >>> 1
      if (cells[middle]! < value) low = middle + 1
      else high = middle
    }
    return low
  }

  #grow(): void {
    const capacity = 2 * this.#count
    const [heights, segments, offsets] = [this.#heights, this.#segments, this.#offsets]
    this.#heights = new Float64Array(capacity)
    this.#segments = new Uint32Array(capacity)
    this.#offsets = new Uint32Array(capacity)
    this.#heights.set(heights)
    this.#segments.set(segments)
    this.#offsets.set(offsets)
  }
}
