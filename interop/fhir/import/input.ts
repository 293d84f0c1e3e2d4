/**
 * Streams the resources of several files, plain or gzipped: FHIR, or a format that is converted.
 */
import { pipeline, Readable } from 'node:stream'
import { createGunzip } from 'node:zlib'
import { errorCode, SteleError } from '../../../primitives/error.ts'
import { refusingWearables } from '../../recognize-wearables.ts'
import { readOrConvert, type ConverterOptions } from './converters.ts'
import { withHead } from './json-values.ts'
import { asList, asObject, asText } from '../json.ts'
import { BUNDLE_LIMITS, unpack, type BundleLimits, type RawResource } from './source.ts'
import type { Warn } from './warnings.ts'

/** One file to read. `listInputFiles` in host/ makes them from paths. */
export interface InputFile {
  readonly name: string
  /**
   * Found in a folder, and not named by the user: it is skipped with a warning if it is not FHIR.
   */
  readonly inFolder: boolean
  readonly open: () => AsyncIterable<Uint8Array>
}

export interface InputOptions extends ConverterOptions {
  readonly warn: Warn
  readonly limits?: BundleLimits
  /** See `unpack`. */
  readonly keepsInvalid?: boolean
}

/** A file with such a name must be readable, even in a folder. */
const DATA_FILE = /\.(?:json|ndjson|jsonl)(?:\.gz)?$/i
const LINES_FILE = /\.(?:ndjson|jsonl)(?:\.gz)?$/i

/** Every resource of the files, in order. Throws what `readBatches` throws. */
export async function* readResources(
  files: readonly InputFile[],
  options: InputOptions,
): AsyncGenerator<RawResource> {
  for await (const batch of readBatches(files, options)) yield* batch
}

/**
 * The resources of one top-level JSON value at a time: a whole bundle, or a single resource.
 * Throws `FHIR_*` errors that name the file, and `INPUT_UNREADABLE`.
 */
export async function* readBatches(
  files: readonly InputFile[],
  { warn, limits = BUNDLE_LIMITS, keepsInvalid = false, ...converting }: InputOptions,
): AsyncGenerator<RawResource[]> {
  const countByType = new Map<string, number>()
  const manifests = new Map<string, unknown>()
  let fhirFileCount = 0
  let hasSourceError = false
  const warnAndNoteErrors: Warn = (warning) => {
    hasSourceError ||= warning.kind === 'source-error'
    warn(warning)
  }
  for (const { name: file, inFolder, open } of files) {
    let isFhir = false
    let skipReason = 'it is empty'
    try {
      const bytes = gunzipped(open(), file)
      const chunks = inFolder ? bytes : refusingWearables(bytes)
      for await (const value of readOrConvert(chunks, file, { warn, limits, ...converting })) {
        // Until a file has shown a resource, it may be a manifest, a log or a stray file.
        const hasType = asObject(value.json)?.['resourceType'] !== undefined
        if (!isFhir && !hasType) {
          if (isManifest(value.json)) manifests.set(file, value.json)
          skipReason = manifests.has(file) ? 'it is the manifest of the export' : 'it is not FHIR'
          if (manifests.has(file) || isExportLog(value.json)) break
          if (inFolder) continue
        }
        // In a file that starts with something else, resources would be lost without a word, so it
        // is refused.
        if (!isFhir && value.index > 0) throw notFhir(file)
        isFhir = true
        const unpacked = unpack(value, warnAndNoteErrors, limits, { keepsInvalid })
        const batch = value.isConverted
          ? unpacked.map((each) => ({ ...each, isConverted: true }))
          : unpacked
        for (const { resourceType } of batch) {
          countByType.set(resourceType, (countByType.get(resourceType) ?? 0) + 1)
        }
        yield batch
      }
    } catch (error) {
      const isStrayFile = inFolder && !isFhir && maySkip(file, error)
      if (!isStrayFile) throw withFile(error, file)
      skipReason = 'it is not FHIR JSON'
    }
    if (isFhir) fhirFileCount++
    else warn({ kind: 'skipped-file', file, message: `skipped, because ${skipReason}` })
  }
  for (const [file, manifest] of manifests) compareManifest(file, manifest, countByType, warn)
  if (fhirFileCount === 0) throw noFhirInput(files, manifests.size > 0)
  if (countByType.size === 0 && hasSourceError) throw onlyErrors()
}

