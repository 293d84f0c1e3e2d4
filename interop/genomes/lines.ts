/** Turns the bytes of a plain, gzip or bgzip file into lines. */
import { pipeline, Readable } from 'node:stream'
import { createGunzip } from 'node:zlib'
import { errorCode } from '../../primitives/error.ts'
import { genomicsError } from './errors.ts'

export const VCF_LIMITS = {
  /** After decompression. */
  bytesMax: 64 * 2 ** 30,
  lineBytesMax: 16 * 2 ** 20,
  headerBytesMax: 64 * 2 ** 20,
  samplesMax: 10_000,
  contigsMax: 100_000,
  blankLinesMax: 1_000,
} as const

export type Chunks = AsyncIterable<Uint8Array> | Iterable<Uint8Array>

/** The empty block that ends every complete bgzip file. */
const BGZF_END = Buffer.from('1f8b08040000000000ff0600424302001b0003000000000000000000', 'hex')
const NEWLINE = 10

/**
 * Calls `onLine` with each line and its number. Line ends and a byte order mark are removed. Throws
 * `VCF_INVALID` and `VCF_TOO_LARGE`.
 */
export async function readLines(
  chunks: Chunks,
  onLine: (text: string, line: number) => void,
): Promise<void> {
  let line = 1
  let totalBytes = 0
  let pendingBytes = 0
  let pendingPieces: Buffer[] = []
  const invalid = (cause: string): Error =>
    genomicsError('VCF_INVALID', `line ${line}: ${cause}`, { line })
  const tooLarge = (cause: string): Error =>
    genomicsError('VCF_TOO_LARGE', `line ${line}: ${cause}`, { line })
  const appendToLine = (bytes: Buffer): void => {
    pendingPieces.push(bytes)
    pendingBytes += bytes.length
    if (pendingBytes > VCF_LIMITS.lineBytesMax) throw tooLarge('a line may have at most 16 MiB')
  }
  for await (const chunk of decompress(chunks, invalid)) {
    if (totalBytes === 0) refuseOtherFormats(chunk, invalid)
    totalBytes += chunk.length
    if (totalBytes > VCF_LIMITS.bytesMax) throw tooLarge('a file may hold at most 64 GiB of text')
    let start = 0
    for (let end = chunk.indexOf(NEWLINE); end >= 0; end = chunk.indexOf(NEWLINE, start)) {
      appendToLine(chunk.subarray(start, end))
      let text = (
        pendingPieces.length === 1 ? pendingPieces[0]! : Buffer.concat(pendingPieces)
      ).toString()
      pendingPieces = []
      pendingBytes = 0
      if (line === 1 && text.startsWith('\ufeff')) text = text.slice(1)
      onLine(text.endsWith('\r') ? text.slice(0, -1) : text, line)
      start = end + 1
      line++
    }
    if (start < chunk.length) appendToLine(chunk.subarray(start))
  }
  if (pendingBytes === 0) return
  if (line === 1 && pendingPieces[0]!.includes('\r'))
    throw invalid('lines must end with LF or CRLF')
  throw invalid('the last line has no line end; add one if the file has not been cut off')
}

/** Throws if a file starts like a ZIP archive, or has the zero bytes of BCF or UTF-16. */
function refuseOtherFormats(start: Buffer, invalid: (cause: string) => Error): void {
  if (start.toString('latin1', 0, 4) === 'PK\x03\x04')
    throw invalid('the file is a ZIP archive or a workbook; unpack it, or export it as VCF')
  if (start.subarray(0, 16).includes(0))
    throw invalid('the file is not UTF-8 text; convert BCF with bcftools, and save UTF-16 as UTF-8')
}

/**
 * Unpacks gzip and bgzip, and passes other bytes through. A bgzip file must have its last block.
 */
async function* decompress(
  chunks: Chunks,
  invalid: (cause: string) => Error,
): AsyncGenerator<Buffer> {
  const source = (async function* () {
    for await (const chunk of chunks)
      yield Buffer.from(chunk.buffer, chunk.byteOffset, chunk.length)
  })()
  let head = Buffer.alloc(0)
  while (head.length < BGZF_END.length) {
    const next = await source.next()
    if (next.done === true) break
    head = Buffer.concat([head, next.value])
  }
  // The last bytes that have passed, for the check of bgzip's last block.
  let tail = head
  /** Yields all bytes from the start, and keeps `tail` up to date. */
  async function* allChunks(): AsyncGenerator<Buffer> {
    try {
      yield head
      for await (const chunk of source) {
        tail = Buffer.concat([tail.subarray(-BGZF_END.length), chunk.subarray(-BGZF_END.length)])
        yield chunk
      }
    } finally {
      await source.return()
    }
  }
  const isGzip = head[0] === 0x1f && head[1] === 0x8b
  if (!isGzip) return yield* allChunks()
  try {
    // The pipeline passes every error on to the loop that reads its last stream.
    yield* pipeline(Readable.from(allChunks()), createGunzip({ chunkSize: 2 ** 18 }), () => {})
  } catch (error) {
    if (errorCode(error)?.startsWith('Z_') !== true) throw error
    throw invalid('the compressed file is damaged or cut off')
  }
  // bgzip marks its blocks with an extra field (flag 4) that is named BC.
  const isBgzip = head[3] === 4 && head.toString('latin1', 12, 14) === 'BC'
  if (isBgzip && !tail.subarray(-BGZF_END.length).equals(BGZF_END))
    throw invalid('the bgzip file lacks its last block, so it has been cut off')
}
