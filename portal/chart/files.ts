/** Decodes attachments and stored files. Only text is shown; anything else is only downloaded. */
import { lookUp, textOf, utf8Of, type Json } from 'stele/summary'
import { text } from '../text/chart.ts'
import { narrativeText } from './narrative.ts'

export interface AttachedFile {
  readonly title: string
  /** For a download. Text gets `.txt`, so that HTML or SVG does not run when it is opened. */
  readonly name: string
  readonly bytes?: Uint8Array
  readonly text?: string
  /** Why there are no bytes. */
  readonly problem?: string
}

const TEXT_TYPE = /^text\/|[/+](?:xml|json)$/
const ENDINGS = {
  'application/pdf': 'pdf',
  'application/dicom': 'dcm',
  'image/png': 'png',
  'image/jpeg': 'jpg',
  'image/gif': 'gif',
  'image/tiff': 'tif',
}
/** The media type, the offset of its signature, and the signature. */
const SIGNATURES = [
  ['application/pdf', 0, '%PDF-'],
  ['image/png', 0, '\x89PNG'],
  ['image/jpeg', 0, '\xff\xd8\xff'],
  ['application/dicom', 128, 'DICM'],
] as const

function decode(bytes: Uint8Array, charset: string | undefined): string | undefined {
  if (charset === undefined) return utf8Of(bytes)
  try {
    return new TextDecoder(charset).decode(bytes)
  } catch (error) {
    if (error instanceof RangeError) return utf8Of(bytes)
    throw error
  }
}

export function fileOf(bytes: Uint8Array, title = '', contentType = ''): AttachedFile {
  const signed = SIGNATURES.find(
    ([, at, mark]) => String.fromCharCode(...bytes.subarray(at, at + mark.length)) === mark,
  )
  const type = contentType.split(';', 1)[0]!.trim().toLowerCase() || (signed?.[0] ?? '')
  const charset = /charset="?([\w-]+)/i.exec(contentType)?.[1]
  const decoded = type === '' || TEXT_TYPE.test(type) ? decode(bytes, charset) : undefined
  const file = { title: title || text.file, bytes }
  if (decoded === undefined || decoded.includes('\0'))
    return { ...file, name: `file.${lookUp(ENDINGS, type) ?? 'bin'}` }
  return { ...file, name: 'file.txt', text: /html/.test(type) ? narrativeText(decoded) : decoded }
}

/** An Attachment or a Binary. Its `url` is never fetched. */
export function attachmentOf({ data, title, contentType }: Json): AttachedFile {
  const lacking = { title: textOf(title) || text.file, name: '' }
  if (typeof data !== 'string') return { ...lacking, problem: text.fileElsewhere }
  try {
    const binary = atob(data)
    const bytes = new Uint8Array(binary.length).map((_, at) => binary.charCodeAt(at))
    return fileOf(bytes, textOf(title), textOf(contentType))
  } catch (error) {
    if (error instanceof DOMException) return { ...lacking, problem: text.fileDamaged }
    throw error
  }
}
