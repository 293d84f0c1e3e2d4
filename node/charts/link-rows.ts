/** Tells a record's own changes from new links or a place in the emergency summary, which are no news. */
import type { Reader } from '../../contracts/index.ts'
import { bytesToText } from '../../primitives/bytes.ts'
import { undoneBy } from '../../primitives/calls/charts/announcements.ts'
import { flagsOf, type ChartEntry } from '../../primitives/calls/charts/chart-log.ts'
import type { ChartRow } from '../../primitives/calls/charts/chart-row.ts'
import type { Labelled } from '../../primitives/calls/directives/condition-bits.ts'
import { isLinkTag, tagsIn } from '../../primitives/calls/charts/link-tags.ts'
import { decodeFlags, SUMMARY_BIT } from '../../primitives/calls/charts/pack-labels.ts'
import { hasTag, storedLabels } from '../../primitives/calls/charts/record-links.ts'
import { isOneImport, keysOf, revisionOf, stepAt } from './chart-walk.ts'
import { CURRENT_MARK } from '../../primitives/calls/charts/current-mark.ts'
import { isWithinConfidentiality } from '../../primitives/calls/labels.ts'

interface LastChange {
  labelled: Labelled
  /** The packs of an import share it, because they take effect with the last. */
  when: { height: bigint }
}

const addsLinks = (before: Labelled, after: Labelled): boolean =>
  tagsIn(after).some((tag) => isLinkTag(tag) && !hasTag(before, tag))

const changesCurrentMark = (a: Labelled, b: Labelled): boolean =>
  hasTag(a, CURRENT_MARK) !== hasTag(b, CURRENT_MARK)

const changedFlags = (a: Labelled, b: Labelled): number =>
  a.labels.flags[a.at]! ^ b.labels.flags[b.at]!

function onlyCompletes(before: Labelled, after: Labelled): boolean {
  const changed = changedFlags(before, after)
  if (changed !== 0) return changed === SUMMARY_BIT
  return addsLinks(before, after) || changesCurrentMark(before, after)
}

export function wasCompletedLater(entry: ChartEntry): boolean {
  if (entry.labels === entry.pack.labels) return false
  const stored = storedLabels(entry)
  // A mark that was set and removed again leaves no trace in the labels.
  const mayBeMarked = !isWithinConfidentiality(decodeFlags(flagsOf(entry)).confidentiality, 'N')
  return (
    mayBeMarked || addsLinks(stored, entry) || (changedFlags(stored, entry) & SUMMARY_BIT) !== 0
  )
}

/**
 * The height at which each record last changed in another way. `positions` has the position of
 * each one's newest version, by `bytesToText` of its key.
 */
export async function heightsBeforeLinks(
  reader: Reader,
  subject: Uint8Array,
  positions: ReadonlyMap<string, number>,
  pause: () => Promise<void>,
): Promise<Map<string, number>> {
  const changes = new Map<string, LastChange>()
  /** By the transaction that closed them. */
  const closed = new Map<string, LastChange[]>()
  let previous: ChartRow | undefined
  let when = { height: 0n }

  function apply(row: ChartRow): void {
    const { change, height, transaction } = row
    if (previous !== undefined && isOneImport(previous, row)) when.height = height
    else when = { height }
    previous = row
    const names = keysOf(row).map(bytesToText)
    if (change.kind === 'erasure') return
    if (change.kind === 'withdrawal') {
      const reopened = undoneBy(row)?.flatMap((id) => closed.get(bytesToText(id)) ?? [])
      for (const each of reopened ?? []) each.when = when
      const named = (names.length > 0 ? names : [...changes.keys()]).flatMap(
        (name) => changes.get(name) ?? [],
      )
      const id = bytesToText(transaction)
      closed.set(id, named.concat(closed.get(id) ?? []))
      return
    }
    const labels = change.kind === 'pack' ? change.value.labels : change.value
    names.forEach((name, at) => {
      if (!positions.has(name)) return
      const labelled = { labels, at }
      const last = changes.get(name) ?? { labelled, when }
      if (change.kind === 'pack' || !onlyCompletes(last.labelled, labelled)) last.when = when
      last.labelled = labelled
      changes.set(name, last)
    })
  }

  const end = revisionOf(reader, subject)
  let position = [...positions.values()].reduce((a, b) => Math.min(a, b), end)
  while (position < end) {
    const { rows } = stepAt(reader, subject, position, end)
    rows.forEach(apply)
    position += rows.length
    await pause()
  }
  return new Map([...changes].map(([name, last]) => [name, Number(last.when.height)]))
}
