/**
 * Answers questions about single records of a chart as `foldChart` would, at a cost that does not
 * grow with the chart. It reads a record's row of the index, and replays the backlog over it. A
 * small chart has no index, and is all backlog.
 */
import { bytesToText, equalBytes } from '../../../primitives/bytes.ts'
import { announcedBy } from '../../../primitives/calls/charts/announcements.ts'
import { visibleHeights } from '../../../primitives/calls/charts/chart-log.ts'
import type { PackChange } from '../../../primitives/calls/charts/chart-log.ts'
import type { ChartRow } from '../../../primitives/calls/charts/chart-row.ts'
import { firstHalf, idInChart, isInternal } from '../../../primitives/calls/charts/pack-labels.ts'
import { VOLUME_LIMITS } from '../../../primitives/calls/charts/volumes.ts'
import { memoize } from '../../../primitives/collections/memoize.ts'
import type { Reader } from '../../runtime/table.ts'
import { readRows } from '../read.ts'
import { heads, rows } from '../tables.ts'
import { Backlog, closedBy, isCopy, type Mention } from './backlog.ts'
import { closingRows, closings, newestVersions, progress, undoHeights } from './tables.ts'
import { HAS_CLOSINGS, olderClosings, RELABELLED } from './tables.ts'
import type { Closing, Closings, Progress, VersionRow } from './tables.ts'

export const NO_PROGRESS: Progress = {
  position: 0,
  bytes: 0,
  volumeBytes: VOLUME_LIMITS.bytes,
  volumes: 0,
  room: 0,
  lastErasure: null,
  lastCopy: null,
  closedBy: null,
  reopenedAt: 0n,
}

export const NO_CLOSINGS: Closings = { erasedBelow: 0, olderCount: 0, reopenedAt: 0n, list: [] }

export interface Version {
  readonly row: VersionRow
  /** Its labels, if they are in the backlog. */
  readonly labelled?: Mention
}

/** The first rows of a backlog, with the heights at which they became visible. */
export interface Slice {
  readonly rows: readonly ChartRow[]
  readonly heights: readonly bigint[]
}

