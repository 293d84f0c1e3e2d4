/** Decodes the bytes of an attachment into text, or finds that they are not text. */
import { isPdf, readPdf } from './pdf-text.ts'
import type { DecodedText } from './decoded-text.ts'

/**
 * Media types that are compressed, encoded or pictures, even where the first bytes look like text.
 */
const BINARY_TYPES =
  /^(?:image|audio|video)\/|pdf|postscript|dicom|zip|officedocument|opendocument|pkcs|pgp/i
const BINARY_START = /^\s*(?:%PDF-|%!PS|-----BEGIN )/
// oxlint-disable-next-line no-control-regex -- text has none of these; 0x0b and 0x1c frame HL7 v2 messages
const CONTROL_CHARACTER = /[\u0000-\u0008\u000e-\u0019]/

/** A character that base64 does not have, or more data after its padding. */
const NOT_BASE64 = /[^\w+/=\s-]|=\s*[^=\s]/
/**
 * How much of the start is searched for the signs of a PDF, an XML charset, UTF-16 and a binary.
 */
const HEAD_LENGTH = { pdfBase64: 400, xmlDeclaration: 100, utf16: 256, binary: 1024 } as const
const UTF8_OR_ASCII = /^(?:utf-?8|(?:us-)?ascii)$/i

/**
 * Decodes `Attachment.data`, and extracts the text if it is a PDF. The result is `complete` only if
 * its text is all that the attachment holds.
 */
export function decodeBase64(data: string, contentType: string): DecodedText {
  if (isPdf(Buffer.from(data.slice(0, HEAD_LENGTH.pdfBase64), 'base64')))
    return decodePdf(data, contentType)
  if (BINARY_TYPES.test(contentType)) return { text: '', complete: false }
  // Some senders put the text itself where base64 belongs, so that is searched as it stands.
  const asWritten = { text: data, complete: false }
  if (NOT_BASE64.test(data)) return asWritten
  const decoded = decodeBytes(Buffer.from(data, 'base64'), contentType)
  const mayBePlainWords = data.includes(' ') && !decoded.complete
  return mayBePlainWords ? asWritten : decoded
}

/** Reads data that starts like a PDF. Text that only quotes such a start is searched as text. */
function decodePdf(data: string, contentType: string): DecodedText {
  const bytes = Buffer.from(data, 'base64')
  const pdf = readPdf(bytes)
  const isRealPdf = pdf.text !== '' || BINARY_TYPES.test(contentType) || bytes.includes('endobj')
  return isRealPdf ? pdf : { ...decodeBytes(bytes, contentType), complete: false }
}

/** The media type and content of a `data:` URL (RFC 2397). */
export function decodeDataUrl(url: string): DecodedText & { readonly contentType: string } {
  const comma = url.indexOf(',')
  const contentType = url.slice('data:'.length, Math.max(comma, 0))
  const body = url
    .slice(comma + 1)
    .replace(/(?:%[\da-f]{2}){1,999}/gi, (run) =>
      Buffer.from(run.replaceAll('%', ''), 'hex').toString(),
    )
  const decoded = /;base64$/i.test(contentType)
    ? decodeBase64(body, contentType)
    : { text: body, complete: !BINARY_TYPES.test(contentType) && isText(body) }
  return { ...decoded, contentType }
}

/** Decodes bytes in their declared charset and also as plain text, so that both are searched. */
function decodeBytes(bytes: Buffer, contentType: string): DecodedText {
  const utf16 = sniffUtf16(bytes)
  const charset = utf16 ?? declaredCharset(bytes, contentType) ?? 'utf-8'
  const text = decodeAs(charset, bytes)
  // A declared charset is often wrong, so anything but UTF-16 gets a second reading.
  const plainText = utf16 === undefined ? decodePlainly(bytes) : undefined
  const readings = [...new Set([text, plainText])].filter((one) => one !== undefined)
  const joined = readings.join('\n')
  if (text !== undefined) return { text: joined, complete: isText(text) }
  // Bytes that should be UTF-8 or ASCII, and are not, still count as read if most are ASCII.
  const complete = UTF8_OR_ASCII.test(charset) && isText(joined) && isMostlyAscii(bytes)
  return { text: joined, complete }
}

/** Decodes bytes as UTF-8, or else as Latin-1. Both keep ASCII words whole. */
function decodePlainly(bytes: Buffer): string {
  return decodeAs('utf-8', bytes) ?? bytes.toString('latin1')
}

/** The charset in the media type, or else one other than a UTF in an XML declaration. */
function declaredCharset(bytes: Buffer, contentType: string): string | undefined {
  return (
    /charset\s*=\s*["']?([\w.:-]+)/i.exec(contentType)?.[1] ??
    /^<\?xml[^>]*encoding=["'](?!utf)([\w.:-]+)/i.exec(
      bytes.toString('latin1', 0, HEAD_LENGTH.xmlDeclaration),
    )?.[1]
  )
}

/** Decodes bytes strictly. Undefined if the charset is unknown or the bytes are not valid in it. */
function decodeAs(charset: string, bytes: Buffer): string | undefined {
  try {
    return new TextDecoder(charset, { fatal: true }).decode(bytes)
  } catch {
    return undefined
  }
}

/** Detects UTF-16 by the byte order mark, or by the zero bytes that Latin text has in it. */
function sniffUtf16(bytes: Buffer): string | undefined {
  if (bytes[0] === 0xff && bytes[1] === 0xfe) return 'utf-16le'
  if (bytes[0] === 0xfe && bytes[1] === 0xff) return 'utf-16be'
  const head = bytes.subarray(0, HEAD_LENGTH.utf16)
  const hasZerosAt = (parity: number): boolean =>
    head.filter((byte, index) => byte === 0 && index % 2 === parity).length > head.length / 4
  if (hasZerosAt(1)) return 'utf-16le'
  return hasZerosAt(0) ? 'utf-16be' : undefined
}

function isText(text: string): boolean {
  return !CONTROL_CHARACTER.test(text) && !BINARY_START.test(text.slice(0, HEAD_LENGTH.binary))
}

/** Whether at least three bytes in four are ASCII. */
function isMostlyAscii(bytes: Buffer): boolean {
  return bytes.reduce((count, byte) => count + (byte >> 7), 0) <= bytes.length / 4
}
