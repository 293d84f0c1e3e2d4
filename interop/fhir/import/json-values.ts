/**
 * Splits a stream of bytes into top-level JSON objects: one object, NDJSON, or the items of an
 * array. Holds one object at a time, and bounds its size and depth before it is parsed.
 */
import { concatBytes, joinBytes, utf8Bytes } from '../../../primitives/bytes.ts'
import { SteleError } from '../../../primitives/error.ts'
import { parseJson, syntaxRule, type BundleLimits, type SourceValue } from './source.ts'
import { createDecoder, encodingOf, refuseOtherFormats } from './text.ts'

const NEWLINE = 0x0a
const SPACE = 0x20
const QUOTE = 0x22
const COMMA = 0x2c
const COLON = 0x3a
const OPEN_ARRAY = 0x5b
const BACKSLASH = 0x5c
const CLOSE_ARRAY = 0x5d
const OPEN_OBJECT = 0x7b
const CLOSE_OBJECT = 0x7d
/** It is skipped between values too, where files with byte order marks were concatenated. */
const BYTE_ORDER_MARK: readonly number[] = [0xef, 0xbb, 0xbf]
const HEAD_BYTES = 4096
/** Commas and opening brackets in one object. Parsed, `{},` takes twenty times its size. */
const ITEM_COUNT_MAX = 25_000_000

/**
 * Yields each top-level object, parsed and with its text. Throws `FHIR_NOT_JSON`,
 * `FHIR_NOT_A_BUNDLE` or `FHIR_TOO_LARGE`, with the file and line.
 */
export async function* readValues(
  chunks: AsyncIterable<Uint8Array>,
  file: string,
  limits: BundleLimits,
): AsyncGenerator<SourceValue> {
  const splitter = new Splitter(file, limits)
  for await (const chunk of toUtf8(chunks, file)) yield* splitter.push(chunk)
  splitter.end()
}

/** The same bytes, with at least `length` of them in the first chunk if there are so many. */
export async function* withHead(
  chunks: AsyncIterable<Uint8Array>,
  length: number,
): AsyncGenerator<Uint8Array> {
  let head: Uint8Array | undefined = new Uint8Array()
  for await (const chunk of chunks) {
    if (head === undefined) {
      yield chunk
      continue
    }
    head = concatBytes(head, chunk)
    if (head.length >= length) {
      yield head
      head = undefined
    }
  }
  if (head !== undefined && head.length > 0) yield head
}

/** Converts UTF-16 to UTF-8, and passes UTF-8 through. It refuses files of other known formats. */
async function* toUtf8(
  chunks: AsyncIterable<Uint8Array>,
  file: string,
): AsyncGenerator<Uint8Array> {
  let decode: ReturnType<typeof createDecoder> | undefined
  let isFirst = true
  for await (const chunk of withHead(chunks, HEAD_BYTES)) {
    if (isFirst) {
      refuseOtherFormats(chunk, { file })
      if (encodingOf(chunk) !== 'utf-8') decode = createDecoder(encodingOf(chunk))
      isFirst = false
    }
    const hasMore = true
    yield decode === undefined ? chunk : utf8Bytes(decode(chunk, { file }, hasMore))
  }
  // A last call without bytes throws if the file ends inside a character.
  decode?.(undefined, { file })
}

/** Finds where each top-level object ends by counting brackets outside strings, across chunks. */
class Splitter {
  readonly #file: string
  readonly #limits: BundleLimits
  readonly #decode = createDecoder('utf-8')
  /** The current object, as far as earlier chunks held it. */
  #pendingChunks: Uint8Array[] = []
  #pendingBytes = 0
  #itemCount = 0
  #valueIndex = 0
  #line = 1
  #startLine = 1
  #depth = 0
  #inString = false
  /** The last chunk ended with a backslash in a string, so the next byte is skipped. */
  #escaped = false
  /** The objects are items of a top-level array, which is still open. */
  #inArray = false
  /** The last byte outside strings that is not white space. */
  #lastToken = 0

  constructor(file: string, limits: BundleLimits) {
    this.#file = file
    this.#limits = limits
  }

