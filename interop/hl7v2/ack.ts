/** Reads the header of a message, however broken the rest is, and builds its acknowledgement. */
import { randomBytes } from 'node:crypto'
import { detectCharset, createUnescape, delimitersOf, escapeText } from './encoding.ts'

/** The fields of MSH, unescaped. A list holds the components of one field. */
export interface Header {
  readonly sendingApplication: readonly string[]
  readonly sendingFacility: readonly string[]
  readonly receivingApplication: readonly string[]
  readonly receivingFacility: readonly string[]
  readonly type: string
  readonly event: string
  readonly controlId: string
  readonly processingId: string
  readonly version: string
  /** MSH-15 and MSH-16: AL, NE, ER or SU. Both are empty in the original acknowledgement mode. */
  readonly acceptAck: string
  readonly applicationAck: string
  /** MSH-18. */
  readonly charset: string
}

export type AckCode = 'AA' | 'AE' | 'AR' | 'CA' | 'CE' | 'CR'

export interface AckOptions {
  readonly code: AckCode
  /** A `SteleError` fits. The sender sees its message. */
  readonly error?: { readonly code: string; readonly message: string }
  /** For an accepted message, such as one that is held. */
  readonly warning?: AckOptions['error']
  readonly now?: Date
  /** Of the acknowledgement itself; random by default. */
  readonly controlId?: string
}

const HEADER_BYTES_MAX = 8192
/** The error conditions of HL7 table 0357, as the components of a coded value. */
const ERROR_CONDITIONS: ReadonlyMap<string, readonly [string, string]> = new Map([
  ['HL7_MALFORMED', ['100', 'Segment sequence error']],
  ['HL7_NO_PATIENT', ['101', 'Required field missing']],
  ['HL7_PROCESSING_ID', ['202', 'Unsupported processing id']],
  ['PATIENT_NO_ACCOUNT', ['204', 'Unknown key identifier']],
])

/** Reads MSH, and never throws. Returns undefined if the bytes do not start with that segment. */
export function readHeader(bytes: Uint8Array): Header | undefined {
  const head = Buffer.from(bytes.subarray(0, HEADER_BYTES_MAX)).toString('latin1')
  const first = /^\W*(MSH[^\r\n]*)/.exec(head)?.[1] ?? ''
  const delimiters = delimitersOf(first)
  if (delimiters === undefined) return undefined
  const raw = Buffer.from(first, 'latin1')
  const { charset } = detectCharset(raw, '')
  const unescape = createUnescape(delimiters, charset)
  const fields = new TextDecoder(charset).decode(raw).split(delimiters.field)
  const parts = (number: number): string[] =>
    (fields[number - 1] ?? '').split(delimiters.component).map((part) => unescape(part).trim())
  return {
    sendingApplication: parts(3),
    sendingFacility: parts(4),
    receivingApplication: parts(5),
    receivingFacility: parts(6),
    type: parts(9)[0]!.toUpperCase(),
    event: parts(9)[1]?.toUpperCase() ?? '',
    controlId: parts(10)[0]!,
    processingId: parts(11)[0]!,
    version: parts(12)[0]!,
    acceptAck: parts(15)[0]!.toUpperCase(),
    applicationAck: parts(16)[0]!.toUpperCase(),
    charset: parts(18)[0]!,
  }
}

/** An ACK in UTF-8, without MLLP framing. Give no header if the message had none. */
export function buildAck(header: Header | undefined, options: AckOptions): Uint8Array {
  const { code, now = new Date(), controlId = randomBytes(10).toString('hex') } = options
  const field = (parts: readonly string[] = []): string => parts.map(escapeText).join('^')
  const version = header?.version || '2.5.1'
  const msh = [
    'MSH|^~\\&',
    field(header?.receivingApplication),
    field(header?.receivingFacility),
    field(header?.sendingApplication),
    field(header?.sendingFacility),
    `${now.toISOString().replace(/\D/g, '').slice(0, 14)}+0000`,
    '',
    field(['ACK', header?.event ?? '', ...(/^2\.[1-3]$/.test(version) ? [] : ['ACK'])]),
    escapeText(controlId),
    escapeText(header?.processingId || 'P'),
    escapeText(version),
  ]
  const msa = ['MSA', code, escapeText(header?.controlId ?? '')]
  const segments = [msh, msa]
  const error = options.error ?? options.warning
  if (error !== undefined) {
    const severity = options.error ? 'E' : 'W'
    const defaultCondition = options.error
      ? ['207', 'Application error']
      : ['0', 'Message accepted']
    const condition = [...(ERROR_CONDITIONS.get(error.code) ?? defaultCondition), 'HL70357']
    const text = escapeText(error.message.slice(0, 250))
    // Before version 2.5, ERR has one field and the text is in MSA-3.
    if (/^2\.[1-4](?!\d)/.test(version)) {
      msa.push(escapeText(error.message.slice(0, 80)))
      segments.push(['ERR', `^^^${condition.join('&')}`])
    } else
      segments.push(['ERR', '', '', field(condition), severity, field([error.code]), '', '', text])
  }
  // MSH-18 names the character set, unless that is ASCII.
  if (/\P{ASCII}/u.test(segments.join())) msh.push('', '', '', '', '', 'UNICODE UTF-8')
  return Buffer.from(segments.map((fields) => `${fields.join('|')}\r`).join(''))
}
