/** Says which group holds a blob. It is on the local disk, and the groups' tables can rebuild it. */
import { rm } from 'node:fs/promises'
import { join } from 'node:path'
import { crc32 } from 'node:zlib'
import { blobError } from '../blobs/complete-blobs.ts'
import { ObjectLog } from '../../storage/object-log.ts'
import { readProgress, writeProgress } from '../../storage/progress-file.ts'

export interface GroupPosition {
  /** Twenty hex digits. A later group has a greater name. */
  readonly group: string
  readonly offset: number
  readonly length: number
  readonly timeMs: number
}

export class GroupIndex {
  readonly log: ObjectLog
  readonly #folder: string

  /** `directory` is the vault's local folder. */
  constructor(directory: string) {
    this.#folder = join(directory, 'groups')
    this.log = new ObjectLog({ directory: this.#folder })
  }

  /** The groups up to this one are in the index. */
  async through(): Promise<string> {
    return (await readProgress<string>(join(this.#folder, 'through'))) ?? ''
  }

  reach(group: string): Promise<void> {
    return writeProgress(join(this.#folder, 'through'), group)
  }

  get(blob: Uint8Array): GroupPosition | undefined {
    const place = this.peek(blob)
    if (place !== null) return place
    throw blobError('VAULT_IO', 'the index of the bucket is damaged; run stele vault claim', blob)
  }

  /** Null if the entry is damaged. */
  peek(blob: Uint8Array): GroupPosition | null | undefined {
    const value = this.log.get(blob)
    if (value === undefined) return undefined
    const bytes = Buffer.from(value)
    if (bytes.readUInt32BE(24) !== crc32(bytes.subarray(0, 24))) return null
    const offset = bytes.readUInt32BE(10)
    const length = bytes.readUInt32BE(14)
    return { group: bytes.toString('hex', 0, 10), offset, length, timeMs: bytes.readUIntBE(18, 6) }
  }

  put(blob: Uint8Array, { group, offset, length, timeMs }: GroupPosition): Promise<void> {
    const bytes = Buffer.alloc(28)
    bytes.write(group, 'hex')
    bytes.writeUInt32BE(offset, 10)
    bytes.writeUInt32BE(length, 14)
    bytes.writeUIntBE(timeMs, 18, 6)
    bytes.writeUInt32BE(crc32(bytes.subarray(0, 24)), 24)
    return this.log.put(blob, bytes)
  }

  /** The cursor goes first, so that half an index never counts as a whole one. */
  async destroy(): Promise<void> {
    if ((await this.through()) !== '') await this.reach('')
    await rm(this.#folder, { recursive: true, force: true })
  }
}
