/** Recognizes the encoding of FHIR input, and names the formats that are not FHIR JSON. */
import { SteleError } from '../../../primitives/error.ts'
import { placeOf, type SourcePosition } from './source.ts'

export type Encoding = 'utf-8' | 'utf-16le' | 'utf-16be'

/** Detects the encoding by the byte order mark, or by the zero byte of the first, ASCII, character. */
export function encodingOf([first, second]: Uint8Array): Encoding {
  if (first === 0xff && second === 0xfe) return 'utf-16le'
  if (first === 0xfe && second === 0xff) return 'utf-16be'
  if (first !== 0 && second === 0) return 'utf-16le'
  if (first === 0 && second !== 0) return 'utf-16be'
  return 'utf-8'
}

/**
 * Finds the encoding of a file that may be XML. A declared UTF is often wrong, so the bytes decide
 * that.
 */
export function declaredEncodingOf(bytes: Uint8Array): string {
  const head = String.fromCharCode(...bytes.subarray(0, 200))
  const declared = /^\s*<\?xml[^>]*encoding\s*=\s*["'](?!utf|unicode)([\w.:-]+)/i.exec(head)?.[1]
  return declared ?? encodingOf(bytes)
}

/** Decodes text without its byte order mark, whole or piece by piece. Throws `FHIR_NOT_JSON`. */
export function createDecoder(
  encoding: Encoding,
): (bytes: Uint8Array | undefined, place: SourcePosition, stream?: boolean) => string {
  const decoder = new TextDecoder(encoding, { fatal: true })
  return (bytes, place, stream = false) => {
    try {
      return decoder.decode(bytes, { stream })
    } catch (cause) {
      const message = 'the file is not UTF-8 or UTF-16 text; convert it, for example with iconv'
      throw new SteleError({
        code: 'FHIR_NOT_JSON',
        message,
        details: { ...placeOf(place) },
        cause,
      })
    }
  }
}

const OTHER_FORMATS: readonly (readonly [RegExp, string])[] = [
  [
    /^\s*<[^]*=\s*["']http:\/\/hl7\.org\/fhir["']/,
    'the file is FHIR XML; export it as FHIR JSON (_format=json)',
  ],
  [
    /^\s*<[^]*<ClinicalDocument/,
    'the file wraps a CDA document; save the ClinicalDocument as a file of its own',
  ],
  [/^\s*</, 'the file is XML or HTML; only FHIR JSON is read, not FHIR XML'],
  [
    /^\s*[MFB][SH]{2}\|/,
    'the file is HL7 v2, not FHIR JSON; `stele record put` reads it if MSH-2 is valid',
  ],
  [/^PK\p{Cc}{2}/u, 'the file is a ZIP archive; unpack it and give the folder'],
  [/^[^]{257}ustar/, 'the file is a tar archive; unpack it and give the folder'],
  [/^%PDF-/, 'the file is a PDF; store it with `stele record put --file`'],
]

/** Throws `FHIR_NOT_JSON`, naming the format, when a file starts as a well-known other one does. */
export function refuseOtherFormats(head: Uint8Array, place: SourcePosition): void {
  const text = new TextDecoder(encodingOf(head)).decode(head.subarray(0, 4096))
  if (/^\s*[[{]/.test(text)) return
  const message = OTHER_FORMATS.find(([start]) => start.test(text))?.[1]
  if (message === undefined) return
  throw new SteleError({ code: 'FHIR_NOT_JSON', message, details: { ...placeOf(place) } })
}
