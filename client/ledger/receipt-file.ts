/** Reads a saved receipt, for the command line and the portal. */
import { maybeFromHex, toHex } from '../../primitives/bytes.ts'
import { decode } from '../../primitives/codec.ts'
import { SteleError } from '../../primitives/error.ts'
import { decodeText } from '../../primitives/marked-text.ts'
import { receiptBundle, receiptSchema } from '../../primitives/receipt.ts'

type Fields = Readonly<Record<string, unknown>>

export interface ReceiptFile {
  readonly bundle: Uint8Array
  /** The fields that a JSON file has beside the bundle, for people to read. */
  readonly said: Fields
}

/**
 * Reads the JSON of `tx_receipt`, bare or as a JSON-RPC result, or its bundle in hex or binary.
 * It verifies nothing. Throws `RECEIPT_UNREADABLE` or `RECEIPT_NOT_FINAL`, with `details`.
 */
export function parseReceiptFile(bytes: Uint8Array, details: Fields = {}): ReceiptFile {
  const text = decodeText(bytes).trim()
  if (text.startsWith('{')) return fromJsonText(text, details)
  // The bytes of a bundle begin with a map header, which is no hex digit.
  return { bundle: maybeFromHex(text) ?? bytes, said: {} }
}

/**
 * Compares the readable fields with the bundle, so that a reader is not told another result than the
 * verifier finds. `status` and `asOf` are no part of the proof. Throws `RECEIPT_CONTRADICTED` or CODEC_*.
 */
export function checkSaid({ bundle, said }: ReceiptFile): void {
  const { height, receipt } = decode(receiptBundle, bundle)
  const { tx, position, code, cost, events } = decode(receiptSchema, receipt)
  const proven = {
    id: toHex(tx),
    height: Number(height),
    position,
    code,
    cost,
    events: events.map(({ data, ...event }) => ({ ...event, data: toHex(data) })),
  }
  for (const [member, value] of Object.entries(proven)) {
    if (said[member] !== undefined && !isSameJson(value, said[member]))
      throw new SteleError({
        code: 'RECEIPT_CONTRADICTED',
        message: 'the file says something else than its bundle proves',
        details: { member },
      })
  }
}

const hasFields = (value: unknown): value is Fields => typeof value === 'object' && value !== null

function isSameJson(proven: unknown, said: unknown): boolean {
  if (!hasFields(proven) || !hasFields(said)) return proven === said
  if (Array.isArray(proven) !== Array.isArray(said)) return false
  const keys = Object.keys(proven)
  return (
    keys.length === Object.keys(said).length &&
    keys.every((key) => isSameJson(proven[key], said[key]))
  )
}

function fromJsonText(text: string, details: Fields): ReceiptFile {
  let value: unknown
  try {
    value = JSON.parse(text)
  } catch (cause) {
    throw new SteleError({
      code: 'RECEIPT_UNREADABLE',
      message: 'the receipt file begins like JSON and is not',
      details,
      cause,
    })
  }
  const outer = value as {
    readonly bundle?: unknown
    readonly result?: { readonly bundle?: unknown } | null
  }
  const said = outer.bundle === undefined ? (outer.result ?? {}) : outer
  const { bundle } = said
  if (bundle === null)
    throw new SteleError({
      code: 'RECEIPT_NOT_FINAL',
      message:
        'the receipt was taken before its block was final and proves nothing; fetch it again',
      details,
    })
  const bytes = typeof bundle === 'string' ? maybeFromHex(bundle) : undefined
  if (bytes === undefined || bytes.length === 0)
    throw new SteleError({
      code: 'RECEIPT_UNREADABLE',
      message: 'the file has no receipt in hex under `bundle`',
      details,
    })
  return { bundle: bytes, said: { ...said } }
}
