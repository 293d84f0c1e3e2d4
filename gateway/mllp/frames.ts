/** The framing of MLLP: 0x0B, a message, 0x1C 0x0D. */
import { SteleError } from '../../primitives/error.ts'

const START = 0x0b
const END = 0x1c
const RETURN = 0x0d
/** Between frames: the end's carriage return, other white space, and the NUL of some keep-alives. */
const PADDING: ReadonlySet<number> = new Set([RETURN, 0x0a, 0x09, 0x20, 0x00])

export interface Frame {
  /** Of a frame that is too large, only its start, from which it can still be acknowledged. */
  readonly bytes: Uint8Array
  readonly isTooLarge: boolean
}

export const frameOf = (message: Uint8Array): Buffer =>
  Buffer.concat([Uint8Array.of(START), message, Uint8Array.of(END, RETURN)])

export class FrameReader {
  readonly #bytesMax: number
  /** Undefined between frames. One growing buffer, so that tiny packets cost no more memory. */
  #buffer: Buffer | undefined
  #received = 0

  constructor(bytesMax: number) {
    this.#bytesMax = bytesMax
  }

  /**
   * Yields the frames that `chunk` completes. Throws `MLLP_NOT_FRAMED` for other data, so that a web
   * page cannot pass a frame to a loopback port in the body of an HTTP request.
   */
  *read(chunk: Uint8Array): Generator<Frame> {
    for (let at = 0; at < chunk.length; at++) {
      if (this.#buffer === undefined) {
        if (chunk[at] === START) {
          this.#buffer = Buffer.alloc(0)
          this.#received = 0
        } else if (!PADDING.has(chunk[at]!))
          throw new SteleError({ code: 'MLLP_NOT_FRAMED', message: 'data came outside a frame' })
        continue
      }
      const end = chunk.indexOf(END, at)
      const bytes = this.#append(this.#buffer, chunk.subarray(at, end === -1 ? undefined : end))
      if (end === -1) return
      this.#buffer = undefined
      at = end
      yield { bytes, isTooLarge: this.#received > this.#bytesMax }
    }
  }

  /** Adds a piece to the frame, up to the size limit. Returns the frame's bytes so far. */
  #append(buffer: Buffer, piece: Uint8Array): Buffer {
    const start = Math.min(this.#received, this.#bytesMax)
    this.#received += piece.length
    const size = Math.min(this.#received, this.#bytesMax)
    const grown =
      size > buffer.length ? Buffer.concat([buffer], Math.min(2 * size, this.#bytesMax)) : buffer
    grown.set(piece.subarray(0, size - start), start)
    this.#buffer = grown
    return grown.subarray(0, size)
  }
}
