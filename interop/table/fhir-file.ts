/** Recognises FHIR data that was given where a table is expected. */
import { constants, gunzipSync } from 'node:zlib'
import { errorCode, SteleError } from '../../primitives/error.ts'

/** Deflate expands at most about a thousandfold, which bounds what this much unpacks to. */
const PACKED_BYTES = 4096
const HEAD_BYTES = 64 * 1024
/** The start of a JSON object, or of a list of them, after any byte order mark. */
const JSON_OBJECT_START = /^(?:\xef\xbb\xbf|\xff\xfe|\xfe\xff)?[\s[]*\{\s*"/

/** Throws `TABLE_IS_FHIR` if a file that starts with these bytes is FHIR JSON or NDJSON. */
export function refuseFhir(start: Uint8Array): void {
  // Without its zero bytes, UTF-16 reads as ASCII.
  const head = Buffer.from(unpacked(start).subarray(0, HEAD_BYTES))
    .toString('latin1')
    .replaceAll('\0', '')
  const isFhir = JSON_OBJECT_START.test(head) && /"resourceType"\s*:/.test(head)
  if (!isFhir) return
  throw new SteleError({
    code: 'TABLE_IS_FHIR',
    message: 'the file is FHIR, not a table; make a table from it with `stele deidentify`',
    details: {
      rule: 'stele deidentify FILE --mapping MAPPING --out table.csv, with a mapping that has rows: Patient',
    },
  })
}

function unpacked(start: Uint8Array): Uint8Array {
  if (start[0] !== 0x1f || start[1] !== 0x8b) return start
  try {
    return gunzipSync(start.subarray(0, PACKED_BYTES), { finishFlush: constants.Z_SYNC_FLUSH })
  } catch (error) {
    // The caller refuses a damaged gzip file as it does any other.
    if (errorCode(error)?.startsWith('Z_')) return start
    throw error
  }
}
