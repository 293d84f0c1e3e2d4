/** Encodes and reads the files of an object log. See docs/reference/spec/object-log.md. */
import { closeSync, openSync, readSync } from 'node:fs'
import { crc32 } from 'node:zlib'
import { isMissing, isUnreadable } from './disk.ts'

export const SLOTS = 1024
export const HEADER_BYTES = 64
export const TABLE_BYTES = SLOTS * HEADER_BYTES
export const KEY_BYTES_MAX = 40

const STATES = [undefined, 'live', 'erasing', 'erased'] as const
const AT = { key: 2, offset: 42, length: 46, time: 50, checksum: 56, ownChecksum: 60 } as const

export interface Header {
  readonly slot: number
  readonly state: 'live' | 'erasing' | 'erased'
  readonly key: Uint8Array
  /** Where the record starts: a copy of this header, then the value. */
  readonly offset: number
  readonly length: number
  readonly timeMs: number
  readonly checksum: number
}

/** Records are aligned, so that no header spans two sectors. */
export const recordBytes = ({ length }: Pick<Header, 'length'>): number =>
  HEADER_BYTES * (1 + Math.ceil(length / HEADER_BYTES))

export function encodeHeader(header: Header): Buffer {
  const bytes = Buffer.alloc(HEADER_BYTES)
  bytes[0] = STATES.indexOf(header.state)
  bytes.writeUInt32BE(header.offset, AT.offset)
  bytes.writeUInt32BE(header.length, AT.length)
  if (header.state === 'live') {
    bytes[1] = header.key.length
    bytes.set(header.key, AT.key)
    bytes.writeUIntBE(Math.ceil(header.timeMs), AT.time, 6)
    bytes.writeUInt32BE(header.checksum, AT.checksum)
  }
  bytes.writeUInt32BE(crc32(bytes.subarray(0, AT.ownChecksum), header.slot), AT.ownChecksum)
  return bytes
}

function decodeHeader(bytes: Buffer, slot: number, at = 0): Header | undefined {
  const state = STATES[bytes[at]!]
  const end = at + AT.ownChecksum
  if (!state || crc32(bytes.subarray(at, end), slot) !== bytes.readUInt32BE(end)) return undefined
  return {
    slot,
    state,
    key: new Uint8Array(bytes.buffer, bytes.byteOffset + at + AT.key, bytes[at + 1]),
    offset: bytes.readUInt32BE(at + AT.offset),
    length: bytes.readUInt32BE(at + AT.length),
    timeMs: bytes.readUIntBE(at + AT.time, 6),
    checksum: bytes.readUInt32BE(at + AT.checksum),
  }
}

/** A slot, and the offset of its record. */
export type Position = Pick<Header, 'slot' | 'offset'>
export const FIRST: Position = { slot: 0, offset: TABLE_BYTES }

export const after = (header: Header): Position => ({
  slot: header.slot + 1,
  offset: header.offset + recordBytes(header),
})

export interface Scan {
  readonly headers: Header[]
  /** Those of `headers` that the table lacks, after a crash or through damage. */
  readonly unlisted: Header[]
}

/** Reads the table, and a record only where the table fails. A torn record counts as `erasing`. */
export function scanSegment(path: string, from = FIRST): Scan {
  const scan: Scan = { headers: [], unlisted: [] }
  reading(path, (fd) => {
    const table = readOrZeros(fd, from.slot * HEADER_BYTES, (SLOTS - from.slot) * HEADER_BYTES)
    for (let slot = from.slot, next = from; slot < SLOTS; slot++) {
      const listed = decodeHeader(table, slot, (slot - from.slot) * HEADER_BYTES)
      const header = listed ?? (slot === next.slot ? readRecord(fd, next) : undefined)
      if (header === undefined) continue
      scan.headers.push(header)
      if (listed === undefined) scan.unlisted.push(header)
      next = after(header)
    }
  })
  return scan
}

/** A read error is thrown. Taking it for a torn record would destroy the ones that follow. */
function readRecord(fd: number, { slot, offset }: Position): Header | undefined {
  const header = decodeHeader(read(fd, offset, HEADER_BYTES), slot)
  if (header?.state !== 'live') return header
  const isWhole = crc32(read(fd, offset + HEADER_BYTES, header.length)) === header.checksum
  return isWhole ? header : { ...header, state: 'erasing' }
}

export function readHeader(path: string, slot: number): Header | undefined {
  return (
    reading(path, (fd) => decodeHeader(readOrZeros(fd, slot * HEADER_BYTES, HEADER_BYTES), slot)) ??
    scanSegment(path).headers.find((header) => header.slot === slot)
  )
}

/** Unchecked. Zeros stand for bytes that are cut off or unreadable. */
export function readValue(path: string, { offset, length }: Header): Uint8Array {
  const bytes = reading(path, (fd) => readOrZeros(fd, offset + HEADER_BYTES, length))
  return bytes ? new Uint8Array(bytes.buffer, bytes.byteOffset, length) : new Uint8Array(length)
}

/** Undefined if the file is gone. */
function reading<T>(path: string, task: (fd: number) => T): T | undefined {
  let fd: number | undefined
  try {
    fd = openSync(path, 'r')
    return task(fd)
  } catch (error) {
    if (isMissing(error)) return undefined
    throw error
  } finally {
    if (fd !== undefined) closeSync(fd)
  }
}

function read(fd: number, position: number, length: number): Buffer {
  const bytes = Buffer.alloc(length)
  for (let done = 0, count = -1; done < length && count !== 0; done += count)
    count = readSync(fd, bytes, done, length - done, position + done)
  return bytes
}

function readOrZeros(fd: number, position: number, length: number): Buffer {
  try {
    return read(fd, position, length)
  } catch (error) {
    if (isUnreadable(error)) return Buffer.alloc(length)
    throw error
  }
}
