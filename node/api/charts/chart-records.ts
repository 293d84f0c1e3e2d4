/** Shows the entries of a chart as record versions, for `record_list` and `record_history`. */
import { readRecords } from '../../../contracts/charts/excerpt.ts'
import { custodianMember } from '../../../contracts/charts/read.ts'
import { closedCharts, heads, marks, prefixes } from '../../../contracts/charts/tables.ts'
import { listRecords, readAccount, readMember, recordCount } from '../../../contracts/index.ts'
import type { Reader } from '../../../contracts/index.ts'
import { versions } from '../../../contracts/records/tables.ts'
import { bisect } from '../../../primitives/collections/bisect.ts'
import { bytesToText, toHex } from '../../../primitives/bytes.ts'
import {
  flagsOf,
  historyOf,
  recordIdOf,
  tagsOf,
} from '../../../primitives/calls/charts/chart-log.ts'
import type { ChartEntry } from '../../../primitives/calls/charts/chart-log.ts'
import type { WithdrawalReason } from '../../../primitives/calls/charts/charts.ts'
import { TAG_BYTES } from '../../../primitives/calls/labels.ts'
import {
  decodeFlags,
  firstHalf,
  isInternal,
  secondHalf,
} from '../../../primitives/calls/charts/pack-labels.ts'
import { encode } from '../../../primitives/codec.ts'
import { receiptBundle } from '../../../primitives/receipt.ts'
import type { RecordVersion } from '../../../rpc/shapes/record.ts'
import type { ChainStore } from '../../chain/chain-store.ts'
import { firstRowAbove, rowAt } from '../../charts/chart-walk.ts'
import type { RecordLists } from '../../charts/record-lists.ts'

const NO_TAG = '00'.repeat(TAG_BYTES)

/** Without its history. The entry itself reads the state lazily, which moves on during a call. */
const copyOf = (entry: ChartEntry): ChartEntry => {
  const { key, original, version, pack, position, slot, labels, at, changedAt, state, reason } =
    entry
  return {
    key,
    original,
    version,
    pack,
    position,
    slot,
    labels,
    at,
    changedAt,
    state,
    ...(reason && { reason }),
    history: [],
  }
}

/** The current version of a record: a number in format 1, or an entry of a pack. */
export type Current = { readonly record: Uint8Array; readonly current: number } | ChartEntry

type Store = Pick<ChainStore, 'keeps' | 'locate' | 'receiptBundle'>

/** The subject whose chart may hold a record that began in a pack. */
export const subjectOfPacked = (reader: Reader, record: Uint8Array): Uint8Array | undefined =>
  reader.get(prefixes, secondHalf(record))

export interface Listing {
  readonly length: number
  slice(from: number, to: number): Current[]
}

/** One subject's chart, for one call. It reads only the records that are asked for. */
export class ChartRecords {
  readonly #reader: Reader
  readonly #store: Store
  readonly #lists: RecordLists
  readonly #subject: Uint8Array
  readonly #bundles = new Map<number, Promise<string | null>>()

  /** Undefined if the subject has no chart, and so only live format 1 records. */
  static of(
    reader: Reader,
    store: Store,
    lists: RecordLists,
    subject: Uint8Array,
  ): ChartRecords | undefined {
    return reader.get(heads, subject) && new ChartRecords(reader, store, lists, subject)
  }

  private constructor(reader: Reader, store: Store, lists: RecordLists, subject: Uint8Array) {
    this.#reader = reader
    this.#store = store
    this.#lists = lists
    this.#subject = subject
  }

