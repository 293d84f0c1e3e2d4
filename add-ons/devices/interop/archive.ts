/** Lists a ZIP archive, and unpacks its files as streams within limits (ADR 0213). */
import { BlobReader, ZipReader, type FileEntry } from '@zip.js/zip.js/lib/zip-core-custom.js'
import { SteleError } from '../../../primitives/error.ts'
import { wearableError } from './errors.ts'
import { chunksOf } from './input.ts'

export const ARCHIVE_LIMITS = { unpackedBytesMax: 16 * 1024 ** 3, filesMax: 200_000 } as const

export interface ArchivedFile {
  readonly path: string
  /** The path without its folders. */
  readonly name: string
  /** Unpacked. A file that gives more bytes than this is refused. */
  readonly size: number
  readonly open: () => AsyncGenerator<Uint8Array>
}

/** What macOS adds when it packs a folder again. */
const NOT_CONTENT = /(?:^|\/)(?:__MACOSX\/|\.[^/]*$)/

/** The files in the order of their paths. Throws `WEARABLE_TOO_LARGE` and `WEARABLE_INVALID`. */
export async function listArchive(blob: Blob): Promise<ArchivedFile[]> {
  const reader = new ZipReader(new BlobReader(blob), { useWebWorkers: false, checkCrc32: true })
  const { unpackedBytesMax, filesMax } = ARCHIVE_LIMITS
  const files: ArchivedFile[] = []
  let count = 0
  let unpackedBytes = 0
  try {
    // Nothing is written to a disk, so no name can do harm.
    for await (const entry of reader.getEntriesGenerator({ filenameValidation: 'tolerant' })) {
      unpackedBytes += entry.uncompressedSize
      if (unpackedBytes > unpackedBytesMax) {
        const message = `the archive unpacks to more than ${unpackedBytesMax / 1024 ** 3} GiB`
        throw wearableError('WEARABLE_TOO_LARGE', message, { unpackedBytesMax })
      }
      if (++count > filesMax) {
        throw wearableError('WEARABLE_TOO_LARGE', 'the archive holds too many files', { filesMax })
      }
      const path = entry.filename.replaceAll('\\', '/')
      if (entry.directory || NOT_CONTENT.test(path)) continue
      const name = path.slice(path.lastIndexOf('/') + 1)
      files.push({ path, name, size: entry.uncompressedSize, open: () => unpack(entry) })
    }
  } catch (error) {
    throw damaged(error)
  }
  return files.sort((a, b) => (a.path < b.path ? -1 : 1))
}

/** The library stops a file that outgrows its stated size, so the directory's sum is a bound. */
async function* unpack(entry: FileEntry): AsyncGenerator<Uint8Array> {
  if (entry.encrypted) {
    const message = 'the archive has a password; unpack it, or export it again without one'
    throw wearableError('WEARABLE_FORMAT', message, { cause: 'password' })
  }
  let fail: (error: unknown) => void
  const { readable, writable } = new TransformStream<Uint8Array, Uint8Array>({
    start: (controller) => void (fail = (error) => controller.error(error)),
  })
  // The library may find a fault before it has touched the stream, or after it has closed it.
  const failure = entry.getData(writable).then(
    () => undefined,
    (error: unknown) => {
      fail(error)
      return damaged(error)
    },
  )
  try {
    yield* chunksOf(readable)
  } catch (error) {
    throw damaged(error)
  }
  const error = await failure
  if (error !== undefined) throw error
}

function damaged(error: unknown): SteleError {
  if (error instanceof SteleError) return error
  const message = 'the ZIP archive is damaged or cut short; download or export it again'
  return wearableError('WEARABLE_INVALID', message, { rule: String(error).slice(0, 100) })
}
