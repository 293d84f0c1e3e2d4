/**
 * Finds the records of a chart that are news to one reader (ADR 0223).
 *
 * A record is news if the reader may open it now, and a version of it without `NO_NEWS_MARK` became
 * visible in the given blocks. Only a pack adds a version, so no relabelling, withdrawal, erasure or
 * compaction makes news. The work grows with what was stored in those blocks, and not with the chart.
 */
import { authorityFor, type ChartUse, type UseSources } from '../../contracts/access/authority.ts'
import { marks } from '../../contracts/charts/tables.ts'
import { ChartIndex } from '../../contracts/charts/volumes/chart-index.ts'
import { IndexedEntries } from '../../contracts/charts/volumes/entries.ts'
import { listRecords, recordCount, type Reader } from '../../contracts/index.ts'
import { versions } from '../../contracts/records/tables.ts'
import { bytesToText } from '../../primitives/bytes.ts'
import type { ChartRow } from '../../primitives/calls/charts/chart-row.ts'
import { isNoNewsMark } from '../../primitives/calls/charts/no-news.ts'
import { firstHalf, isInternal } from '../../primitives/calls/charts/pack-labels.ts'
import { firstRowAbove, rowAt } from './chart-walk.ts'
import { permittedAt } from './older-records.ts'

/** The node does other work after this many rows and records. */
const STEP_SIZE = 256

export interface NewRecord {
  readonly record: Uint8Array
  /** Its newest version. */
  readonly version: number
}

export interface NewsQuery {
  readonly use: ChartUse
  /** The blocks above `after`, up to and including `upTo`. */
  readonly after: bigint
  readonly upTo: bigint
}

/**
 * Yields each new record once: the packed ones from the latest arrival back, and then those of format 1.
 * `pause` lets the node do other work, so `sources` is asked for each step.
 */
export async function* findNews(
  sources: () => UseSources,
  query: NewsQuery,
  pause: () => Promise<void>,
): AsyncGenerator<NewRecord> {
  const { use } = query
  const judged = new Set<string>()
  function judgePacked(keys: readonly Uint8Array[]): NewRecord[] {
    const unjudged = keys.filter((key) => !judged.has(bytesToText(key)))
    for (const key of unjudged) judged.add(bytesToText(key))
    return permittedAmong(sources(), use, unjudged)
  }

  const { reader } = sources()
  for (const keys of arrivedKeys(reader, query)) {
    yield* judgePacked(keys)
    await pause()
  }
  const olderCount = recordCount(reader, use.subject)
  for (let position = 0; position < olderCount; position++) {
    if (position % STEP_SIZE === STEP_SIZE - 1) await pause()
    const { record, current } = listRecords(reader, use.subject, position, 1)[0]!
    const { height } = reader.get(versions, record, current)!
    if (height <= query.after || height > query.upTo) continue
    // A repack makes no news, and must not hide the arrival of its original either.
    const isRepacked = reader.get(marks, record)?.continued === true
    if (isRepacked) yield* judgePacked([firstHalf(record)])
    else if (permittedAt(sources(), use, position)) yield { record, version: current }
  }
}

/** The keys of the entries that a row adds as news. They are sorted, which hides their slots. */
function newsKeysIn({ change }: ChartRow): Uint8Array[] {
  if (change.kind !== 'pack') return []
  const { keys, flags, tags, indexes } = change.value.labels
  const mark = tags.findIndex(isNoNewsMark)
  return keys
    .filter((_, at) => !isInternal(flags[at]!) && !indexes[at]!.includes(mark))
    .sort((a, b) => Buffer.compare(a, b))
}

/** Walks the rows of those blocks from the last to the first, a step at a time. A key may repeat. */
function* arrivedKeys(reader: Reader, { use, after, upTo }: NewsQuery): Generator<Uint8Array[]> {
  const first = firstRowAbove(reader, use.subject, after)
  let position = firstRowAbove(reader, use.subject, upTo)
  while (position > first) {
    const keys: Uint8Array[] = []
    for (let rows = 0; position > first && rows + keys.length < STEP_SIZE; rows++) {
      position--
      keys.push(...newsKeysIn(rowAt(reader, use.subject, position)))
    }
    yield keys
  }
}

function permittedAmong(
  sources: UseSources,
  use: ChartUse,
  keys: readonly Uint8Array[],
): NewRecord[] {
  if (keys.length === 0) return []
  const authority = authorityFor(sources, use)
  if (typeof authority === 'string') return []
  return new IndexedEntries(new ChartIndex(sources.reader, use.subject))
    .named(keys)
    .filter(({ newest }) => authority.groundFor(newest) !== undefined)
    .map(({ id, newest }) => ({ record: id, version: newest.version }))
}
