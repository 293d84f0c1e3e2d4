/** Finds a record's files, and tells what each one holds. No URL is ever fetched. */
import { isObject, textOf, type Json } from '../../clinical/json.ts'
import { containedIn } from '../../clinical/links.ts'
import { DIFFERS } from '../../clinical/patient.ts'
import { cdaPage, cdaPatients, tagsAt } from './cda.ts'
import { decodeText } from './characters.ts'
import { plainNote, simplify } from './note.ts'
import { rtfPage } from './rtf.ts'
import { parseMarkup, tag, wordsIn, type Part, type Tag } from './tree.ts'
import { documentWords, type DocumentWords } from './words.ts'

export interface AttachedFile {
  readonly title?: string
  /** As its sender declared it. */
  readonly type?: string
  readonly bytes?: Uint8Array | undefined
  /** Why there are no bytes. */
  readonly problem?: 'elsewhere' | 'damaged'
}

export interface Content {
  /** The ending of its file name. HTML gets `txt`, so that a download does not run when opened. */
  readonly format: string
  readonly note?: Part[] | undefined
  /** The file that a CDA document wraps. */
  readonly body?: AttachedFile | undefined
  /** Whom a CDA document says it is about, as FHIR Patients. */
  readonly patients?: readonly Json[]
}

const TEXT_BYTES_MAX = 20_000_000
const DEPTH_MAX = 12
const SIGNATURES = Object.entries({
  pdf: /^[^<{]{0,200}%PDF-\d/,
  png: /^\x89PNG/,
  jpg: /^\xff\xd8\xff/,
  gif: /^GIF8[79]a/,
  webp: /^RIFF[^]{4}WEBP/,
  bmp: /^BM[^]{4}\0{4}/,
  dcm: /^[^]{128}DICM/,
  tif: /^(?:II\*\0|MM\0\*)/,
  docx: /^PK[^]*word\//,
})

function latin1(bytes: Uint8Array): string {
  let all = ''
  for (let at = 0; at < bytes.length; at += 8192)
    all += String.fromCharCode(...bytes.subarray(at, at + 8192))
  return all
}

/** An Attachment or a Binary. `find` looks up a URL among the records of the same account. */
export function attachmentOf(
  attachment: Json,
  find?: (url: string) => Json | undefined,
): AttachedFile {
  const title = textOf(attachment['title'])
  const url = textOf(attachment['url'])
  const found = attachment['data'] || !url ? attachment : (find?.(url) ?? {})
  // A report from a message cites the DocumentReference that has its file.
  const held = attachmentsIn(found['content'])[0] ?? found
  const [start, declared] = /^data:([^,]*),/i.exec(held['data'] ? '' : url) ?? []
  const type = [declared, held['contentType'], attachment['contentType']]
    .map(textOf)
    .filter(Boolean)
    .join(';')
  const data = start ? url.slice(start.length) : held['data']
  if (typeof data !== 'string') return { title, problem: 'elsewhere' }
  try {
    const body = start ? decodeURIComponent(data) : data
    if (start && !/;base64,/i.test(start))
      return { title, type, bytes: new TextEncoder().encode(body) }
    const binary = atob(body.replaceAll('-', '+').replaceAll('_', '/'))
    return {
      title,
      type,
      bytes: new Uint8Array(binary.length).map((_, at) => binary.charCodeAt(at)),
    }
  } catch (error) {
    if (error instanceof DOMException || error instanceof URIError)
      return { title, problem: 'damaged' }
    throw error
  }
}

export const isAttachment = (key: string, json: Json): boolean =>
  'contentType' in json || /(?:^a|A)ttachment$|^(?:presentedForm|photo)$/.test(key)

export function attachmentsIn(value: unknown, key = '', depth = 0): Json[] {
  if (typeof value !== 'object' || value === null || depth > DEPTH_MAX) return []
  if (isObject(value) && isAttachment(key, value)) return [value]
  return Object.entries(value).flatMap(([name, each]) =>
    attachmentsIn(each, Array.isArray(value) ? key : name, depth + 1),
  )
}

/** A bulk export cites a Binary by its full address, and stores it without one. */
export const binaryAt = <T>(
  url: string,
  resolve: (reference: Json) => T | undefined,
): T | undefined =>
  resolve({ reference: url }) ?? resolve({ reference: url.replace(/^.*\/(?=Binary\/)/, '') })

export function filesIn(
  json: Json,
  resolve: (reference: Json) => Json | undefined,
): AttachedFile[] {
  const all = attachmentsIn(json)
  const urls = new Set(all.map(({ url }) => url))
  return all
    .filter(({ id }) => !urls.has(`#${textOf(id)}`))
    .map((each) =>
      attachmentOf(each, (url) => containedIn(json, { reference: url }) ?? binaryAt(url, resolve)),
    )
}

function bodyOf(body: Tag): AttachedFile {
  const { mediatype: type = '', representation } = body.attributes
  const data = wordsIn(body).trim()
  if (data === '') return { problem: 'elsewhere' }
  if (representation === 'B64') return attachmentOf({ contentType: type, data })
  return { type, bytes: new TextEncoder().encode(data) }
}

/** FHIR's `text.div`. Markup that cannot be read is shown as it was written. */
export const narrativeOf = (xhtml: string, words: DocumentWords = documentWords): Part[] =>
  simplify(parseMarkup(xhtml, 'cut' in words) ?? tag('pre', [xhtml]), words)

/** The bytes count for more than the declared type, which is often wrong. */
export function contentOf(
  { bytes, type = '' }: AttachedFile,
  words: DocumentWords = documentWords,
): Content {
  const head = latin1(bytes?.subarray(0, 2048) ?? new Uint8Array())
  const [format] = SIGNATURES.find(([, start]) => start.test(head)) ?? []
  if (format || !bytes || bytes.length > TEXT_BYTES_MAX) return { format: format ?? 'bin' }
  if (/^(?:\xef\xbb\xbf)?\s*\{\\rtf/.test(head)) {
    const page = rtfPage(latin1(bytes.subarray(head.indexOf('{'))), 'cut' in words)
    return { format: 'rtf', note: page && simplify(page, words) }
  }
  const wide = /^(?:\xff\xfe|(?:[^\0]\0){4})/.test(head)
    ? 'utf-16le'
    : /^(?:\xfe\xff|(?:\0[^\0]){4})/.test(head)
      ? 'utf-16be'
      : ''
  const declared = /(?:charset|encoding)\s*=\s*["']?(?!utf)([\w-]+)/i.exec(`${type} ${head}`)?.[1]
  const source = decodeText(
    bytes,
    wide,
    /^iso-2022/i.test(declared ?? '') ? declared : '',
    'utf-8',
    declared,
  )
  if (source.replace(/\0{1,8}$/, '').includes('\0')) return { format: 'bin' }
  const root =
    /html/i.test(type) || /^\s*</.test(source) ? parseMarkup(source, 'cut' in words) : undefined
  const has = (name: string): Tag | undefined => root && tagsAt(root, name)[0]
  const cda = has('clinicaldocument')
  if (cda) {
    const [body] = tagsAt(cda, 'component.nonxmlbody.text').map(bodyOf)
    return {
      format: 'txt',
      note: simplify({ ...cdaPage(cda, words), isCut: root?.isCut }, words),
      body,
      patients: cdaPatients(cda),
    }
  }
  const isHtml = /html/i.test(type) || ['html', 'body', 'div', 'p', 'table'].some(has)
  if (!root || !(isHtml || has('svg'))) return { format: 'txt', note: plainNote(source, words) }
  return { format: isHtml ? 'txt' : 'svg', note: simplify(root, words) }
}

/** Whether a document's header has a name or birth date that none of the chart's Patients has. */
export function namesAnother({ patients = [] }: Content, owners: readonly Json[]): boolean {
  return (['name', 'birthDate'] as const).some((field) => {
    const known = owners.filter((owner) => owner[field] !== undefined)
    const isOther = (named: Json): boolean => known.every((owner) => DIFFERS[field](named, owner))
    return known.length > 0 && patients.some(isOther)
  })
}
