/** Divides a chart's log into volumes. Their bounds follow from the rows, indexed or not. */
import { concatBytes, equalBytes, u32Bytes } from '../../../primitives/bytes.ts'
import type { ChartRow } from '../../../primitives/calls/charts/chart-row.ts'
import type { PackLabels } from '../../../primitives/calls/charts/pack-labels.ts'
import { VOLUME_LIMITS } from '../../../primitives/calls/charts/volumes.ts'
import { sha256 } from '../../../primitives/hash.ts'
import { memoize } from '../../../primitives/collections/memoize.ts'
import type { Reader } from '../../runtime/table.ts'
import { heads } from '../tables.ts'
import type { ChartIndex } from './chart-index.ts'
import { lastPassing } from './entries.ts'
import { progress, volumeNumbers, volumes, type VolumeRow } from './tables.ts'

/** What reading a row costs, near enough and without encoding it. */
const SIZE = { row: 600, tag: 18, entry: 24, index: 2, id: 34, original: 54 } as const
/** An entry takes at least this much of a volume, for its row in the index. */
const ENTRY_BYTES_MIN = 200

export const tagCountOf = ({ indexes }: PackLabels): number =>
  indexes.reduce((sum, { length }) => sum + length, 0)

export function sizeOf(change: ChartRow['change']): number {
  if (change.kind === 'withdrawal' || change.kind === 'erasure')
    return SIZE.row + SIZE.id * change.value.records.length
  const { labels, originals } =
    change.kind === 'pack' ? change.value : { labels: change.value, originals: [] }
  return (
    SIZE.row +
    SIZE.tag * labels.tags.length +
    SIZE.entry * labels.keys.length +
    SIZE.index * tagCountOf(labels) +
    SIZE.original * originals.length
  )
}

/** Whether a chart is indexed and read by volumes. */
export const isDivided = (reader: Reader, subject: Uint8Array): boolean =>
  (reader.get(heads, subject)?.bytes ?? 0) > VOLUME_LIMITS.undividedBytes ||
  reader.get(progress, subject) !== undefined

export class Volumes {
  /** Those that begin in the backlog. */
  readonly added: VolumeRow[] = []
  /** What the last one can still take. */
  readonly room: number
  readonly #index: ChartIndex

  constructor(index: ChartIndex) {
    this.#index = index
    let { room } = index.progress
    for (let from = index.progress.position; from < index.revision; from++) {
      const { transaction, change } = index.row(from)
      const entries = change.kind === 'pack' ? change.value.slots.length : 0
      const size = Math.max(sizeOf(change), ENTRY_BYTES_MIN * entries)
      if (size > room) {
        const id = sha256(concatBytes(transaction, u32Bytes(from)))
        this.added.push({ id, from, hasSummary: false })
        // Readers do not know the transaction, and so cannot count what a full volume withholds.
        const { volumeBytes } = index.progress
        room = volumeBytes - (volumeBytes >> 10) * transaction[0]!
      }
      room = Math.max(0, room - size)
    }
    this.room = room
  }

  get count(): number {
    return this.#index.progress.volumes + this.added.length
  }

  readonly at = memoize((number: number): VolumeRow => {
    const { reader, subject, progress: indexed } = this.#index
    if (number >= indexed.volumes) return this.added[number - indexed.volumes]!
    return reader.get(volumes, subject, number)!
  })

  rangeOf(number: number): [from: number, to: number] {
    const to = number + 1 < this.count ? this.at(number + 1).from : this.#index.revision
    return [this.at(number).from, to]
  }

  numberOf(id: Uint8Array): number | undefined {
    const { reader, subject, progress: indexed } = this.#index
    const at = this.added.findIndex((each) => equalBytes(each.id, id))
    return at < 0 ? reader.get(volumeNumbers, subject, id) : indexed.volumes + at
  }

  numberAt(position: number): number {
    const last = this.count - 1
    const hasBegun = (number: number): boolean => this.at(number).from <= position
    return hasBegun(last) ? last : lastPassing(0, last, hasBegun)
  }
}
