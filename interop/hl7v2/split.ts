/** Recognizes HL7 v2 input, and cuts it into messages without their batch and MLLP framing. */
import { SteleError } from '../../primitives/error.ts'
import { encodingOf } from '../fhir/import/text.ts'

export interface SourceMessage {
  /** As in the input, from MSH to the end of the last segment. UTF-16 is converted to UTF-8. */
  readonly bytes: Uint8Array
  /** The line on which it starts, from 1. A carriage return also ends a line. */
  readonly line: number
}

/** White space, MLLP framing, the end-of-file mark of DOS, and a UTF-8 byte order mark. */
// oxlint-disable-next-line no-control-regex -- these bytes frame messages
const PADDING = /^(?:[ \t\r\n\x00\x0b\x1a\x1c]|\xef\xbb\xbf){0,4096}/
const HEADER = /^(?:MSH|FHS|BHS)([^\w\s])[^\w\s]{2,5}(?:\1|[\r\n]|$)/
/** A line ends at a line break, at MLLP framing, or where a concatenated file starts. */
// oxlint-disable-next-line no-control-regex -- these bytes frame messages
const LINE_END = /\r\n?|\n|\x1c|(?=(?:\x0b|\xef\xbb\xbf)?MSH\|\^~\\&#?\|)|$/g

const MESSAGE_COUNT_MAX = 1_000_000

/** Whether input begins with the header of a message, a batch or a file. */
export function looksLikeHl7v2(head: Uint8Array): boolean {
  return HEADER.test(toBytes(head.subarray(0, 4096)).toString('latin1').replace(PADDING, ''))
}

/**
 * Cuts a file or a batch into messages. Throws `HL7_TOO_LARGE`, or `HL7_MALFORMED` for text outside
 * a message or a wrong batch count.
 */
export function splitMessages(input: Uint8Array): SourceMessage[] {
  const bytes = toBytes(input)
  const messageSpans: { start: number; end: number; line: number }[] = []
  let isInMessage = false
  let batchStart = 0
  for (const { text, start, line } of linesOf(bytes.toString('latin1'))) {
    const end = start + text.length
    if (/^MSH[^\w\s]/.test(text)) {
      messageSpans.push({ start, end, line })
      if (messageSpans.length > MESSAGE_COUNT_MAX) {
        const message = 'the input has more HL7 v2 messages than the limit; split it'
        const details = { messageCountMax: MESSAGE_COUNT_MAX }
        throw new SteleError({ code: 'HL7_TOO_LARGE', message, details })
      }
      isInMessage = true
    } else if (/^(?:FHS|BHS|BTS|FTS)(?:[^\w\s]|$)/.test(text)) {
      const count = /^BTS\W(\d+)/.exec(text)?.[1]
      const countInBatch = messageSpans.length - batchStart
      if (count !== undefined && Number(count) !== countInBatch) {
        throw malformed(
          `BTS-1 counts ${Number(count)} messages, but the batch has ${countInBatch}`,
          line,
        )
      }
      batchStart = messageSpans.length
      isInMessage = false
    } else if (isInMessage) messageSpans.at(-1)!.end = end
    else throw malformed('a message must start with an MSH segment', line)
  }
  return messageSpans.map(({ start, end, line }) => ({ bytes: bytes.subarray(start, end), line }))
}

/** Builds the error `HL7_MALFORMED`, for the caller to throw. */
export function malformed(rule: string, line?: number): SteleError {
  const message = `the HL7 v2 message cannot be read: ${rule}`
  return new SteleError({ code: 'HL7_MALFORMED', message, details: { ...(line && { line }) } })
}

/** Yields the lines that are not empty, each without its leading padding. */
function* linesOf(all: string): Generator<{ text: string; start: number; line: number }> {
  let from = 0
  let line = 1
  for (const { 0: lineEnd, index } of all.matchAll(LINE_END)) {
    const start = from + PADDING.exec(all.slice(from, index))![0].length
    if (start < index) yield { text: all.slice(start, index), start, line }
    from = index + lineEnd.length
    if (/[\r\n]/.test(lineEnd)) line++
  }
}

function toBytes(input: Uint8Array): Buffer {
  const encoding = encodingOf(input)
  if (encoding === 'utf-8') return Buffer.from(input.buffer, input.byteOffset, input.length)
  return Buffer.from(new TextDecoder(encoding).decode(input))
}
