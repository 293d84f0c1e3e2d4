/** Shows the entries of a chart as record versions, for `record_list` and `record_history`. */
import { custodianMember, readRows } from '../../contracts/charts/read.ts'
import { heads, marks, prefixes } from '../../contracts/charts/tables.ts'
import { listRecords, readAccount, readMember, recordCount } from '../../contracts/index.ts'
import type { Reader } from '../../contracts/index.ts'
import { versions } from '../../contracts/records/tables.ts'
import { bytesToText, toHex } from '../../primitives/bytes.ts'
import { undoneIn } from '../../primitives/calls/announcements.ts'
import {
  flagsOf,
  foldChart,
  historyOf,
  newestOf,
  recordIdOf,
  tagsOf,
  visibleHeights,
} from '../../primitives/calls/chart-log.ts'
import type { Chart, ChartEntry, ChartRow } from '../../primitives/calls/chart-log.ts'
import type { WithdrawalReason } from '../../primitives/calls/charts.ts'
import { TAG_BYTES } from '../../primitives/calls/labels.ts'
import { decodeFlags, isInternal, secondHalf } from '../../primitives/calls/pack-labels.ts'
import { encode } from '../../primitives/codec.ts'
import { receiptBundle } from '../../primitives/receipt.ts'
import type { RecordVersion } from '../../rpc/shapes/record.ts'
import type { ChainStore } from '../chain/chain-store.ts'

const NO_TAG = '00'.repeat(TAG_BYTES)

/** The current version of a record: a number in format 1, or an entry of a pack. */
export type Current = { readonly record: Uint8Array; readonly current: number } | ChartEntry

type Store = Pick<ChainStore, 'keeps' | 'locate' | 'receiptBundle'>

/** The subject whose chart may hold a record that began in a pack. */
export const subjectOfPacked = (reader: Reader, record: Uint8Array): Uint8Array | undefined =>
  reader.get(prefixes, secondHalf(record))

/** One subject's chart at one state. */
export class ChartRecords {
  readonly #reader: Reader
  readonly #store: Store
  readonly #rows: readonly ChartRow[]
  readonly #heights: readonly bigint[]
  readonly #chart: Chart
  readonly #isErased: boolean
  readonly #bundles = new Map<number, Promise<string | null>>()
  readonly #reasons = new Map<string, WithdrawalReason>()

  /** Undefined if the subject has no chart, and so only live format 1 records. */
  static of(reader: Reader, store: Store, subject: Uint8Array): ChartRecords | undefined {
    return reader.get(heads, subject) && new ChartRecords(reader, store, subject)
  }

  private constructor(reader: Reader, store: Store, subject: Uint8Array) {
    const head = reader.get(heads, subject)!
    this.#reader = reader
    this.#store = store
    this.#rows = readRows(reader, subject, 0, head.revision)
    this.#heights = visibleHeights(this.#rows)
    this.#chart = foldChart(subject, this.#rows)
    this.#isErased = head.erased
    const undone = undoneIn(this.#rows)
    for (const { change, transaction } of this.#rows.toReversed()) {
      if (change.kind !== 'withdrawal' || undone.has(bytesToText(transaction))) continue
      for (const record of change.value.records)
        this.#reasons.set(bytesToText(record), change.value.reason)
    }
  }

  /** The records of both formats, by the block in which each first appeared. So the list only grows at its end. */
  list(): Current[] {
    const [reader, { subject, entries }] = [this.#reader, this.#chart]
    const formatOne = listRecords(reader, subject, 0, recordCount(reader, subject)).map((each) => ({
      height: reader.get(versions, each.record, 1)!.height,
      item: this.history(each.record).at(-1) ?? each,
    }))
    const packed = entries
      .filter((entry) => entry === entry.history[0] && entry.original === undefined)
      .filter((entry) => !isInternal(flagsOf(newestOf(entry))))
      .map((entry) => ({ height: this.#heights[entry.position]!, item: newestOf(entry) }))
    return [...formatOne, ...packed]
      .sort((a, b) => Number(a.height - b.height))
      .map(({ item }) => item)
  }

  /** The packed versions of a record, oldest first. */
  history(record: Uint8Array): readonly ChartEntry[] {
    return historyOf(this.#chart, record).filter((entry) => !isInternal(flagsOf(entry)))
  }

  /** The fields that tell that the format 1 versions of a record are closed. */
  closing(record: Uint8Array): Pick<RecordVersion, 'state' | 'reason'> {
    const state = this.#isErased ? 'erased' : (this.#reader.get(marks, record)?.state ?? 'live')
    if (state === 'live' && this.#chart.isClosed) return closingOf('withdrawn', 'deleted-at-source')
    return closingOf(state, this.#reasons.get(bytesToText(record)))
  }

  /** A reader with a permit gets nothing that tells of the pack's other entries. */
  async version(entry: ChartEntry, isKeeper: boolean): Promise<RecordVersion> {
    const { subject } = this.#chart
    const { transaction, height, timeMs } = this.#rows[entry.position]!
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
      record: toHex(recordIdOf(this.#chart, entry)),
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
      const location = this.#store.locate(this.#rows[position]!.transaction)
      const bundle = location && (await this.#store.receiptBundle(location))
      return bundle === undefined ? null : toHex(encode(receiptBundle, bundle))
    }
    if (!this.#bundles.has(position)) this.#bundles.set(position, load())
    return this.#bundles.get(position)!
  }
}

function closingOf(
  state: ChartEntry['state'],
  reason: WithdrawalReason | undefined,
): Pick<RecordVersion, 'state' | 'reason'> {
  if (state === 'live') return {}
  return state === 'withdrawn' && reason !== undefined ? { state, reason } : { state }
}