function noFhirInput(files: readonly InputFile[], hasManifest: boolean): SteleError {
  const message = hasManifest
    ? 'the file is the manifest of a bulk export; give the folder with its NDJSON files'
    : 'the input holds no FHIR resource or bundle'
  const details = files.length === 1 ? { file: files[0]!.name } : { files: files.length }
  return new SteleError({ code: 'FHIR_NOT_A_BUNDLE', message, details })
}

export function onlyErrors(): SteleError {
  const message = 'the input holds only an error of the source system (OperationOutcome), no data'
  return new SteleError({ code: 'FHIR_EXPORT_FAILED', message })
}

function notFhir(file: string): SteleError {
  const message = 'the first value of the file is not a FHIR resource, but a later one is'
  return new SteleError({ code: 'FHIR_BAD_ENTRY', message, details: { file, entry: 0 } })
}

/** Whether a file in a folder that failed with this error is plainly not meant as data. */
function maySkip(file: string, error: unknown): boolean {
  if (errorCode(error) === 'FHIR_NOT_A_BUNDLE') return !LINES_FILE.test(file)
  if (errorCode(error) !== 'FHIR_NOT_JSON' || DATA_FILE.test(file)) return false
  return !(error as Error).message.startsWith('the file is FHIR XML')
}

/** Returns the error with the file's name in its details, unless they already name a file. */
function withFile(error: unknown, file: string): unknown {
  if (!(error instanceof SteleError) || 'file' in error.details || 'path' in error.details) {
    return error
  }
  const { code, message, details } = error
  return new SteleError({ code, message, details: { file, ...details } })
}

/**
 * Unpacks a stream if its content is gzip. The name is ignored: HTTP clients often unpack and keep
 * it.
 */
export async function* gunzipped(
  source: AsyncIterable<Uint8Array>,
  file: string,
): AsyncGenerator<Uint8Array> {
  const chunks = withHead(source, 2)
  try {
    const { value: head, done } = await chunks.next()
    if (done === true) return
    const allChunks = (async function* (): AsyncGenerator<Uint8Array> {
      yield head
      yield* chunks
    })()
    const isGzip = head[0] === 0x1f && head[1] === 0x8b
    if (!isGzip) return yield* allChunks
    // The pipeline destroys the last stream with any error, which the iteration then throws.
    yield* pipeline(Readable.from(allChunks), createGunzip({ chunkSize: 256 * 1024 }), () => {})
  } catch (cause) {
    if (!errorCode(cause)?.startsWith('Z_')) throw cause
    const message = 'the gzip file is damaged or cut short; download it again'
    throw new SteleError({ code: 'FHIR_NOT_JSON', message, details: { file }, cause })
  } finally {
    await chunks.return(undefined)
  }
}

/**
 * Whether a value is the manifest of HL7 FHIR Bulk Data Access: the response to a status request.
 */
function isManifest(json: unknown): boolean {
  const object = asObject(json)
  return object !== undefined && Array.isArray(object['output']) && 'transactionTime' in object
}

/** Whether a value is of the log that bulk export clients write beside the data. */
function isExportLog(json: unknown): boolean {
  return asObject(json)?.['exportId'] !== undefined && asObject(json)?.['eventId'] !== undefined
}

/** Warns if the manifest lists more resources than were read, or lists errors or deletions. */
function compareManifest(
  file: string,
  manifest: unknown,
  countByType: ReadonlyMap<string, number>,
  warn: Warn,
): void {
  const listedCountByType = new Map<string, number>()
  for (const output of asList(asObject(manifest)?.['output']).map(asObject)) {
    const type = asText(output?.['type']) ?? ''
    // The count is optional; a listed file holds at least one resource.
    const count = typeof output?.['count'] === 'number' ? output['count'] : 1
    listedCountByType.set(type, (listedCountByType.get(type) ?? 0) + count)
  }
  for (const [type, count] of listedCountByType) {
    const readCount = countByType.get(type) ?? 0
    // Bundles are unpacked and OperationOutcomes become warnings, so neither is counted.
    const isUncounted = ['', 'Bundle', 'OperationOutcome'].includes(type)
    if (isUncounted || readCount >= count) continue
    const message = `the manifest lists at least ${count} ${type} resources, but ${readCount} were read`
    warn({ kind: 'incomplete', file, message })
  }
  if (asList(asObject(manifest)?.['error']).length > 0) {
    warn({ kind: 'source-error', file, message: 'the manifest lists errors; data may be missing' })
  }
  if (asList(asObject(manifest)?.['deleted']).length > 0) {
    const message = 'the manifest lists deleted resources; an import deletes nothing'
    warn({ kind: 'deleted', file, message })
  }
}
