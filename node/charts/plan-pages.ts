/** Predicts where the ledger will cut a reading of a whole chart into pages (ADR 0171). */
import { authorityFor, type ChartUse, type UseSources } from '../../contracts/access/authority.ts'
import { entryFilter, grantOf } from '../../contracts/access/chart-decision.ts'
import { readEntries } from '../../contracts/charts/excerpt.ts'
import { isDivided, Volumes } from '../../contracts/charts/volumes/volumes.ts'
import { toHex } from '../../primitives/bytes.ts'
import { PAGE_LIMITS } from '../../primitives/calls/charts/chart-requests.ts'
import { VOLUMES_PROTOCOL } from '../../primitives/protocol.ts'
import type { PlannedPage } from '../../rpc/shapes/visit.ts'

/**
 * A plan ends early after so many pages, or with the volume in which it has judged so many entries.
 * A revocation can deny all its pages, so they are fewer than the denials that raise an alert.
 */
const PLAN_LIMITS = { pages: 8, entries: 2 * PAGE_LIMITS.entriesMax } as const
const EVERYTHING = { classes: [], keys: [], changedAfter: 0n }

/** The first pages that have a permitted entry. Empty if it cannot tell. */
export function planPages(sources: UseSources, use: ChartUse): PlannedPage[] {
  const authority = authorityFor(sources, use)
  if (typeof authority === 'string' || sources.protocol < VOLUMES_PROTOCOL) return []
  const chart = readEntries(sources.reader, use.subject)
  const volumes = isDivided(sources.reader, use.subject) ? new Volumes(chart.index) : undefined
  const isPermitted = entryFilter(authority, use, EVERYTHING, null)
  const pages: PlannedPage[] = []
  let judged = 0
  for (let number = 0; number < (volumes?.count ?? 1) && judged < PLAN_LIMITS.entries; number++) {
    const [from, to] = volumes?.rangeOf(number) ?? [0, chart.index.revision]
    const volume = volumes ? toHex(volumes.at(number).id) : null
    const all = [...chart.inRows(from, to)]
    judged += all.length
    let left = all.filter(isPermitted)
    let after: PlannedPage['after'] = null
    while (left.length > 0) {
      const { packs, entries } = grantOf(sources, authority, left)
      pages.push({ volume, after, entries: entries.length })
      if (pages.length === PLAN_LIMITS.pages) return pages
      const { pack, slots } = packs.at(-1)!
      after = { pack: toHex(pack), slot: slots.at(-1)! }
      left = left.slice(entries.length)
    }
  }
  return pages
}
