/** What a sealed segment adds to the ledger's state, without its blocks. */
import { invariant } from '../../primitives/assert.ts'
import { array, bytes, struct, u32, u64, type Infer } from '../../primitives/codec.ts'
import { RECORD_TYPES, readU32, writeU32, type RecordHeader, type RecordType } from './format.ts'
import { ENTRY_PREFIX_BYTES, decodePayload } from './record.ts'
import { payloadOf, type Piece } from './scan.ts'
import type { LedgerState } from './state.ts'

const WITHIN_SEGMENT = { max: 2 ** 30 }
const ENTRY_ROW_BYTES = 16
const CERTIFICATE_ROW_BYTES = 8

export const summarySchema = struct({
  previous: struct({ ordinal: u64, checksum: u32 }),
  end: struct({ offset: u32, ordinal: u64, checksum: u32, lastType: u32 }),
  /** Index of the first entry; 0 without entries. */
  firstIndex: u64,
  /** Rows of offset, term, height and data length. */
  entries: bytes(WITHIN_SEGMENT),
  /** Rows of offset and height, rising. The highest certificate is in `records` instead. */
  certificates: bytes(WITHIN_SEGMENT),
  /** Every truncation and refusal, and the last record of each other type, in file order. */
  records: array(
    struct({ offset: u32, type: u32, payload: bytes(WITHIN_SEGMENT) }),
    WITHIN_SEGMENT,
  ),
})
export type Summary = Infer<typeof summarySchema>
type KeptRecord = Summary['records'][number]

/** Undefined unless the pieces are one unbroken chain of records that no repair has filled. */
export async function summarize(
  file: Uint8Array,
  pieces: AsyncIterable<Piece>,
): Promise<Summary | undefined> {
  const entries: number[] = []
  const certificates: number[] = []
  const records: KeptRecord[] = []
  const latest = new Map<number, KeptRecord>()
  let first: RecordHeader | undefined
  let last: RecordHeader | undefined
  let firstIndex = 0
  let end = 0
  let plain = true
  for await (const piece of pieces) {
    const { header, offset } = piece
    plain &&= piece.kind === 'record' && header?.type !== RECORD_TYPES.fill
    if (!plain || header === undefined) continue
    plain = last === undefined || isChained(last, header)
    first ??= header
    last = header
    end = offset + piece.bytes
    if (header.type === RECORD_TYPES.entry) {
      firstIndex ||= header.index
      entries.push(offset, header.term, header.height, header.payloadBytes - ENTRY_PREFIX_BYTES)
      continue
    }
    const kept = { offset, type: header.type, payload: payloadOf(file, piece, header) }
    const record = decodePayload(header, kept.payload)
    if (record.type === 'certificate') {
      if (record.certificate.height <= (certificates.at(-1) ?? 0)) continue
      certificates.push(offset, record.certificate.height)
    }
    if (record.type === 'truncate' || record.type === 'refused') records.push(kept)
    else latest.set(header.type, kept)
  }
  if (!plain || first === undefined || last === undefined) return undefined
  if (entries.concat(certificates).some((value) => value >= 2 ** 32)) return undefined
  return {
    previous: { ordinal: BigInt(first.ordinal - 1), checksum: first.previousChecksum },
    end: {
      offset: end,
      ordinal: BigInt(last.ordinal),
      checksum: last.checksum,
      lastType: last.type,
    },
    firstIndex: BigInt(firstIndex),
    entries: pack(entries),
    certificates: pack(certificates.slice(0, -2)),
    records: [...records, ...latest.values()].sort((a, b) => a.offset - b.offset),
  }
}

export function isChained(
  last: { readonly ordinal: number | bigint; readonly checksum: number },
  next: RecordHeader | undefined,
): boolean {
  return next?.ordinal === Number(last.ordinal) + 1 && next.previousChecksum === last.checksum
}

/** Changes `state` as the segment's records would. */
export function applySummary(state: LedgerState, segment: number, summary: Summary): void {
  const { entries, certificates } = summary
  const certified = state.newestCertificate?.height ?? 0
  for (let at = 0; at < certificates.length; at += CERTIFICATE_ROW_BYTES) {
    const height = readU32(certificates, at + 4)
    if (height > certified)
      state.certificates.push({ height, segment, offset: readU32(certificates, at) })
  }
  let at = 0
  const addEntriesBefore = (offset: number): void => {
    for (; at < entries.length && readU32(entries, at) < offset; at += ENTRY_ROW_BYTES) {
      invariant(
        at > 0 || Number(summary.firstIndex) === state.index.lastIndex + 1,
        'entries follow each other',
      )
      state.addEntry({
        segment,
        offset: readU32(entries, at),
        term: readU32(entries, at + 4),
        height: readU32(entries, at + 8),
        dataBytes: readU32(entries, at + 12),
      })
    }
  }
  for (const { offset, type, payload } of summary.records) {
    addEntriesBefore(offset)
    // Only an entry takes more than its type from its header.
    const header = { type: type as RecordType, flags: 0, term: 0, index: 0, height: 0 }
    state.apply(decodePayload(header, payload), { segment, offset }, state.index.lastIndex, false)
  }
  addEntriesBefore(Infinity)
}

function pack(values: readonly number[]): Uint8Array {
  const packed = new Uint8Array(4 * values.length)
  values.forEach((value, i) => writeU32(packed, 4 * i, value))
  return packed
}
