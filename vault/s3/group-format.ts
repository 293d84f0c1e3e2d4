/** Encodes an object that holds many small blobs. See docs/reference/spec/blob-groups.md. */
import { crc32 } from 'node:zlib'

/** These bound what the erasure of one blob reads and writes. */
export const GROUP = { blobsMax: 256, bytesMax: 4 * 1024 * 1024, blobBytesMax: 512 * 1024 } as const

const MAGIC = 'STELEGR1'
const AT = { time: 8, count: 14, entries: 16 } as const
const ENTRY_BYTES = 36
export const TABLE_BYTES = AT.entries + GROUP.blobsMax * ENTRY_BYTES + 4

export interface Member {
  readonly blob: Uint8Array
  /** The bytes that its own object would have. */
  readonly content: Uint8Array
}

export interface GroupTable {
  /** No member arrived later than this. */
  readonly timeMs: number
  readonly entries: {
    readonly blob: Uint8Array
    readonly offset: number
    readonly length: number
  }[]
}

export function encodeGroup(members: readonly Member[], timeMs: number): Buffer {
  const table = Buffer.alloc(TABLE_BYTES)
  table.write(MAGIC)
  table.writeUIntBE(timeMs, AT.time, 6)
  table.writeUInt16BE(members.length, AT.count)
  for (const [i, { blob, content }] of members.entries()) {
    table.set(blob, AT.entries + i * ENTRY_BYTES)
    table.writeUInt32BE(content.length, AT.entries + i * ENTRY_BYTES + 32)
  }
  table.writeUInt32BE(crc32(table.subarray(0, -4)), TABLE_BYTES - 4)
  return Buffer.concat([table, ...members.map(({ content }) => content), table])
}

/** Reads the table at the start of `bytes`, or else its copy at the end. */
export function decodeTable(bytes: Uint8Array): GroupTable | undefined {
  if (bytes.length < TABLE_BYTES) return undefined
  const table = [bytes.subarray(0, TABLE_BYTES), bytes.subarray(-TABLE_BYTES)]
    .map((each) => Buffer.from(each))
    .find((each) => crc32(each.subarray(0, -4)) === each.readUInt32BE(TABLE_BYTES - 4))
  if (table?.toString('latin1', 0, AT.time) !== MAGIC) return undefined
  const count = table.readUInt16BE(AT.count)
  if (count > GROUP.blobsMax) return undefined
  const entries: GroupTable['entries'] = []
  for (let at = AT.entries, offset = TABLE_BYTES; entries.length < count; at += ENTRY_BYTES) {
    const length = table.readUInt32BE(at + 32)
    entries.push({ blob: new Uint8Array(table.subarray(at, at + 32)), offset, length })
    offset += length
  }
  return { timeMs: table.readUIntBE(AT.time, 6), entries }
}
