/** Decodes a text file in chunks, detecting UTF-8, UTF-16 and Windows-1252. */
import { concatBytes } from '../../primitives/bytes.ts'
import { SteleError } from '../../primitives/error.ts'
import { LINE_BREAK } from '../csv/record-parser.ts'

/** Western text has no control codes, no long runs of accents and no symbols inside words. */
const NOT_WESTERN = /[\u0081-\u009f]|[\u00a1-\u00ff]{5}|[a-z][‚ƒ†‡ˆ‰‹ŽŸ][a-z]/
/** An accented letter or a punctuation mark in UTF-8, as it looks in Windows-1252. */
const UTF8_AS_WESTERN = /Ã[^\p{ASCII}]|â€/u

const LENIENT_UTF8 = new TextDecoder('utf-8', { ignoreBOM: true })

function isAscii(bytes: Uint8Array): boolean {
  for (let at = 0; at < bytes.length; at++) if (bytes[at]! >= 0x80) return false
  return true
}

function isUtf8(bytes: Uint8Array): boolean {
  try {
    new TextDecoder('utf-8', { fatal: true }).decode(bytes)
    return true
  } catch (error) {
    if (error instanceof TypeError) return false
    throw error
  }
}

/** The encoding that a byte order mark shows, or the zero bytes of UTF-16 without one. */
function encodingOfStart(bytes: Uint8Array): string | undefined {
  const [a, b, c, d] = bytes
  if (a === 0xef && b === 0xbb && c === 0xbf) return 'utf-8'
  if (a === 0xff && b === 0xfe) return 'utf-16le'
  if (a === 0xfe && b === 0xff) return 'utf-16be'
  // In UTF-16, every other byte of Latin text is zero.
  if (a !== 0 && b === 0 && c !== 0 && d === 0) return 'utf-16le'
  if (a === 0 && b !== 0 && c === 0 && d !== 0) return 'utf-16be'
  return undefined
}

/** Where the bytes end without a last UTF-8 character of several bytes, which may be cut off. */
function endOfWholeCharacters(bytes: Uint8Array): number {
  let end = bytes.length
  while (end > 0 && bytes.length - end < 4 && bytes[end - 1]! >= 0x80) {
    end--
    const startsCharacter = bytes[end]! >= 0xc0
    if (startsCharacter) break
  }
  return end
}

export class TableDecoder {
  private decoder: TextDecoder | undefined
  /** Whether Windows-1252 is only assumed, so that the text must be checked for plausibility. */
  private isGuessed = false
  /** The end of the last chunk, which may be part of a character, while no decoder is chosen. */
  private pendingBytes: Uint8Array = new Uint8Array(0)
  private line = 1
  /** The user's encoding, for a file that turns out not to be UTF-8. */
  private readonly fallbackEncoding: string | undefined

  /**
   * `start` is the file's first bytes. `encoding` applies unless it is UTF-8 or has a byte order
   * mark.
   */
  constructor(start: Uint8Array, encoding?: string) {
    const namesUtf16 = encoding?.startsWith('utf-16') === true
    const confirmedUtf16 = namesUtf16 && start.includes(0) ? encoding : undefined
    const certainEncoding = encodingOfStart(start) ?? confirmedUtf16
    this.fallbackEncoding = namesUtf16 ? undefined : encoding
    if (certainEncoding !== undefined)
      this.decoder = new TextDecoder(certainEncoding, { fatal: true })
  }

  get encoding(): string {
    return this.decoder?.encoding ?? 'utf-8'
  }

  /** The text of the next bytes. Throws `CSV_NOT_TEXT` with the line. */
  decode(chunk: Uint8Array, { isLast }: { isLast: boolean }): string {
    const bytes = this.decoder === undefined ? this.detect(chunk, isLast) : chunk
    let text: string
    try {
      // Until a decoder is chosen, all bytes are ASCII.
      if (this.decoder === undefined) text = LENIENT_UTF8.decode(bytes)
      else text = this.decoder.decode(bytes, { stream: !isLast })
    } catch {
      const lossy = new TextDecoder(this.encoding).decode(bytes)
      // The chunk may begin in the middle of a character, so a fault at its start is passed over.
      throw this.refuse(
        `the file is not ${this.encoding} throughout`,
        lossy,
        /(?<=[^\ufffd])\ufffd/,
      )
    }
    if (text.includes('\0')) {
      const rule = 'a table is CSV text or an .xlsx workbook; is this a binary file?'
      throw this.refuse('the file holds a NUL character', text, /\0/, rule)
    }
    if (this.isGuessed && UTF8_AS_WESTERN.test(text)) {
      throw this.refuse('the file mixes UTF-8 with another encoding', text, UTF8_AS_WESTERN)
    }
    if (this.isGuessed && NOT_WESTERN.test(text)) {
      throw this.refuse('the file is not UTF-8, UTF-16 or Windows-1252', text, NOT_WESTERN)
    }
    this.line += text.match(LINE_BREAK)?.length ?? 0
    return text
  }

  /** Chooses the decoder at the first byte beyond ASCII. Returns the bytes to decode now. */
  private detect(chunk: Uint8Array, isLast: boolean): Uint8Array {
    const bytes = concatBytes(this.pendingBytes, chunk)
    const end = isLast ? bytes.length : endOfWholeCharacters(bytes)
    const wholeCharacters = bytes.subarray(0, end)
    this.pendingBytes = bytes.subarray(end)
    if (isAscii(wholeCharacters)) return wholeCharacters
    const encoding = isUtf8(wholeCharacters) ? 'utf-8' : this.fallbackEncoding
    this.isGuessed = encoding === undefined
    this.decoder = new TextDecoder(encoding ?? 'windows-1252', { fatal: true })
    return bytes
  }

  private refuse(
    message: string,
    text: string,
    fault: RegExp,
    rule = 'save it as UTF-8, or name its encoding, as in --encoding windows-1250',
  ): SteleError {
    const textBeforeFault = text.slice(0, Math.max(0, text.search(fault)))
    const line = this.line + (textBeforeFault.match(LINE_BREAK)?.length ?? 0)
    return new SteleError({ code: 'CSV_NOT_TEXT', message, details: { line, rule } })
  }
}
