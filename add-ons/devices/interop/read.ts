/** Reads a file of wearable data, in any supported format, as points. It also runs in a browser. */
import { SteleError } from '../../../primitives/error.ts'
import type { Point } from '../../../primitives/terminology/measures.ts'
import {
  HEAD_BYTES,
  headText,
  recognizeWearable,
  type WearableFormat,
} from '../../../interop/recognize-wearables.ts'
import { readAppleHealth } from './apple-health.ts'
import type { ArchivedFile } from './archive.ts'
import { wearableError, type WEARABLE_ERRORS } from './errors.ts'
import { isFitbitData, readFitbitArchive } from './fitbit-archive.ts'
import { readFitbit } from './fitbit.ts'
import { readGlucose } from './glucose.ts'
import { counted, fileOf, gunzipped, peek, type Peeked, type WearableInput } from './input.ts'
import type { WearableOptions } from './options.ts'
import { Tally, type WearableReport } from './report.ts'
import { TimeZone } from './times.ts'
import { readWhole } from './whole-file.ts'

export const BATCH_POINTS_MAX = 4096
/** An archive's directory is at its end, so one that comes as a stream is held in memory. */
const STREAMED_ARCHIVE_BYTES_MAX = 1024 ** 3
const ZIP_START = /^PK\p{Cc}{2}/u

/** Yields the points of a file, and returns its format. */
type Reader = AsyncGenerator<Point[], WearableFormat>

