/** Reads an uploaded document, and builds its DocumentReference. The sender gives no FHIR. */
import { isUtf8 } from 'node:buffer'
import { Type } from 'typebox'
import { DOCUMENT_KINDS, DOCUMENT_LIMITS as LIMITS } from '../../../client/portal/writing-terms.ts'
import type { NewDocument } from '../../../client/portal/writing-terms.ts'
import { PATIENT_TAGS } from '../../../clinical/origin.ts'
import { DAY_MS } from '../../../primitives/time.ts'
import { checked } from '../../core/api.ts'
import { badRequest, Refusal, tooLarge } from '../../core/refusal.ts'
import { CLOSED, hex32 } from '../../core/schemas.ts'

/** The longest JSON line of an upload. JSON takes up to six bytes for a character of the text. */
export const LINE_BYTES_MAX = 7 * LIMITS.textMax

const detailsSchema = Type.Object(
  {
    id: Type.String({ minLength: 1, maxLength: 64 }),
    patient: hex32,
    kind: Type.Enum([...DOCUMENT_KINDS]),
    title: Type.String({ maxLength: LIMITS.titleMax }),
    date: Type.Optional(Type.String({ format: 'date', pattern: '^(?:19|2)' })),
    text: Type.Optional(Type.String({ maxLength: LIMITS.textMax })),
    sizes: Type.Array(Type.Integer({ minimum: 0 }), { maxItems: LIMITS.filesMax }),
  },
  CLOSED,
)

/** Recognizes files by their first bytes in hex, since names and declared types are often wrong. */
const SIGNATURES = [
  { pattern: /^ffd8ff/, type: 'image/jpeg' },
  { pattern: /^89504e470d0a1a0a/, type: 'image/png' },
  { pattern: /^474946383[79]61/, type: 'image/gif' },
  { pattern: /^52494646.{8}57454250/, type: 'image/webp' },
  { pattern: /^(?:49492a00|4d4d002a)/, type: 'image/tiff' },
  { pattern: /^424d.{8}00000000/, type: 'image/bmp' },
  { pattern: /^.{8}66747970(?:686569|6d696631)/, type: 'image/heic' },
  { pattern: /^.{8}6674797061766966/, type: 'image/avif' },
  { pattern: /^(?:efbbbf)?(?:0a|0d|20)*255044462d/, type: 'application/pdf' },
  { pattern: /^7b5c727466/, type: 'application/rtf' },
] as const
const BYTE_ORDERS: Readonly<Record<string, string>> = { fffe: 'utf-16le', feff: 'utf-16be' }

const loinc = (code: string, display: string): object => ({
  coding: [{ system: 'http://loinc.org', code, display }],
})
const TYPES = {
  note: loinc('34109-9', 'Note'),
  letter: loinc('51852-2', 'Letter'),
  scan: { text: 'Scanned document' },
  own: { text: 'Document from the patient' },
}

/** Matches a control character other than white space, which shows that a file is not text. */
const BINARY_CHARACTER = /[^\P{Cc}\s]/u
/** Matches the start of a CDA document, or an XML declaration. */
const XML_START = /^<[^]*\bClinicalDocument\b|^<\?xml/

/** Finds a text's charset from its byte order mark. Text that is not UTF-8 counts as Windows's. */
function detectCharset(file: Uint8Array, startInHex: string): string {
  const markedCharset = BYTE_ORDERS[startInHex.slice(0, 4)]
  if (markedCharset !== undefined) return markedCharset
  return isUtf8(file) ? 'utf-8' : 'windows-1252'
}

