/** Reads a file of wearable data, in any supported format, as points. */
import { SteleError } from '../../../primitives/error.ts'
import type { Point } from '../../../primitives/terminology/measures.ts'
import { gunzipped, type InputFile } from '../../../interop/fhir/import/input.ts'
import { withHead } from '../../../interop/fhir/import/json-values.ts'
import { readAppleHealth } from './apple-health.ts'
import { wearableError, type WEARABLE_ERRORS } from './errors.ts'
import { readFitbit } from './fitbit.ts'
import { readOpenMHealth } from './omh.ts'
import type { WearableOptions } from './options.ts'
import {
  HEAD_BYTES,
  headText,
  recognizeWearable,
  type WearableFormat,
} from '../../../interop/recognize-wearables.ts'
import { Tally, type WearableReport } from './report.ts'
import { TimeZone } from './times.ts'

export const BATCH_POINTS_MAX = 4096
const CHUNK_BYTES_MAX = 256 * 1024

const OTHER_FORMATS: readonly (readonly [RegExp, string])[] = [
  [
    /^PK\p{Cc}{2}/u,
    "the file is a ZIP archive or a workbook; unpack Apple's export.zip and give apple_health_export/export.xml, or save a workbook as CSV",
  ],
  [
    /^\s*(?:<[^]*)?<ClinicalDocument/,
    "the file is a CDA document; in place of Apple's export_cda.xml, give export.xml",
  ],
  [/^\s*$/, 'the file is empty'],
]

/** The JSON splitter and gunzip are shared with the FHIR reader, and throw its codes. */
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
  file: InputFile,
  options: WearableOptions = {},
): AsyncGenerator<Point[], WearableReport> {
  const zone = new TimeZone(options.timeZone)
  const tally = new Tally()
  const chunks = withHead(gunzipped(file.open(), file.name), HEAD_BYTES)
  try {
    const head: Uint8Array = (await chunks.next()).value ?? new Uint8Array()
    const format = options.bodySchema === undefined ? formatOf(headText(head)) : 'open-mhealth'
    const all = (async function* (): AsyncGenerator<Uint8Array> {
      yield* slices(head)
      for await (const chunk of chunks) yield* slices(chunk)
    })()
    const read = {
      'open-mhealth': readOpenMHealth,
      'apple-health': readAppleHealth,
      fitbit: readFitbit,
    }[format]
    for await (const points of read(all, tally, options, zone)) {
      for (let at = 0; at < points.length; at += BATCH_POINTS_MAX) {
        yield points.slice(at, at + BATCH_POINTS_MAX)
      }
    }
    if (zone.note !== undefined) tally.notes.add(zone.note)
    return tally.report(file.name, format)
  } catch (error) {
    throw inFile(error, file.name)
  } finally {
    await chunks.return(undefined)
  }
}

/** Reads a file to its end, because `for await` drops the report. */
export async function reportWearableFile(
  file: InputFile,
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
  const format = /^\s*[[{]/.test(text) ? 'open-mhealth' : recognizeWearable(text)
  if (format !== undefined) return format
  const message =
    OTHER_FORMATS.find(([start]) => start.test(text))?.[1] ??
    'the file is not Open mHealth JSON, an Apple Health export.xml or a Fitbit CSV with English column names'
  throw wearableError('WEARABLE_FORMAT', message)
}

function* slices(chunk: Uint8Array): Generator<Uint8Array> {
  for (let at = 0; at < chunk.length; at += CHUNK_BYTES_MAX) {
    yield chunk.subarray(at, at + CHUNK_BYTES_MAX)
  }
}

function inFile(error: unknown, file: string): unknown {
  if (!(error instanceof SteleError) || 'path' in error.details) return error
  const [code, message] = SHARED_ERRORS[error.code] ?? [error.code]
  const details = message === undefined ? error.details : { line: error.details['line'] }
  return new SteleError({ code, message: message ?? error.message, details: { ...details, file } })
}
