/** Tells a custodian which entries of a chart the reader of a permit may open. */
import { authorityFor, type ChartUse } from '../../../contracts/access/authority.ts'
import { partOf } from '../../../contracts/access/chart-decision.ts'
import { ChartIndex } from '../../../contracts/charts/volumes/chart-index.ts'
import { IndexedEntries } from '../../../contracts/charts/volumes/entries.ts'
import { openEmergency } from '../../../contracts/emergency/tables.ts'
import { readerOf, sourcesAt, type Reader } from '../../../contracts/index.ts'
import type { StateView } from '../../../contracts/runtime/ports.ts'
import { toHex } from '../../../primitives/bytes.ts'
import type { RecordVersion } from '../../../privacy/keeper-kinds.ts'
import { revisionOf, stepAt } from '../chart-walk.ts'
import { releaseRefused, type EntryPermit } from '../permits.ts'
import { RightsWatch } from '../rights-watch.ts'

export interface Verdicts {
  /** Parallel to the entries that were asked about. */
  readonly open: boolean[]
  /** Which entries need no verdict of their own. Null if each must be judged by itself. */
  readonly alike: {
    /**
     * In hex: no other tag changes the verdict on an entry that has no link marks. Null in an
     * emergency, where no open entry stands for another.
     */
    readonly tags: string[] | null
    /** Every entry without the emergency flag is closed. */
    readonly needsFlag: boolean
    /** In hex: the entry keys whose labels or state may differ from the custodian's. */
    readonly changed: string[]
  } | null
}

/** The entry keys that the rows from `revision` on name. Undefined if one step cannot tell all. */
function changedSince(reader: Reader, subject: Uint8Array, revision: number): string[] | undefined {
  const newest = revisionOf(reader, subject)
  const { rows, keys, changesOthers } = stepAt(reader, subject, revision, newest)
  if (changesOthers || revision + rows.length !== newest) return undefined
  return keys.map((key) => toHex(key))
}

/** The tags that count for this use. Null if the reader's rights may not name them all. */
function tagsThatCount(view: StateView, use: ChartUse, nowMs: bigint): string[] | null {
  // An emergency also reads the marks of allergies and current items, which no consent names.
  const isPlain = use.action === 'read' && use.purpose !== 'BTG'
  if (!isPlain || !['self', 'custodian', 'guardian'].includes(use.capacity)) return null
  const rights = RightsWatch.start(view, use, nowMs)
  return rights ? [...rights.tags] : null
}

const isFirstStep = (reader: Reader, use: ChartUse, nowMs: bigint): boolean =>
  use.capacity === 'emergency' &&
  openEmergency(reader, use.requester, use.subject, nowMs)?.full === false

/**
 * Judges the entries for the permit's purpose and capacity. `revision` is that of the custodian's
 * log. Call `requireInForce` first. Throws `RELEASE_REFUSED`.
 *
 * Every ground of the reader counts. A permit names only those that its own page needed, and an
 * answer on those alone would lack what her other consents open.
 */
export function judgeEntries(
  view: StateView,
  nowMs: bigint,
  { decision, opened: { capacity, localPurpose } }: EntryPermit,
  { revision, entries }: { readonly revision: number; readonly entries: readonly RecordVersion[] },
): Verdicts {
  const reader = readerOf(view)
  const use: ChartUse = { ...decision, part: partOf(decision), capacity, localPurpose }
  const authority = authorityFor(sourcesAt(reader, nowMs), use)
  if (typeof authority === 'string') throw releaseRefused(decision.request, 'BASIS_GONE')
  const chart = new IndexedEntries(new ChartIndex(reader, use.subject))
  const open = entries.map(({ record, version }) => {
    const entry = chart.byId(record)?.version(version)
    return entry !== undefined && authority.groundFor(entry) !== undefined
  })
  const tags = tagsThatCount(view, use, nowMs)
  const needsFlag = isFirstStep(reader, use, nowMs)
  const changed = changedSince(reader, use.subject, revision)
  const savesVerdicts = changed !== undefined && (tags !== null || needsFlag)
  return { open, alike: savesVerdicts ? { tags, needsFlag, changed } : null }
}
