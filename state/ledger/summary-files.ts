/** Summaries on disk. They are never synced: without one, a start reads its segment. */
import { join } from 'node:path'
import { crc32 } from 'node:zlib'
import { equalBytes, u32Bytes, utf8Bytes } from '../../primitives/bytes.ts'
import { decode, encode } from '../../primitives/codec.ts'
import { errorCode } from '../../primitives/error.ts'
import type { FileSystem } from '../fs/file-system.ts'
import { readAround } from '../fs/unreadable.ts'
import { segmentSeed } from './format.ts'
import { firstPlace } from './prune.ts'
import { RecordReader } from './reader.ts'
import { segmentPath } from './segment.ts'
import { isChained, summarySchema, type Summary } from './summary.ts'

const NAME = /^\d{8}\.summary$/
/** Part of the checksum, so that a file of another format counts as absent. */
const FORMAT = 'stele/summary/1'

export class SummaryFiles {
  readonly #fileSystem: FileSystem
  readonly #directory: string

  constructor(fileSystem: FileSystem, directory: string) {
    this.#fileSystem = fileSystem
    this.#directory = directory
  }

  async list(): Promise<number[]> {
    const names = await this.#fileSystem.list(this.#directory)
    return names.filter((name) => NAME.test(name)).map((name) => Number.parseInt(name, 10))
  }

  /**
   * The summary, if its segment's file is unchanged and the next segment is chained to its end.
   * Any other is deleted, so that the scrub makes it again.
   */
  async load(segment: number, salt: Uint8Array): Promise<Summary | undefined> {
    const reader = new RecordReader(this.#fileSystem, this.#directory, salt)
    try {
      const content = await this.#read(segment)
      const payload = content.subarray(4)
      const stamp = await this.#fileSystem.stamp(segmentPath(this.#directory, segment))
      if (
        equalBytes(content.subarray(0, 4), checksum(payload, segmentSeed(salt, segment), stamp))
      ) {
        const summary = decode(summarySchema, payload, { maxBytes: payload.length })
        if (isChained(summary.end, reader.headerAt(firstPlace(segment + 1)))) return summary
      }
      await this.remove(segment)
    } catch (error) {
      if (errorCode(error) !== 'ENOENT') throw error
    } finally {
      reader.close()
    }
    return undefined
  }

  /** `stamp`: that of the segment's file before it was read. */
  async save(segment: number, summary: Summary, seed: number, stamp: string): Promise<void> {
    const payload = encode(summarySchema, summary)
    const file = await this.#fileSystem.open(this.#path(segment), 'create')
    try {
      await file.write([checksum(payload, seed, stamp), payload], 0)
    } catch (error) {
      await this.remove(segment)
      throw error
    } finally {
      await file.close()
    }
  }

  remove(segment: number): Promise<void> {
    return this.#fileSystem.remove(this.#path(segment))
  }

  /** Durable when it resolves. */
  async clear(): Promise<void> {
    const segments = await this.list()
    for (const segment of segments) await this.remove(segment)
    if (segments.length > 0) await this.#fileSystem.syncDirectory(this.#directory)
  }

  async #read(segment: number): Promise<Uint8Array> {
    const file = await this.#fileSystem.open(this.#path(segment), 'read')
    try {
      return (await readAround(file, 0, await file.size())).bytes
    } finally {
      await file.close()
    }
  }

  #path(segment: number): string {
    return join(this.#directory, `${String(segment).padStart(8, '0')}.summary`)
  }
}

function checksum(payload: Uint8Array, seed: number, stamp: string): Uint8Array {
  return u32Bytes(crc32(payload, crc32(utf8Bytes(`${FORMAT} ${stamp}`), seed)))
}
