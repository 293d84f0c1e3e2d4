/** Bounds the writing requests in progress, so that overload is refused and not queued. */
import { finished, Transform, type Readable } from 'node:stream'
import type { FastifyReply, FastifyRequest } from 'fastify'
import { Refusal } from '../../../core/refusal.ts'
import { HEAP_BYTES, heapBytesOf } from '../../json.ts'

export const LOAD_LIMITS = { requests: 1024, bodyBytes: 256 * 2 ** 20 } as const
/** A socket buffers this much anyway, so such a body counts only once it is whole. */
const SMALL_BYTES = 64 * 1024
/** An upload leaves this free, and half its own size, so slow ones do not starve smaller writes. */
const SPARE_BYTES = 16 * 2 ** 20
/**
 * The parts of the heap that one body, and all large bodies together, may take. The first leaves
 * enough for a clinical letter, and the second for small writes.
 */
const HEAP_SHARES = { one: 7 / 8, large: 15 / 16 } as const

const tooManyUploads = (): Refusal =>
  new Refusal(429, 'GATEWAY_RATE_LIMITED', 'too many uploads are in progress; try again')

export class WriteLoad {
  #requests = 0
  #bytes = 0
  #heapBytes = 0

  /** Throws a 503 unless one more request of this size fits. */
  requireRoom(bytes: number): void {
    if (this.#requests < LOAD_LIMITS.requests && this.#bytes + bytes <= LOAD_LIMITS.bodyBytes)
      return
    throw new Refusal(503, 'GATEWAY_UNAVAILABLE', 'too many writes are in progress; try again')
  }

  /**
   * Counts a body while it arrives: by its `Content-Length`, or else chunk by chunk. `run` counts it
   * from then on. Returns the stream to read it from.
   */
  receive({ raw, headers }: FastifyRequest, reply: FastifyReply): Readable {
    const declared = Number(headers['content-length'] ?? 0)
    const isChunked = 'transfer-encoding' in headers
    if (!isChunked && declared <= SMALL_BYTES) return raw
    let reservedBytes = 0
    let isReleased = false
    /** Raises this body's reservation to `bytes`. Returns false if there is no room for that. */
    const reserve = (bytes: number): boolean => {
      if (isReleased || bytes <= SMALL_BYTES) return true
      if (this.#bytes - reservedBytes + 1.5 * bytes + SPARE_BYTES > LOAD_LIMITS.bodyBytes)
        return false
      this.#bytes += bytes - reservedBytes
      reservedBytes = bytes
      return true
    }
    const release = (): void => {
      if (!isReleased) this.#bytes -= reservedBytes
      isReleased = true
    }
    if (!reserve(declared)) throw tooManyUploads()
    raw.once('end', release)
    // These also report a sender who hung up before this call.
    finished(raw, release)
    finished(reply.raw, release)
    return isChunked ? meterChunks(raw, reply, reserve) : raw
  }

  /** Runs the write of a whole body, if that fits into the heap beside the others. */
  async runWith<T>(body: unknown, task: () => T): Promise<Awaited<T>> {
    const bytes = body instanceof Uint8Array ? body : new Uint8Array(0)
    const heapBytes = Math.min(heapBytesOf(bytes), HEAP_SHARES.one * HEAP_BYTES)
    const heapBytesMax = (bytes.length > SMALL_BYTES ? HEAP_SHARES.large : 1) * HEAP_BYTES
    if (this.#heapBytes + heapBytes > heapBytesMax) throw tooManyUploads()
    this.#heapBytes += heapBytes
    try {
      return await this.run(bytes.length, task)
    } finally {
      this.#heapBytes -= heapBytes
    }
  }

  /** Runs `task`, and counts it as in progress until it ends, even if the sender has hung up. */
  async run<T>(bytes: number, task: () => T): Promise<Awaited<T>> {
    this.requireRoom(bytes)
    this.#requests++
    this.#bytes += bytes
    try {
      return await task()
    } finally {
      this.#requests--
      this.#bytes -= bytes
    }
  }
}

/**
 * Passes a chunked body on, and fails once `reserve` refuses the bytes so far. The connection stays
 * open for the refusal.
 */
function meterChunks(
  raw: Readable,
  reply: FastifyReply,
  reserve: (bytes: number) => boolean,
): Readable {
  let bytes = 0
  const body = new Transform({
    transform(chunk: Buffer, _encoding, done) {
      bytes += chunk.length
      done(reserve(bytes) ? null : tooManyUploads(), chunk)
    },
  })
  const discardRest = (): void => void raw.unpipe(body).resume()
  finished(raw, (error) => error && body.destroy(error))
  finished(reply.raw, discardRest)
  return raw.pipe(body.on('error', discardRest))
}

/**
 * An error hook that keeps the connection open after a 429. Fastify hangs up after a body that
 * failed, and a sender who is still writing would lose the 429.
 */
export async function keepConnectionAfter429(
  _request: unknown,
  reply: FastifyReply,
  error: Error,
): Promise<void> {
  if (error instanceof Refusal && error.status === 429) reply.removeHeader('connection')
}
