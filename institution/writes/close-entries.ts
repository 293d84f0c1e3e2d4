/**
 * Raises the level of packed records, which is their confidentiality and topics, to what later
 * imports have shown to be required.
 */
import { divideLabels, packLabelsOf, type EntryLabels } from '../../client/packs/plan-packs.ts'
import { topicFacets } from '../../interop/fhir/facets.ts'
import { highest } from '../../interop/labels/verdict.ts'
import { equalBytes, toHex } from '../../primitives/bytes.ts'
import { flagsOf, tagsOf, type ChartEntry } from '../../primitives/calls/charts/chart-log.ts'
import { isWithinConfidentiality } from '../../primitives/calls/labels.ts'
import { decodeFlags, type LabelKind } from '../../primitives/calls/charts/pack-labels.ts'
import type { TagMeaning } from '../../privacy/tags.ts'
import { changeChart, sendChartCall } from './chart-writes.ts'
import type { RequiredLevel, UnderLabelledRecord } from './earlier-labels.ts'
import type { RecordScope } from '../charts/record-lookup.ts'
import { taggerOf, withAllergyTag } from '../charts/resource-entry.ts'
import { latestVersion, type PackParts, type StoredChart } from '../charts/stored-chart.ts'
import { withoutCurrentMark } from '../../primitives/calls/charts/current-mark.ts'

export type Relabelling = EntryLabels & { readonly kinds: readonly LabelKind[] }

/** The labels that the ledger has for an entry of this record. */
export const labelsOfEntry = (record: Uint8Array, entry: ChartEntry): Relabelling => ({
  ...decodeFlags(flagsOf(entry)),
  record,
  tags: tagsOf(entry),
  kinds: entry.labels.kinds,
})

/** The tag of a version that must not gain this topic, because that could open it (ADR 0194). */
export const withheld = (topic: TagMeaning): TagMeaning => ({
  kind: 'source',
  system: 'urn:stele:withheld-topic',
  value: topic.value,
})

/**
 * Works out the new labels of packed records, as `raised`. `open` lists the records whose level
 * is too low and cannot be raised.
 */
export function planLevelRaises(
  chart: StoredChart,
  scope: RecordScope,
  requiredLevels: readonly RequiredLevel[],
): { readonly raised: Relabelling[]; readonly open: UnderLabelledRecord[] } {
  const tagOf = taggerOf(scope.tags)
  const raised = new Map<string, Relabelling>()
  const underLabelled = new Map<string, UnderLabelledRecord>()
  for (const { source, name, keys, confidentiality: needed, sensitivities } of requiredLevels) {
    const inSource = { ...scope, source: { ...scope.source, value: source } }
    const foundByName = chart.byName(inSource, name)
    // If the name leads to no record, release 0.1.0 may have stored it under another key.
    const underOtherKeys =
      latestVersion(foundByName) > 0 ? [] : keys.flatMap((key) => chart.byKey(key) ?? [])
    const { record, original, packed } = underOtherKeys[0] ?? foundByName
    const entry = packed.at(-1)
    const state = entry?.state ?? original?.state
    const isWithdrawnOrErased = state !== undefined && state !== 'live'
    if (isWithdrawnOrErased) continue
    if (entry === undefined) {
      // The record is in format 1, which cannot be relabelled, or is not stored at all.
      const confidentiality = original?.versions[original.current - 1]!.confidentiality ?? null
      if (confidentiality !== null && isWithinConfidentiality(needed, confidentiality)) continue
      underLabelled.set(toHex(record), {
        subject: scope.subject,
        resource: name,
        source,
        record: original?.record ?? null,
        confidentiality,
        needed,
      })
      continue
    }
    // A record may be listed under several names, so this builds on an earlier raise of it.
    const current = raised.get(toHex(record)) ?? labelsOfEntry(record, entry)
    const lacks = (tag: Uint8Array): boolean => !current.tags.some((each) => equalBytes(each, tag))
    const missingTopicTags = topicFacets(sensitivities)
      .filter((topic) => lacks(tagOf(topic)) && lacks(tagOf(withheld(topic))))
      .map(tagOf)
    const confidentiality = highest(current.confidentiality, needed)
    if (missingTopicTags.length === 0 && confidentiality === current.confidentiality) continue
    // The custodian decides again whether the record counts as current, so that tag is removed.
    const tags = [...withoutCurrentMark(current.tags), ...missingTopicTags]
    raised.set(toHex(record), { ...current, confidentiality, tags })
  }
  return {
    raised: [...raised.values()].map((each) => withAllergyTag(each, scope.tags)),
    open: [...underLabelled.values()].sort((a, b) => (a.resource < b.resource ? -1 : 1)),
  }
}

/**
 * Raises records to their required levels, and returns those whose level stays too low. It sends
 * nothing if every level is high enough already.
 */
export async function raiseEntryLevels(
  parts: PackParts,
  scope: RecordScope,
  requiredLevels: readonly RequiredLevel[],
  onRelabelled: (count: number) => void,
): Promise<UnderLabelledRecord[]> {
  if (requiredLevels.length === 0) return []
  return changeChart(parts, scope.subject, async (chart) => {
    const { raised, open: underLabelled } = planLevelRaises(chart, scope, requiredLevels)
    await sendLabels(parts, chart, raised, onRelabelled)
    return underLabelled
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
  for (const withSameKinds of Map.groupBy(changed, ({ kinds }) => kinds.join()).values()) {
    for (const part of divideLabels(withSameKinds)) {
      const labels = packLabelsOf(part, withSameKinds[0]!.kinds, client.random)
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
