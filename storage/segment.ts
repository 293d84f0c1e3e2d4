/** Writes one file of an object log. Only `touch` may overlap with another call. */
import { closeSync, fdatasync, ftruncateSync, openSync, statSync, write, writeSync } from 'node:fs'
import { rename, rm } from 'node:fs/promises'
import { dirname } from 'node:path'
import { promisify } from 'node:util'
import { syncDirectory } from '../host/durable-file.ts'
import { SteleError } from '../primitives/error.ts'
import { isUnreadable, salvageFile } from './disk.ts'
import {
  after,
  encodeHeader,
  FIRST,
  HEADER_BYTES,
  recordBytes,
  scanSegment,
  SLOTS,
  TABLE_BYTES,
} from './segment-format.ts'
import type { Header } from './segment-format.ts'

/** The calls that wait for the disk. */
export interface SegmentDisk {
  write(fd: number, position: number, bytes: Uint8Array): Promise<void>
  sync(fd: number): Promise<void>
}

const writeSome = promisify(write)
/** A small write only copies into the page cache, which costs less than the thread pool does. */
const DIRECT_BYTES_MAX = 64 * 1024

export const systemDisk: SegmentDisk = {
  async write(fd, position, bytes) {
    let done = bytes.length > DIRECT_BYTES_MAX ? 0 : writeSync(fd, bytes, 0, bytes.length, position)
    while (done < bytes.length)
      done += (await writeSome(fd, bytes, done, bytes.length - done, position + done)).bytesWritten
  },
  sync: promisify(fdatasync),
}

export type NewObject = Pick<Header, 'key' | 'timeMs' | 'checksum'> & { readonly value: Uint8Array }

export class Segment {
  readonly path: string
  readonly #bytesMax: number
  readonly #disk: SegmentDisk
  #next = FIRST
  #liveBytes = 0
  #hasFailedAppend = false

  constructor(options: { readonly path: string; readonly bytesMax: number }, disk: SegmentDisk) {
    this.path = options.path
    this.#bytesMax = options.bytesMax
    this.#disk = disk
  }

  /** At least half of its records' bytes are erased. */
  get isSparse(): boolean {
    return 2 * this.#liveBytes <= this.#next.offset - TABLE_BYTES
  }

  /** The table is written out, so that an erasure needs no free space. */
  async create(): Promise<void> {
    const fd = openSync(this.path, 'wx', 0o600)
    try {
      await this.#disk.write(fd, 0, new Uint8Array(TABLE_BYTES))
      await syncDirectory(dirname(this.path))
    } catch (error) {
      await rm(this.path)
      throw error
    } finally {
      closeSync(fd)
    }
  }