const OTHER_FORMATS: readonly (readonly [RegExp, string])[] = [
  [
    /^\s*\[\s*\{\s*"(?:dateTime|logId)"\s*:/,
    "the file is part of Fitbit's archive; give the ZIP archive itself",
  ],
  [
    /^\s*(?:<[^]*)?<ClinicalDocument/,
    "the file is a CDA document; in place of Apple's export_cda.xml, give export.xml",
  ],
  [/^\s*$/, 'the file is empty'],
]

/** The JSON splitter and the decoder are shared with the FHIR reader, and throw its codes. */
const SHARED_ERRORS: Readonly<Record<string, readonly [keyof typeof WEARABLE_ERRORS, string?]>> = {
  FHIR_NOT_JSON: ['WEARABLE_INVALID'],
  FHIR_NOT_A_BUNDLE: ['WEARABLE_FORMAT', 'the JSON holds no Open mHealth data points'],
  FHIR_TOO_LARGE: ['WEARABLE_TOO_LARGE', 'a JSON value is too large or nested too deeply'],
}

/**
 * Yields the points in batches, and returns the report. The points are not sorted. An error may
 * follow any batch, so a caller that wants all or nothing reads to the end before it stores.
 * Throws `WEARABLE_*` and `CSV_*` errors that name the file, and `INPUT_UNREADABLE`.
 */
export async function* readWearableFile(
  input: WearableInput,
  options: WearableOptions = {},
): AsyncGenerator<Point[], WearableReport> {
  const file = fileOf(input)
  const zone = new TimeZone(options.timeZone ?? options.localTimeZone)
  const tally = new Tally()
  const start = await peek(file.open(), 4)
  try {
    let format: WearableFormat
    if (ZIP_START.test(String.fromCharCode(...start.head.subarray(0, 4)))) {
      const blob = await (file.blob?.() ?? blobOf(start))
      format = yield* readArchive(blob, tally, options, zone)
    } else {
      const chunks = counted(start.chunks, progressOf(file.size, options))
      format = yield* readContent(gunzipped(chunks), tally, options, zone)
    }
    if (zone.note !== undefined) tally.note(zone.note)
    return tally.report(file.name, format)
  } catch (error) {
    throw inFile(error, file.name)
  } finally {
    await start.close()
  }
}

async function blobOf({ chunks }: Peeked): Promise<Blob> {
  return new Blob([(await readWhole(chunks, STREAMED_ARCHIVE_BYTES_MAX)) as BlobPart])
}

function progressOf(
  totalBytes: number | undefined,
  { onProgress }: WearableOptions,
): (length: number) => void {
  let readBytes = 0
  return (length) => onProgress?.({ readBytes: (readBytes += length), totalBytes })
}

async function* readContent(
  source: AsyncIterable<Uint8Array>,
  tally: Tally,
  options: WearableOptions,
  zone: TimeZone,
): Reader {
  const { head, chunks, close } = await peek(source, HEAD_BYTES)
  try {
    const format = options.bodySchema === undefined ? formatOf(headText(head)) : 'open-mhealth'
    const all = counted(chunks)
    if (format === 'apple-health') yield* inBatches(readAppleHealth(all, tally))
    else if (format === 'fitbit') yield* inBatches(readFitbit(all, tally, options, zone))
    else if (format === 'open-mhealth') {
      // Its validator is large, and no other format needs it.
      const { readOpenMHealth } = await import('./omh.ts')
      yield* inBatches(readOpenMHealth(all, tally, options, zone))
    } else yield* inBatches(readGlucose(format, all, tally, options, zone))
    return format
  } finally {
    await close()
  }
}

/** Reads Fitbit's archive, or else the one export that the archive holds. */
async function* readArchive(
  blob: Blob,
  tally: Tally,
  options: WearableOptions,
  zone: TimeZone,
): Reader {
  const { listArchive } = await import('./archive.ts')
  const files = await listArchive(blob)
  const fitbit = files.filter(isFitbitData)
  const read = fitbit.length > 0 ? fitbit : [await exportIn(files)]
  const totalBytes = read.reduce((sum, { size }) => sum + size, 0)
  const onBytes = progressOf(totalBytes, options)
  const open = (file: ArchivedFile): AsyncIterable<Uint8Array> => counted(file.open(), onBytes)
  if (fitbit.length === 0) return yield* readContent(open(read[0]!), tally, options, zone)
  yield* inBatches(readFitbitArchive(files, open, tally, options))
  return 'fitbit'
}

/** Finds the export by its content, because an iPhone translates the name export.xml. */
async function exportIn(files: readonly ArchivedFile[]): Promise<ArchivedFile> {
  for (const ending of [/\.xml$/i, /\.(?:csv|json|ndjson)$/i]) {
    const found: ArchivedFile[] = []
    for (const file of files.filter(({ name }) => ending.test(name))) {
      const { head, close } = await peek(file.open(), HEAD_BYTES)
      await close()
      if (recognizeWearable(headText(head)) !== undefined) found.push(file)
    }
    if (found.length === 1) return found[0]!
    if (found.length > 1) {
      const message = 'the archive holds several exports; unpack it and give the folder'
      throw wearableError('WEARABLE_FORMAT', message, { cause: 'several-exports' })
    }
  }
  const message =
    "the ZIP archive or workbook is not Apple's export.zip or Fitbit's archive; save a workbook as CSV"
  throw wearableError('WEARABLE_FORMAT', message)
}

async function* inBatches(all: AsyncIterable<Point[]>): AsyncGenerator<Point[]> {
  for await (const points of all) {
    for (let at = 0; at < points.length; at += BATCH_POINTS_MAX) {
      yield points.slice(at, at + BATCH_POINTS_MAX)
    }
  }
}

/** Reads a file to its end, because `for await` drops the report. */
export async function reportWearableFile(
  file: WearableInput,
  options: WearableOptions = {},
  onPoints?: (points: Point[]) => unknown,
): Promise<WearableReport> {
  let report: WearableReport | undefined
  const batches = (async function* (): AsyncGenerator<Point[]> {
    report = yield* readWearableFile(file, options)
  })()
  for await (const points of batches) await onPoints?.(points)
  return report!
}

function formatOf(text: string): WearableFormat {
  const other = OTHER_FORMATS.find(([start]) => start.test(text))?.[1]
  const isJson = /^\s*[[{]/.test(text) && other === undefined
  const format = isJson ? 'open-mhealth' : recognizeWearable(text)
  if (format !== undefined) return format
  const message =
    other ??
    'the file is not Open mHealth JSON, an export of Apple Health, LibreView or Dexcom Clarity, or a Fitbit CSV with English column names'
  throw wearableError('WEARABLE_FORMAT', message)
}

function inFile(error: unknown, file: string): unknown {
  if (!(error instanceof SteleError) || 'path' in error.details) return error
  const [code, message] = SHARED_ERRORS[error.code] ?? [error.code]
  const details = message === undefined ? error.details : { line: error.details['line'] }
  return new SteleError({ code, message: message ?? error.message, details: { ...details, file } })
}
