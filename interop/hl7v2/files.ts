/** Turns encapsulated data (ED) and pointers (RP) into attachments, and joins a file's pieces. */
import type { Chart } from './chart.ts'
import { table, type Element } from './json.ts'
import type { Segment } from './message.ts'
import { repetitionsOf, valueType } from './observation-value.ts'

/** One repetition of OBX-5. A later piece of a file may name neither type nor encoding. */
interface Piece {
  readonly obx: Segment
  readonly contentType: string | undefined
  readonly encoding: string
  readonly data: string
}

const mediaType = table({
  'application/pdf': 'PDF',
  'application/rtf': 'RTF',
  'application/dicom': 'DICOM',
  'image/jpeg': 'JPEG JPG',
  'image/png': 'PNG',
  'image/gif': 'GIF',
  'image/tiff': 'TIFF TIF',
  'text/html': 'HTML',
  'text/xml': 'XML X-HL7-CDA-LEVEL-ONE',
  'text/plain': 'PLAIN TXT TEXT',
})

/** How PDF, RTF, PNG, JPEG, GIF, TIFF, HTML and XML files begin. */
const SIGNATURE =
  /^(?:\xef\xbb\xbf)?(?:%PDF|\{\\rtf|\x89PNG|\xff\xd8\xff|GIF8|II\*|MM.\*|<html|<!doctype|<\?xml)/i
const SIGNATURE_LENGTH = 28
/** A sender cuts a file into lines of MIME or PEM, or at a round number of characters. */
const PIECE_LENGTH_MULTIPLES = [64, 76, 100]

/**
 * Returns the attachments that begin in each of these segments, and reports unreadable data to the
 * chart. A segment that only continues a file has no entry.
 */
export function mapAttachments(
  chart: Chart,
  segments: readonly Segment[],
): Map<Segment, Element[]> {
  const attachmentsByObx = new Map<Segment, Element[]>()
  const addOrReportUnreadable = (obx: Segment, attachment: Element | undefined): void => {
    if (!attachmentsByObx.has(obx)) attachmentsByObx.set(obx, [])
    if (attachment) attachmentsByObx.get(obx)!.push({ ...attachment, title: obx.first(3).whole(2) })
    else
      chart.omit(
        'OBX-5',
        `an OBX-5 of type ${valueType(obx)} holds no readable data and was left out`,
      )
  }
  for (const obx of segments.filter((each) => valueType(each) === 'RP')) {
    obx.markRead(5)
    for (const url of repetitionsOf(obx).map((value) => value.whole(1)))
      addOrReportUnreadable(obx, /^https?:\/\/[!-~]+$/.test(url) ? { url } : undefined)
  }
  const pieces = segments.filter((each) => valueType(each) === 'ED').flatMap(readPieces)
  for (const file of groupIntoFiles(pieces)) {
    const { obx, encoding, contentType = 'application/octet-stream' } = file[0]!
    const bytes = decode(encoding, file.map(({ data }) => data).join(''))
    // Words such as "See report" would pass for base64, so data without components needs a
    // signature.
    const isFile =
      obx.first(5).parts.length > 1 ||
      SIGNATURE.test(bytes?.toString('latin1', 0, SIGNATURE_LENGTH) ?? '')
    addOrReportUnreadable(
      obx,
      isFile && bytes?.length ? { contentType, data: bytes.toString('base64') } : undefined,
    )
  }
  return attachmentsByObx
}

/**
 * Reads each repetition of an ED: `source^type^subtype^encoding^data`. The encoding `A` is plain
 * text, whose white space stays.
 */
function readPieces(obx: Segment): Piece[] {
  return repetitionsOf(obx).map((value) => {
    const text = value.text()
    const encoding = value(4).toUpperCase()
    const contentType = mediaType(value(3).replace(/^.*\//, '')) ?? mediaType(value(2))
    if (encoding === 'A') return { obx, contentType, encoding, data: value.rest(5) }
    const data = value.parts.length === 1 ? text : value.whole(5)
    return { obx, contentType, encoding, data: data.replace(/\s+/g, '') }
  })
}

/**
 * Finds the signature of a file format at the start of a piece. It may span several short pieces.
 */
function signatureAt(pieces: readonly Piece[], at: number): string | undefined {
  const start = pieces
    .slice(at, at + SIGNATURE_LENGTH)
    .map(({ data }) => data.slice(0, SIGNATURE_LENGTH))
  const text = start.join('').slice(0, SIGNATURE_LENGTH)
  // The padding at the end of one file is not the start of the next, so it has no signature.
  if (/^.?=/.test(text)) return undefined
  const head = decode(pieces[at]!.encoding, text)
  return SIGNATURE.exec(head?.toString('latin1') ?? '')?.[0]
}

/** Groups consecutive pieces by the file that they belong to. */
function groupIntoFiles(pieces: readonly Piece[]): Piece[][] {
  const files: Piece[][] = []
  let signature: string | undefined
  for (const [at, piece] of pieces.entries()) {
    const file = files.at(-1)
    const pieceSignature = signatureAt(pieces, at)
    const starts = startsFile(piece, pieceSignature, signature)
    if (file && !starts && continuesFile(file, piece, signature !== undefined)) file.push(piece)
    else {
      files.push([piece])
      signature = pieceSignature
    }
  }
  return files
}

/**
 * Whether a piece's signature shows that it begins a new file. A PDF may hold a picture that
 * happens to begin at a cut, so within a PDF another format's signature is ignored if the piece
 * names a type.
 */
function startsFile(
  piece: Piece,
  pieceSignature: string | undefined,
  fileSignature: string | undefined,
): boolean {
  if (pieceSignature === undefined) return false
  const isInPdf = fileSignature?.endsWith('%PDF') === true
  const mayBePicture = isInPdf && !pieceSignature.endsWith('%PDF')
  return !mayBePicture || piece.contentType === undefined
}

/** Whether a piece is the next one of a file, by its name, type, encoding and length. */
function continuesFile(file: readonly Piece[], piece: Piece, hasSignature: boolean): boolean {
  const { obx, contentType, encoding, data } = file[0]!
  const hasOtherCode =
    piece.obx !== obx && piece.obx.raw(3) !== '' && piece.obx.get(3) !== obx.get(3)
  if (hasOtherCode) return false
  if ((piece.contentType ?? contentType) !== contentType) return false
  // A later piece may omit the encoding, but may not name another.
  if (piece.encoding !== encoding) return piece.encoding === ''
  // A file of a known format goes on until the next signature.
  if (hasSignature) return true
  // In an unknown format, only the lengths tell: every piece but the last is full.
  const last = file.at(-1)!.data
  // After padding, only the rest of the padding can follow.
  if (last.endsWith('=')) return piece.data === '='
  const isIncompleteBase64 = encoding === 'BASE64' && data.length % 4 !== 0
  const isFull = last.length === data.length && piece.data.length <= data.length
  return (
    isIncompleteBase64 ||
    (isFull && PIECE_LENGTH_MULTIPLES.some((length) => data.length % length === 0))
  )
}

/**
 * Decodes text (`A`), hexadecimal or else base64. Undefined if the data is not in that encoding.
 */
function decode(encoding: string, data: string): Buffer | undefined {
  if (encoding === 'A') return Buffer.from(data)
  if (encoding === 'HEX')
    return data.length % 2 === 1 || /[^\da-f]/i.test(data) ? undefined : Buffer.from(data, 'hex')
  if (/[^A-Za-z\d+/=]/.test(data)) return undefined
  // Pieces that were encoded one by one each end in their own padding.
  const bytes = Buffer.alloc(data.length)
  let length = 0
  for (const [run] of data.matchAll(/[^=]+/g)) length += bytes.write(run, length, 'base64')
  return bytes.subarray(0, length)
}