  /** Finishes what a crash interrupted, repairs the table, and returns the live objects. */
  async recover(): Promise<Header[]> {
    await rm(`${this.path}.new`, { force: true })
    const { headers, unlisted } = scanSegment(this.path)
    for (const header of headers) {
      const { offset } = this.#next
      // A record that has lost both headers has no key by which it could be erased later.
      if (header.offset > offset) await this.#change((fd) => this.#zero(fd, offset, header.offset))
      this.#next = after(header)
      if (header.state !== 'erased') this.#liveBytes += recordBytes(header)
    }
    // A record that is cut short has no space for the zeros of an erasure on a full disk.
    const last = unlisted.at(-1)
    if (last?.state === 'erasing' && last === headers.at(-1)) {
      for (const list of [headers, unlisted]) list.pop()
      this.#next = last
      this.#liveBytes -= recordBytes(last)
    }
    if (this.#size() > this.#next.offset) await this.#cutTail()
    if (unlisted.length > 0) {
      await this.#change(async (fd) => {
        await this.#disk.sync(fd)
        writeTable(fd, unlisted)
      })
    }
    const erasing = headers.filter(({ state }) => state === 'erasing')
    if (erasing.length > 0) {
      await this.announceErasure(erasing)
      await this.erase(erasing)
    }
    return headers.filter(({ state }) => state === 'live')
  }

  /** Appends as many of the objects as fit, with one sync, and returns their headers. */
  async append(objects: readonly NewObject[]): Promise<Header[]> {
    const start = this.#next.offset
    const size = this.#size()
    if (size > start) {
      const message = 'another process writes to this store'
      throw new SteleError({ code: 'VAULT_IO', message, details: { path: this.path } })
    }
    const headers: Header[] = []
    let next = this.#next
    for (const { key, value, timeMs, checksum } of objects) {
      const { slot, offset } = next
      // A file that was cut short or removed takes nothing more.
      if (size < start || slot === SLOTS || offset - TABLE_BYTES >= this.#bytesMax) break
      headers.push({ slot, offset, state: 'live', key, length: value.length, timeMs, checksum })
      next = after(headers.at(-1)!)
    }
    if (headers.length === 0) return headers
    const bytes = new Uint8Array(next.offset - start)
    for (const [i, header] of headers.entries()) {
      bytes.set(encodeHeader(header), header.offset - start)
      bytes.set(objects[i]!.value, header.offset - start + HEADER_BYTES)
    }
    this.#hasFailedAppend = true
    await this.#change(async (fd) => {
      await this.#disk.write(fd, start, bytes)
      await this.#disk.sync(fd)
      // The table lists only synced records, which tells damage from a torn write.
      writeTable(fd, headers)
    })
    this.#hasFailedAppend = false
    this.#next = next
    this.#liveBytes += bytes.length
    return headers
  }

  /** Otherwise a restart could bring a refused object to life, even after its key was deleted. */
  async undoFailedAppend(): Promise<void> {
    if (this.#hasFailedAppend && this.#size() > 0) await this.#cutTail()
    this.#hasFailedAppend = false
  }

  /** After this, a crash during `erase` leaves no half-erased object: `recover` finishes it. */
  async announceErasure(headers: readonly Header[]): Promise<void> {
    await this.#change(async (fd) => {
      writeTable(fd, headers, 'erasing')
      await this.#disk.sync(fd)
    })
  }

  /** Overwrites the keys and values with zeros, with one sync. */
  async erase(headers: readonly Header[]): Promise<void> {
    if (this.#size() === 0) return
    await this.#change(async (fd) => {
      writeTable(fd, headers, 'erasing')
      for (const header of headers) {
        const record = new Uint8Array(recordBytes(header))
        record.set(encodeHeader({ ...header, state: 'erasing' }))
        await this.#disk.write(fd, header.offset, record)
      }
      await this.#disk.sync(fd)
      writeTable(fd, headers, 'erased')
    })
    for (const header of headers) this.#liveBytes -= recordBytes(header)
  }

  touch(header: Header, timeMs: number): void {
    const fd = openSync(this.path, 'r+')
    try {
      writeTable(fd, [{ ...header, timeMs }])
    } finally {
      closeSync(fd)
    }
  }

  #size(): number {
    return statSync(this.path, { throwIfNoEntry: false })?.size ?? 0
  }

  #cutTail(): Promise<void> {
    return this.#change(async (fd) => {
      const { slot, offset } = this.#next
      await this.#zero(fd, slot * HEADER_BYTES, TABLE_BYTES)
      await this.#zero(fd, offset, this.#size())
      ftruncateSync(fd, offset)
      await this.#disk.sync(fd)
    })
  }

  async #zero(fd: number, start: number, end: number): Promise<void> {
    await this.#disk.write(fd, start, new Uint8Array(Math.max(0, end - start)))
    await this.#disk.sync(fd)
  }

  /** Part of a bad page cannot be written, so `task` is then repeated on a copy of the file. */
  async #change(task: (fd: number) => Promise<void>): Promise<void> {
    const attempt = async (): Promise<void> => {
      const fd = openSync(this.path, 'r+')
      await task(fd).finally(() => closeSync(fd))
    }
    try {
      await attempt()
    } catch (error) {
      if (!isUnreadable(error)) throw error
      const copy = `${this.path}.new`
      try {
        await salvageFile(this.path, copy)
        await rename(copy, this.path)
      } finally {
        await rm(copy, { force: true })
      }
      await syncDirectory(dirname(this.path))
      await attempt()
    }
  }
}

function writeTable(fd: number, headers: readonly Header[], state?: Header['state']): void {
  for (const header of headers) {
    const bytes = encodeHeader(state === undefined ? header : { ...header, state })
    writeSync(fd, bytes, 0, HEADER_BYTES, header.slot * HEADER_BYTES)
  }
}