  /** Takes the next chunk, and yields the objects that end in it. */
  *push(chunk: Uint8Array): Generator<SourceValue> {
    for (let at = 0; at < chunk.length;) {
      if (this.#depth === 0 && !this.#consumeBetweenObjects(chunk[at]!)) {
        at++
        continue
      }
      const end = this.#scan(chunk, at)
      this.#pendingChunks.push(chunk.subarray(at, end))
      this.#pendingBytes += end - at
      const { bundleBytesMax } = this.#limits
      if (this.#pendingBytes > bundleBytesMax) {
        const message = 'a bundle or resource is larger than the limit; export it as NDJSON'
        throw this.#refuse('FHIR_TOO_LARGE', message, { bundleBytesMax })
      }
      if (this.#itemCount > ITEM_COUNT_MAX) {
        const message = 'a bundle or resource has more values than the limit; export it as NDJSON'
        throw this.#refuse('FHIR_TOO_LARGE', message, { itemCountMax: ITEM_COUNT_MAX })
      }
      at = end
      if (this.#depth === 0) yield this.#finishValue()
    }
  }

  end(): void {
    if (this.#depth === 0 && !this.#inArray) return
    const message = 'the file is not well-formed JSON: it ends in the middle of a value'
    throw this.#refuse('FHIR_NOT_JSON', message, { line: this.#line })
  }

  /** Consumes one byte between objects, and returns whether it starts the next object. */
  #consumeBetweenObjects(byte: number): boolean {
    if (byte === NEWLINE) this.#line++
    if (byte <= SPACE && byte !== 0) return false
    if (BYTE_ORDER_MARK.includes(byte)) return false
    this.#startLine = this.#line
    const afterItem = this.#inArray && this.#lastToken === CLOSE_OBJECT
    if (byte === OPEN_OBJECT && !afterItem) {
      // `#scan` accepts an opening brace only where a value may start, as after a comma.
      this.#lastToken = COMMA
      return true
    }
    const opensArray = byte === OPEN_ARRAY && !this.#inArray
    const closesArray = byte === CLOSE_ARRAY && this.#inArray && this.#lastToken !== COMMA
    const separatesItems = byte === COMMA && afterItem
    if (opensArray) this.#inArray = true
    else if (closesArray) this.#inArray = false
    else if (!separatesItems) throw this.#unexpected(byte, afterItem)
    this.#lastToken = byte
    return false
  }

  /** The error for a byte that has no place between objects. */
  #unexpected(byte: number, afterItem: boolean): SteleError {
    const startsOtherValue = !afterItem && /["[\d]/.test(String.fromCharCode(byte))
    if (startsOtherValue) {
      const rule = 'each value must be an object with a resourceType'
      return this.#refuse('FHIR_NOT_A_BUNDLE', 'the file is not FHIR JSON', { rule })
    }
    const rule = syntaxRule(String.fromCharCode(this.#lastToken), String.fromCharCode(byte))
    return this.#refuse('FHIR_NOT_JSON', 'the file is not well-formed JSON', {
      ...(rule && { rule }),
    })
  }

  /**
   * Scans on in the current object. Returns the position after its end, or the end of the chunk.
   */
  #scan(chunk: Uint8Array, from: number): number {
    const { depthMax } = this.#limits
    let depth = this.#depth
    let inString = this.#inString
    let lastToken = this.#lastToken
    let at = this.#escaped ? from + 1 : from
    while (at < chunk.length) {
      const byte = chunk[at++]!
      if (inString) {
        if (byte === BACKSLASH) at++
        else if (byte === QUOTE) inString = false
        else if (byte === NEWLINE) throw this.#malformed(this.#line)
      } else if (byte > SPACE) {
        if (byte === QUOTE) inString = true
        else if (byte === COMMA) this.#itemCount++
        else if (byte === OPEN_OBJECT || byte === OPEN_ARRAY) {
          // An NDJSON line that was cut short must not swallow the rest of the file.
          const mayStartValue =
            lastToken === COLON || lastToken === COMMA || lastToken === OPEN_ARRAY
          if (!mayStartValue) {
            throw this.#malformed(depth === 1 ? this.#startLine : this.#line)
          }
          this.#itemCount++
          depth++
          if (depth > depthMax) {
            const message = 'the JSON nests deeper than the limit'
            throw this.#refuse('FHIR_TOO_LARGE', message, { depthMax })
          }
        } else if (byte === CLOSE_OBJECT || byte === CLOSE_ARRAY) depth--
        lastToken = byte
        if (depth === 0) break
      } else if (byte === NEWLINE) this.#line++
    }
    this.#depth = depth
    this.#inString = inString
    this.#lastToken = lastToken
    this.#escaped = at > chunk.length
    return Math.min(at, chunk.length)
  }

  /** Parses the object that has just ended, and clears the state for the next one. */
  #finishValue(): SourceValue {
    const position = { file: this.#file, line: this.#startLine }
    const bytes =
      this.#pendingChunks.length === 1 ? this.#pendingChunks[0]! : joinBytes(this.#pendingChunks)
    this.#pendingChunks = []
    this.#pendingBytes = 0
    this.#itemCount = 0
    const text = this.#decode(bytes, position)
    return { ...position, text, json: parseJson(text, position), index: this.#valueIndex++ }
  }

  #malformed(line: number): SteleError {
    return this.#refuse('FHIR_NOT_JSON', 'the file is not well-formed JSON', { line })
  }

  #refuse(code: string, message: string, details: object = {}): SteleError {
    const position = { file: this.#file, line: this.#startLine }
    return new SteleError({ code, message, details: { ...position, ...details } })
  }
}
