/** Decides a request for one record under protocol 2. */
import type { Capacity } from '../../primitives/calls/charts/chart-requests.ts'
import { isIdInChart } from '../../primitives/calls/charts/pack-labels.ts'
import { capacityShown, decideUse, isAuthority } from './authority.ts'
import type { Authority, ChartUse } from './authority.ts'
import { capacityOf } from './capacities.ts'
import type { Asked } from './facts.ts'
import { locateRecord } from './locate.ts'
import type { Located } from './locate.ts'
import { NOT_FOUND } from './verdict.ts'
import type { UseSources, Verdict } from './verdict.ts'

export interface RecordDecision {
  readonly capacity: Capacity
  readonly verdict: Verdict
  readonly policyVersion: number | null
  /** Set for a permit. */
  readonly permitted?: Located & { readonly authority: Authority }
}

/** Only a recovery looks at the reader's key, and it never asks for one record. */
const ANY_KEY = new Uint8Array(32)

export function recordUse(sources: UseSources, requester: Uint8Array, asked: Asked): ChartUse {
  const { subject, action, purpose } = asked
  const part = asked.sections.some((number) => number > 0) ? 'body' : 'descriptor'
  const capacity = capacityOf(sources, { subject, requester, purpose })
  const isFormatOne = !isIdInChart(subject, asked.record)
  return { subject, requester, action, purpose, part, capacity, isFormatOne, readerKey: ANY_KEY }
}

export function decideRecord(
  sources: UseSources,
  requester: Uint8Array,
  asked: Asked,
  only?: readonly Uint8Array[],
): RecordDecision {
  const use = recordUse(sources, requester, asked)
  const authority = decideUse(sources, use, only)
  const common = { capacity: use.capacity, policyVersion: authority.policyVersion }
  // A request that is denied anyway must not cost the reading of a whole chart.
  if (!isAuthority(authority)) return { ...common, verdict: authority.overall }
  const located = locateRecord(sources, asked)
  if (located === undefined) return { ...common, verdict: NOT_FOUND }
  const verdict = judgeLocated(authority, located)
  if (verdict.ground === undefined) return { ...common, verdict }
  const capacity = capacityShown(use.capacity, verdict)
  return { ...common, capacity, verdict, permitted: { ...located, authority } }
}

function judgeLocated(
  authority: Authority,
  { items, entry, continuedAs, version }: Located,
): Verdict {
  const { links } = authority
  const byLabels = authority.on(items)
  if (links === undefined) return byLabels
  if (entry !== undefined) return links.limit(entry, byLabels)
  return continuedAs ? links.limitEarlier({ key: continuedAs, version }, byLabels) : byLabels
}
