/**
 * Raises the labels of packed records to what later imports have shown to be needed.
 *
 * To close a record here is to raise its confidentiality and add its topics. A need is the level
 * that one record must get, and the record is open while it is below that.
 */
import { divideLabels, packLabelsOf, type EntryLabels } from '../../client/packs/plan-packs.ts'
import { topicFacets } from '../../interop/fhir/facets.ts'
import { highest } from '../../interop/labels/verdict.ts'
import { equalBytes, toHex } from '../../primitives/bytes.ts'
import { flagsOf, tagsOf } from '../../primitives/calls/charts/chart-log.ts'
import { isWithinConfidentiality } from '../../primitives/calls/labels.ts'
import { decodeFlags, type LabelKind } from '../../primitives/calls/charts/pack-labels.ts'
import { groupBy } from '../../primitives/collections/group-by.ts'
import { changeChart, sendChartCall } from './chart-writes.ts'
import type { Need, OpenRecord } from './earlier-labels.ts'
import type { RecordScope } from '../charts/record-lookup.ts'
import { withAllergyMark } from '../charts/resource-entry.ts'
import { latestVersion, type PackParts, type StoredChart } from '../charts/stored-chart.ts'
import { withoutCurrentMark } from '../../primitives/calls/charts/current-mark.ts'

export type Relabelling = EntryLabels & { readonly kinds: readonly LabelKind[] }

/**
 * Works out the new labels of packed records, and lists the records that no relabelling can close.
 */
export function planClosing(
  chart: StoredChart,
  scope: RecordScope,
  needs: readonly Need[],
): { readonly raised: Relabelling[]; readonly open: OpenRecord[] } {
  const raised = new Map<string, Relabelling>()
  const open = new Map<string, OpenRecord>()
  for (const { source, name, keys, confidentiality: needed, sensitivities } of needs) {
    const inSource = { ...scope, source: { ...scope.source, value: source } }
    const named = chart.byName(inSource, name)
    // If the name leads to no record, release 0.1.0 may have stored it under another key.
    const underOtherKeys =
      latestVersion(named) > 0 ? [] : keys.flatMap((key) => chart.byKey(key) ?? [])
    const { record, original, packed } = underOtherKeys[0] ?? named
    const entry = packed.at(-1)
    const state = entry?.state ?? original?.state
    const isWithdrawnOrErased = state !== undefined && state !== 'live'
    if (isWithdrawnOrErased) continue
    if (entry === undefined) {
      // The record is in format 1, which cannot be relabelled, or is not stored at all.
      const confidentiality = original?.versions[original.current - 1]!.confidentiality ?? null
      if (confidentiality !== null && isWithinConfidentiality(needed, confidentiality)) continue
      open.set(toHex(record), {
        subject: scope.subject,
        resource: name,
        source,
        record: original?.record ?? null,
        confidentiality,
        needed,
      })
      continue
    }
    const current = raised.get(toHex(record)) ?? {
      ...decodeFlags(flagsOf(entry)),
      record,
      tags: tagsOf(entry),
      kinds: entry.labels.kinds,
    }
    const missing = topicFacets(sensitivities)
      .map((meaning) => scope.tags.tagOf(meaning))
      .filter((tag) => !current.tags.some((each) => equalBytes(each, tag)))
    const confidentiality = highest(current.confidentiality, needed)
    if (missing.length === 0 && confidentiality === current.confidentiality) continue
    // The custodian decides again whether the record may open as current, so that mark is removed.
    const tags = [...withoutCurrentMark(current.tags), ...missing]
    raised.set(toHex(record), { ...current, confidentiality, tags })
  }
  return {
    raised: [...raised.values()].map((each) => withAllergyMark(each, scope.tags)),
    open: [...open.values()].sort((a, b) => (a.resource < b.resource ? -1 : 1)),
  }
}

/**
 * Raises records to the levels that they need, and returns those that are still too open. It sends
 * nothing if every record is closed already.
 */
export async function closeEntries(
  parts: PackParts,
  scope: RecordScope,
  needs: readonly Need[],
  onRelabelled: (count: number) => void,
): Promise<OpenRecord[]> {
  if (needs.length === 0) return []
  return changeChart(parts, scope.subject, async (chart) => {
    const { raised, open } = planClosing(chart, scope, needs)
    await sendLabels(parts, chart, raised, onRelabelled)
    return open
  })
}

/** Commits new labels to the ledger, in as many transactions as they need. */
export async function sendLabels(
  { client }: PackParts,
  chart: StoredChart,
  changed: readonly Relabelling[],
  onRelabelled?: (count: number) => void,
): Promise<void> {
  let { revision } = chart.log.head
  for (const alike of groupBy(changed, ({ kinds }) => kinds.join()).values()) {
    for (const part of divideLabels(alike)) {
      const labels = packLabelsOf(part, alike[0]!.kinds, client.random)
      await sendChartCall(client, 'relabel', {
        subject: chart.log.chart.subject,
        revision,
        labels,
      })
      revision++
      onRelabelled?.(part.length)
    }
  }
}