  /** The records of both formats, by the block in which each first appeared. So the list only grows at its end. */
  async list(): Promise<Listing> {
    const reader = this.#reader
    const subject = this.#subject
    const packed = await this.#lists.of(reader, subject)
    const count = recordCount(reader, subject)
    /** Where the nth format 1 record stands. Within a block, those come first. */
    const indexOf = (n: number): number => {
      const { height } = reader.get(versions, listRecords(reader, subject, n, 1)[0]!.record, 1)!
      return n + packed.countBefore(firstRowAbove(reader, subject, height - 1n))
    }
    const olderBefore = (index: number): number => bisect(count, (n) => indexOf(n) >= index)
    const slice = (from: number, to: number): Current[] => {
      const first = olderBefore(from)
      const older = listRecords(reader, subject, first, olderBefore(to) - first)
      const keys = Array.from({ length: to - from - older.length }, (_, i) =>
        packed.keyAt(reader, from - first + i),
      )
      const chart = readRecords(reader, subject, [
        ...keys,
        ...older.map(({ record }) => firstHalf(record)),
      ])
      const items: Current[] = keys.map((key) => chart.histories.get(bytesToText(key))!.at(-1)!)
      older.forEach((each, i) => {
        const item = historyOf(chart, each.record).findLast(isListed) ?? each
        items.splice(indexOf(first + i) - from, 0, item)
      })
      return items.map((item) => ('current' in item ? item : copyOf(item)))
    }
    return { length: count + packed.length, slice }
  }

  /** The packed versions of a record, oldest first. */
  history(record: Uint8Array): readonly ChartEntry[] {
    const chart = readRecords(this.#reader, this.#subject, [firstHalf(record)])
    return historyOf(chart, record).filter(isListed).map(copyOf)
  }

  /** The fields that tell that the format 1 versions of a record are closed. */
  async closing(record: Uint8Array): Promise<Pick<RecordVersion, 'state' | 'reason'>> {
    const reader = this.#reader
    const subject = this.#subject
    const state = reader.get(heads, subject)!.erased
      ? 'erased'
      : (reader.get(marks, record)?.state ?? 'live')
    if (state === 'live' && reader.get(closedCharts, subject) !== undefined)
      return closingOf('withdrawn', 'deleted-at-source')
    if (state !== 'withdrawn') return closingOf(state, undefined)
    return closingOf(state, (await this.#lists.of(reader, subject)).reasonOf(record))
  }

  /** A reader with a permit gets nothing that tells of the pack's other entries. */
  async version(entry: ChartEntry, isKeeper: boolean): Promise<RecordVersion> {
    const subject = this.#subject
    const { transaction, height, timeMs } = rowAt(this.#reader, subject, entry.position)
    const { class: coarse, confidentiality } = decodeFlags(flagsOf(entry))
    const member = custodianMember(this.#reader, readAccount(this.#reader, subject)!.member)
    const section = {
      commitment: toHex(isKeeper ? entry.pack.root : new Uint8Array(32)),
      blob: toHex(isKeeper ? entry.pack.pack : new Uint8Array(32)),
      size: '0',
      class: coarse,
      confidentiality,
      tags: isKeeper ? tagsOf(entry).map(toHex) : [],
    }
    const isShown = isKeeper && this.#store.keeps(Number(height))
    return {
      record: toHex(recordIdOf({ subject }, entry)),
      version: entry.version,
      subject: toHex(subject),
      sections: [section, section],
      custodians: [member],
      provenance: {
        activity: 'import',
        author: NO_TAG,
        source: NO_TAG,
        recordedAt: Number(timeMs),
      },
      receipts: [],
      registrar: toHex(readMember(this.#reader, member)!.account),
      registeredBy: isShown ? toHex(transaction) : null,
      registeredAt: Number(height),
      bundle: isShown ? await this.#bundleOf(entry.position) : null,
      format: 2,
      ...closingOf(entry.state, entry.reason),
    }
  }

  #bundleOf(position: number): Promise<string | null> {
    const load = async (): Promise<string | null> => {
      const location = this.#store.locate(rowAt(this.#reader, this.#subject, position).transaction)
      const bundle = location && (await this.#store.receiptBundle(location))
      return bundle === undefined ? null : toHex(encode(receiptBundle, bundle))
    }
    if (!this.#bundles.has(position)) this.#bundles.set(position, load())
    return this.#bundles.get(position)!
  }
}

const isListed = (entry: ChartEntry): boolean => !isInternal(flagsOf(entry))

function closingOf(
  state: ChartEntry['state'],
  reason: WithdrawalReason | undefined,
): Pick<RecordVersion, 'state' | 'reason'> {
  if (state === 'live') return {}
  return state === 'withdrawn' && reason !== undefined ? { state, reason } : { state }
}