/** It belongs to one state. */
export class ChartIndex {
  readonly reader: Reader
  readonly subject: Uint8Array
  readonly progress: Progress
  readonly backlog: Backlog
  readonly revision: number
  readonly isErased: boolean
  readonly #slice: Slice
  /** Reads the index. A chart without one pays nothing. */
  readonly #stored: Reader | undefined
  readonly #undoHeights = new Map<string, bigint | undefined>()
  readonly #indexedRow = memoize((at: number) => this.reader.get(rows, this.subject, at)!)
  readonly #originsIn = memoize(
    ({ originals }: PackChange) =>
      new Map(originals.map((each) => [bytesToText(firstHalf(each.record)), each])),
  )

  /** With `slice`, it shows the chart as it was after those rows. */
  constructor(reader: Reader, subject: Uint8Array, slice?: Slice) {
    const head = reader.get(heads, subject)
    this.reader = reader
    this.subject = subject
    this.progress = reader.get(progress, subject) ?? NO_PROGRESS
    const { position } = this.progress
    const waiting = slice?.rows ?? readRows(reader, subject, position, head?.revision ?? 0)
    this.#slice = slice ?? { rows: waiting, heights: visibleHeights(waiting) }
    this.#stored = position > 0 ? reader : undefined
    this.backlog = new Backlog(this.progress, waiting)
    this.revision = position + waiting.length
    this.isErased = head?.erased === true
  }

  row(position: number): ChartRow {
    const at = position - this.progress.position
    return at < 0 ? this.#indexedRow(position) : this.#slice.rows[at]!
  }

  /** The newest indexed version of a record, and those of the backlog. The last is the newest. */
  recentVersions(key: Uint8Array, name = bytesToText(key)): Version[] {
    const stored = this.#stored?.get(newestVersions, this.subject, key)
    const versions: Version[] = stored === undefined ? [] : [{ row: stored }]
    for (const labelled of this.backlog.mentions.get(name) ?? []) {
      const { position, labels, at } = labelled
      const { change } = this.row(position)
      const last = versions.at(-1)?.row
      const height = this.#slice.heights[position - this.progress.position]!
      const flags = labels.flags[at]! | ((last?.flags ?? 0) & HAS_CLOSINGS)
      if (change.kind === 'pack') {
        const origin = last ? last.origin : (this.#originsIn(change.value).get(name) ?? null)
        const version = (last?.version ?? origin?.latest ?? 0) + 1
        versions.push({ row: { version, position, height, flags, origin }, labelled })
      } else if (last !== undefined && !isInternal(last.flags)) {
        const row = { ...last, height, flags: flags | RELABELLED }
        versions[versions.length - 1] = { row, labelled }
      }
    }
    return versions
  }

  /** For a record of either format. The list has only what is in force. */
  closingsOf(record: Uint8Array, mayBeIndexed = true): Closings {
    const stored = mayBeIndexed ? this.#stored?.get(closings, this.subject, record) : undefined
    const positions = this.backlog.closed.get(bytesToText(record))?.positions
    if (stored === undefined && positions === undefined) return NO_CLOSINGS
    let { erasedBelow, reopenedAt, list } = stored ?? NO_CLOSINGS
    const isInForce = ({ id }: { readonly id: Uint8Array }): boolean => {
      const height = this.undoHeightOf(id)
      if (height !== undefined && height > reopenedAt) reopenedAt = height
      return height === undefined
    }
    list = list.filter(isInForce)
    for (const position of positions ?? []) {
      const row = this.row(position)
      const { transaction: id, change } = row
      if (change.kind !== 'withdrawal') {
        erasedBelow = position
        list = list.filter((each) => !equalBytes(each.id, id))
      } else if (list.at(-1)?.position !== position && isInForce({ id })) {
        const isErasure = announcedBy(row) !== undefined
        list.push({ id, position, reason: change.value.reason, isErasure })
      }
    }
    return { erasedBelow, olderCount: stored?.olderCount ?? 0, reopenedAt, list }
  }

  /** The closings in force above a position, newest first. Older ones are read only when reached. */
  *closingsAbove(
    record: Uint8Array,
    { list, olderCount }: Closings,
    position: number,
  ): Generator<Closing> {
    for (let at = olderCount + list.length - 1; at >= 0; at--) {
      const closing =
        at < olderCount
          ? this.reader.get(olderClosings, this.subject, record, at)!
          : list[at - olderCount]!
      if (closing.position <= position) return
      if (this.undoHeightOf(closing.id) === undefined) yield closing
    }
  }

  /** The announced erasure that names the record and waits. */
  waitingErasureOf(record: Uint8Array): Uint8Array | undefined {
    return this.closingsOf(record).list.find(({ isErasure }) => isErasure)?.id
  }

  undoHeightOf(id: Uint8Array): bigint | undefined {
    const name = bytesToText(id)
    if (!this.#undoHeights.has(name)) {
      const recent = this.backlog.undone.get(name)?.height
      this.#undoHeights.set(name, recent ?? this.#stored?.get(undoHeights, this.subject, id))
    }
    return this.#undoHeights.get(name)
  }

  /** The position of a withdrawal, or of the first row of an announced erasure. */
  positionOf(id: Uint8Array): number | undefined {
    return (
      this.#stored?.get(closingRows, this.subject, id) ??
      this.backlog.closingRows.get(bytesToText(id))?.position
    )
  }

  /** As in `Chart`. */
  get lastErasure(): number {
    const found = this.backlog.erasures.findLast((position) =>
      closedBy(this.row(position))!.some((record) => !this.isCopyRecord(record, position)),
    )
    return found ?? this.progress.lastErasure ?? -1
  }

  /** Whether the record was a backup copy and nothing else, before a position of the backlog. */
  isCopyRecord(record: Uint8Array, before = this.revision): boolean {
    const key = firstHalf(record)
    const found = this.recentVersions(key).findLast(({ row }) => row.position < before)?.row
    return (
      found?.version === 1 &&
      (found.flags & RELABELLED) === 0 &&
      isCopy(key, found.flags) &&
      equalBytes(idInChart(this.subject, key), record)
    )
  }
}
