/** Counts the bytes of the complete blobs for each range of ids, so that a start need not. */
import { rm } from 'node:fs/promises'
import { join } from 'node:path'
import { setTimeout as rest } from 'node:timers/promises'
import { toHex } from '../../primitives/bytes.ts'
import { errorCode } from '../../primitives/error.ts'
import type { Logger } from '../../primitives/ports.ts'
import type { DiskSpace } from '../../storage/disk-space.ts'
import { readProgress, writeProgress } from '../../storage/progress-file.ts'
import type { BlobDriver } from '../driver.ts'

const RANGES = 4096
/** A slice ends with the range in which it has counted this many blobs. */
const SLICE = 500
/** After this many blobs the count rests, or it would take most of the event loop. */
const COUNTED_AT_ONCE = 16

const rangeOf = (id: string): number => Number.parseInt(id.slice(0, 3), 16)
const pathIn = (directory: string): string => join(directory, 'usage')

/** For whoever changes the blobs without a store. The next start counts them again. */
export const forgetUsage = (directory: string): Promise<void> =>
  rm(pathIn(directory), { force: true })

interface Parts {
  readonly driver: BlobDriver
  readonly space: DiskSpace
  readonly logger: Logger
}

/** A kill loses the changes since the last save. Counting the ranges in turn corrects that. */
export class BlobUsage {
  readonly #path: string
  readonly #parts: Parts
  #state = { bytes: Array.from({ length: RANGES }, () => 0), next: 0, isWhole: false }
  /** A vault that one slice counts needs no file. */
  #isLarge = false
  #changes = 0
  /** The lengths that the count has for blobs that are changing now. */
  readonly #changing = new Map<string, bigint>()
  /** The lengths of the blobs that changed during this slice. The listing may be older. */
  #changed: Map<string, bigint> | undefined

  constructor(directory: string, parts: Parts) {
    this.#path = pathIn(directory)
    this.#parts = parts
  }

  /** Every range has been counted at least once. */
  get isWhole(): boolean {
    return this.#state.isWhole
  }

  async load(): Promise<void> {
    const saved = await readProgress<{ bytes: number[]; next: number; isWhole: boolean }>(
      this.#path,
    )
    this.#isLarge = saved !== undefined
    this.#state = saved ?? { bytes: this.#state.bytes.fill(0), next: 0, isWhole: false }
    this.#parts.space.count(BigInt(this.#state.bytes.reduce((sum, bytes) => sum + bytes)))
  }

  async save(): Promise<void> {
    if (this.#isLarge || this.#changes > SLICE) await writeProgress(this.#path, this.#state)
  }

  /** `work` changes the length of a blob's file. The caller holds its lock, and tells `space`. */
  async change(
    blob: Uint8Array,
    before: bigint,
    after: bigint,
    work: () => Promise<void>,
  ): Promise<void> {
    const id = toHex(blob)
    this.#changing.set(id, before)
    try {
      await work()
      this.#state.bytes[rangeOf(id)]! += Number(after - before)
      this.#changed?.set(id, after)
      this.#changes++
    } finally {
      this.#changing.delete(id)
    }
  }

  async countSlice(signal: AbortSignal): Promise<void> {
    const { bytes, next: first } = this.#state
    const from = Buffer.alloc(32)
    from.writeUInt16BE(first << 4)
    const lengths = new Map<string, bigint>()
    let end = RANGES
    this.#changed = new Map()
    try {
      for await (const listed of this.#parts.driver.list(from)) {
        const id = toHex(listed.blob)
        if (rangeOf(id) >= end) break
        lengths.set(id, listed.bytes ?? (await this.#lengthOf(listed.blob)))
        if (lengths.size === SLICE) end = rangeOf(id) + 1
        if (lengths.size % COUNTED_AT_ONCE === 0) await rest(1, undefined, { signal })
      }
      for (const [id, length] of [...this.#changed, ...this.#changing]) lengths.set(id, length)
    } finally {
      this.#changed = undefined
    }
    const sum = (): number => bytes.slice(first, end).reduce((total, each) => total + each)
    const before = sum()
    bytes.fill(0, first, end)
    for (const [id, length] of lengths)
      if (rangeOf(id) >= first && rangeOf(id) < end) bytes[rangeOf(id)]! += Number(length)
    this.#parts.space.count(BigInt(sum() - before))
    this.#state = { bytes, next: end % RANGES, isWhole: this.isWhole || end === RANGES }
    this.#isLarge ||= end < RANGES
  }

  /** One blob whose length the disk cannot tell must not keep the others from being counted. */
  async #lengthOf(blob: Uint8Array): Promise<bigint> {
    try {
      return (await this.#parts.driver.fileBytes(blob)) ?? 0n
    } catch (error) {
      if (errorCode(error) === 'VAULT_UNAVAILABLE') throw error
      this.#parts.logger.warn(
        { blob: toHex(blob), error },
        'the length of a blob cannot be read; its room is not counted',
      )
      return 0n
    }
  }
}
