/** Predicts where the ledger will cut a reading of a whole chart into pages (ADR 0171). */
import { authorityFor, type ChartUse, type UseSources } from '../../contracts/access/authority.ts'
import { entryFilter, grantOf } from '../../contracts/access/chart-decision.ts'
import { ChartIndex } from '../../contracts/charts/volumes/chart-index.ts'
import { IndexedEntries } from '../../contracts/charts/volumes/entries.ts'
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

interface VolumePlan {
  readonly pages: PlannedPage[]
  /** How many entries were judged for it. */
  readonly judged: number
}

/** Plans one volume, or all of an undivided chart. Undefined if there is none to plan. */
function planVolume(sources: UseSources, use: ChartUse, number: number): VolumePlan | undefined {
  const authority = authorityFor(sources, use)
  if (typeof authority === 'string' || sources.protocol < VOLUMES_PROTOCOL) return undefined
  const chart = new IndexedEntries(new ChartIndex(sources.reader, use.subject))
  const volumes = isDivided(sources.reader, use.subject) ? new Volumes(chart.index) : undefined
  if (number >= (volumes?.count ?? 1)) return undefined
  const [from, to] = volumes?.rangeOf(number) ?? [0, chart.index.revision]
  const volume = volumes ? toHex(volumes.at(number).id) : null
  const all = [...chart.inRows(from, to)]
  const pages: PlannedPage[] = []
  let left = all.filter(entryFilter(authority, use, EVERYTHING, null))
  let after: PlannedPage['after'] = null
  while (left.length > 0 && pages.length < PLAN_LIMITS.pages) {
    const { packs, entries } = grantOf(sources, authority, left)
    pages.push({ volume, after, entries: entries.length })
    const { pack, slots } = packs.at(-1)!
    after = { pack: toHex(pack), slot: slots.at(-1)! }
    left = left.slice(entries.length)
  }
  return { pages, judged: all.length }
}

/**
 * The first pages that have a permitted entry. Empty if it cannot tell. It pauses before each
 * volume, and plans that volume at the state which `sources` then gives.
 */
export async function planPages(
  sources: () => UseSources,
  use: ChartUse,
  pause: () => Promise<void>,
): Promise<PlannedPage[]> {
  const pages: PlannedPage[] = []
  let judged = 0
  for (let number = 0; pages.length < PLAN_LIMITS.pages && judged < PLAN_LIMITS.entries; number++) {
    await pause()
    const plan = planVolume(sources(), use, number)
    if (plan === undefined) break
    pages.push(...plan.pages)
    judged += plan.judged
  }
  return pages.slice(0, PLAN_LIMITS.pages)
}
