/** Turns a file, a Blob or a stream into chunks of bytes, with only what a browser has too. */
import { withHead } from '../../../interop/fhir/import/json-values.ts'
import { SteleError } from '../../../primitives/error.ts'
import { wearableError } from './errors.ts'

export interface WearableFile {
  readonly name: string
  /** Unknown for a pipe. */
  readonly size?: number | undefined
  readonly open: () => AsyncIterable<Uint8Array>
  /** Lets a ZIP archive be read in place. Without it, the archive is first copied into memory. */
  readonly blob?: (() => Promise<Blob>) | undefined
}

export type WearableInput = WearableFile | Blob | ReadableStream<Uint8Array>

/** Of an archive, the bytes are those of the unpacked files that are read. */
export interface Progress {
  readonly readBytes: number
  /** Unknown for a stream. */
  readonly totalBytes: number | undefined
}

const CHUNK_BYTES_MAX = 256 * 1024

export function fileOf(input: WearableInput): WearableFile {
  if (input instanceof ReadableStream) return { name: 'the stream', open: () => chunksOf(input) }
  if (!(input instanceof Blob)) return input
  return {
    name: input instanceof File ? input.name : 'the file',
    size: input.size,
    open: () => chunksOf(input.stream()),
    blob: () => Promise.resolve(input),
  }
}

/** Not every browser can iterate over a stream. */
export async function* chunksOf(stream: ReadableStream<Uint8Array>): AsyncGenerator<Uint8Array> {
  const reader = stream.getReader()
  for (let next = await reader.read(); !next.done; next = await reader.read()) {
    let isWanted = false
    try {
      yield next.value
      isWanted = true
    } finally {
      if (!isWanted) await reader.cancel()
    }
  }
}

/** Passes the bytes on in small chunks, and tells the length of each once it has been used. */
export async function* counted(
  chunks: AsyncIterable<Uint8Array>,
  onBytes: (length: number) => void = () => {},
): AsyncGenerator<Uint8Array> {
  for await (const chunk of chunks) {
    for (let at = 0; at < chunk.length; at += CHUNK_BYTES_MAX) {
      const slice = chunk.subarray(at, at + CHUNK_BYTES_MAX)
      yield slice
      onBytes(slice.length)
    }
  }
}

export interface Peeked {
  readonly head: Uint8Array
  /** All chunks, with the head. */
  readonly chunks: AsyncGenerator<Uint8Array>
  /** Closes the source, also if `chunks` was never read. */
  readonly close: () => Promise<unknown>
}

/** Reads at least `length` bytes ahead, if there are so many. */
export async function peek(source: AsyncIterable<Uint8Array>, length: number): Promise<Peeked> {
  const rest = withHead(source, length)
  const head: Uint8Array = (await rest.next()).value ?? new Uint8Array()
  const chunks = (async function* (): AsyncGenerator<Uint8Array> {
    yield head
    yield* rest
  })()
  return { head, chunks, close: () => rest.return(undefined) }
}

/** Unpacks the bytes if they are gzip. Throws `WEARABLE_INVALID`. */
export async function* gunzipped(source: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
  const { head, chunks, close } = await peek(source, 2)
  try {
    if (head[0] !== 0x1f || head[1] !== 0x8b) return yield* chunks
    const packed = new ReadableStream<BufferSource>({
      async pull(controller) {
        const next = await chunks.next()
        if (next.done === true) controller.close()
        else controller.enqueue(next.value.slice())
      },
    })
    yield* chunksOf(packed.pipeThrough(new DecompressionStream('gzip')))
  } catch (error) {
    if (error instanceof SteleError || !(error instanceof TypeError)) throw error
    const message = 'the gzip file is damaged or cut short; download it again'
    throw wearableError('WEARABLE_INVALID', message)
  } finally {
    await close()
  }
}
