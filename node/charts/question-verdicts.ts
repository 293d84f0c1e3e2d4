/** Tells a custodian which entries of a chart the reader of a permit may open. */
import { authorityFor, type ChartUse } from '../../contracts/access/authority.ts'
import { partOf } from '../../contracts/access/chart-decision.ts'
import { readEntries } from '../../contracts/charts/excerpt.ts'
import { readerOf, sourcesAt, type Reader } from '../../contracts/index.ts'
import type { StateView } from '../../contracts/runtime/ports.ts'
import { toHex } from '../../primitives/bytes.ts'
import type { RecordVersion } from '../../privacy/keeper-kinds.ts'
import { revisionOf, stepAt } from './chart-walk.ts'
import { releaseRefused, type EntryPermit } from './permits.ts'
import { RightsWatch } from './rights-watch.ts'

export interface Verdicts {
  /** Parallel to the entries that were asked about. */
  readonly open: boolean[]
  /** When one entry can stand for others. Null if each must be judged by itself. */
  readonly alike: {
    /** In hex: no other tag changes the verdict on an entry that has no link marks. */
    readonly tags: string[]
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
  const chart = readEntries(reader, use.subject)
  const open = entries.map(({ record, version }) => {
    const entry = chart.byId(record)?.history.find((each) => each.version === version)
    return entry !== undefined && authority.groundFor(entry) !== undefined
  })
  // The rights name every tag that counts only in a plain read, as a read session follows it.
  const isPlain = use.action === 'read' && use.purpose !== 'BTG' && capacity === 'self'
  const rights = isPlain ? RightsWatch.start(view, use, nowMs) : undefined
  const changed = rights && changedSince(reader, use.subject, revision)
  return { open, alike: rights && changed ? { tags: [...rights.tags], changed } : null }
}