/** Finds a file's media type from its content. Throws unless it is a known format or text. */
export function detectContentType(file: Uint8Array): string {
  const start = Buffer.from(file.subarray(0, 8192))
  const hex = start.toString('hex', 0, 64)
  const signature = SIGNATURES.find(({ pattern }) => pattern.test(hex))
  if (signature !== undefined) return signature.type
  const charset = detectCharset(file, hex)
  // Old Windows programs end a text file with Ctrl-Z.
  const text = new TextDecoder(charset).decode(start).replace('\x1a', '').trim()
  if (text === '' || BINARY_CHARACTER.test(text))
    throw new Refusal(415, 'DOCUMENT_TYPE_REFUSED', 'a file must be a PDF, a picture or text')
  if (XML_START.test(text)) return `application/xml; charset=${charset}`
  const isHtml = text.startsWith('<') && /<(?:!doctype html|html|body|div|p)\b/i.test(text)
  return `text/${isHtml ? 'html' : 'plain'}; charset=${charset}`
}

/**
 * Parses and checks an upload. The body is one line of JSON, and then the files, whose sizes that
 * line gives.
 */
export function readDocument(body: Buffer, nowMs: number): NewDocument {
  let at = body.subarray(0, LINE_BYTES_MAX).indexOf('\n') + 1
  let json: unknown
  try {
    json = JSON.parse(body.toString('utf8', 0, at))
  } catch {
    throw badRequest('the body must start with one line of JSON')
  }
  const { sizes, text = '', ...fields } = checked(detailsSchema, json)
  if (body.length - at > LIMITS.bytesMax)
    throw tooLarge(`the files may have at most ${LIMITS.bytesMax} bytes`)
  const files: Buffer[] = []
  for (const size of sizes) {
    files.push(body.subarray(at, at + size))
    at += size
  }
  if (at !== body.length) throw badRequest('sizes must add up to the rest of the body')
  // Control characters in a title could move or reverse the labels that are shown beside it.
  const title = fields.title
    .toWellFormed()
    .replaceAll(/[\s\p{Cc}\p{Bidi_Control}]+/gu, ' ')
    .trim()
  const hasText = text.trim() !== ''
  if (title === '') throw badRequest('title must not be empty')
  if (!hasText && files.length === 0) throw badRequest('a document needs text or a file')
  const isTyped = fields.kind === 'note' || fields.kind === 'letter'
  if (hasText && !isTyped) throw badRequest('only a note or a letter has text')
  if (fields.date && isTyped) throw badRequest('a note or a letter is dated by the gateway')
  // It may be tomorrow already where the sender is, so one more day is allowed.
  if (fields.date !== undefined && Date.parse(fields.date) > nowMs + DAY_MS)
    throw badRequest('date must not be in the future')
  return { ...fields, title, files, ...(hasText && { text }) }
}

/** Builds the DocumentReference. Typed text becomes the first attachment, before the files. */
export function documentReference(
  { id, patient, kind, title, date, text, files = [] }: NewDocument,
  { writer, writerAccount }: Readonly<Record<'writer' | 'writerAccount', string>>,
  nowMs: number,
): object {
  const subject = { reference: `Patient/${patient}` }
  const identifier = { system: 'urn:stele:account', value: writerAccount }
  const author = kind === 'own' ? subject : { type: 'Practitioner', identifier }
  const attachments = files.map((bytes) => ({ bytes, contentType: detectContentType(bytes) }))
  if (text)
    attachments.unshift({ bytes: Buffer.from(text), contentType: 'text/plain; charset=utf-8' })
  return {
    resourceType: 'DocumentReference',
    id,
    ...(kind === 'own' && { meta: { tag: [...PATIENT_TAGS] } }),
    status: 'current',
    // Lists show the text of the type as the record's name.
    type: { ...TYPES[kind], text: title },
    category: [TYPES[kind]],
    subject,
    date: new Date(nowMs).toISOString(),
    // The clerk who scans a paper is not its author, and is named only in the descriptor.
    ...(kind !== 'scan' && { author: [{ ...author, display: writer }] }),
    description: title,
    content: attachments.map(({ bytes, contentType }, at) => ({
      attachment: {
        contentType,
        title: attachments.length === 1 ? title : `${title} (${at + 1}/${attachments.length})`,
        size: bytes.length,
        ...(date && { creation: date }),
        data: Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length).toString('base64'),
      },
    })),
    ...(date && { context: { period: { start: date } } }),
  }
}
