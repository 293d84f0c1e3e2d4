/**
 * Gives a study the copies of those stays that only secondary diagnoses close.
 *
 * The body of a closed stay is never decrypted. Its descriptor is, but only if the ledger's tags say
 * that it holds a copy, and the importer has then found its type and class not to be sensitive.
 */
import { parseDescriptor } from '../../../client/packs/descriptor.ts'
import { Links, type Entry } from '../../../clinical/links.ts'
import type { LabelGraph } from '../../../custodian-api/labels/graph.ts'
import type { StoredResource } from '../datasets/facts.ts'
import { hasStayCopy, openStayCopy } from '../../../institution/charts/stay-copies.ts'
import { topicFacets } from '../../../interop/fhir/facets.ts'
import { LEVEL_BY_SENSITIVITY, type Sensitivity } from '../../../interop/fhir/sensitivity-table.ts'
import { isClosed, unpackLevel } from '../../../interop/fhir/import/spread.ts'
import type { StayCopy } from '../../../interop/labels/stay-copy.ts'
import { toHex } from '../../../primitives/bytes.ts'
import { flagsOf, tagsOf, type ChartEntry } from '../../../primitives/calls/charts/chart-log.ts'
import { isWithinConfidentiality } from '../../../primitives/calls/labels.ts'
import { decodeFlags } from '../../../primitives/calls/charts/pack-labels.ts'
import { createTagDictionary, type TagDictionary } from '../../../privacy/tags.ts'
import { findEntries, type ReadParts } from '../../../institution/charts/read-entries.ts'
import type { LabelStore } from '../../../custodian/labels/label-store.ts'

export interface StayParts extends ReadParts {
  readonly labels: Pick<LabelStore, 'read'>
  readonly tagKeyOf: (account: Uint8Array) => Promise<Uint8Array | undefined>
}

interface ClosedStay {
  readonly entry: ChartEntry
  readonly copy: StayCopy
  readonly resource: StoredResource
}

const SENSITIVITIES = Object.keys(LEVEL_BY_SENSITIVITY) as Sensitivity[]

/** Whether the secondary diagnoses account for the stay's present level and for all its topics. */
function isExplained({ entry, copy }: ClosedStay, graph: LabelGraph, tags: TagDictionary): boolean {
  // A custodian that has forgotten the stay's labels cannot tell what closed it.
  if (graph.withKey(toHex(entry.key)).length === 0) return false
  if (isClosed(graph.levelUnder(copy.guards))) return false
  const caused = unpackLevel(copy.level | graph.levelUnder(copy.causes))
  const topicTags = (of: readonly Sensitivity[]): Set<string> =>
    new Set(topicFacets(of).map((topic) => toHex(tags.tagOf(topic))))
  const topics = topicTags(SENSITIVITIES)
  const explained = topicTags(caused.sensitivities)
  const own = tagsOf(entry).map(toHex)
  return (
    isWithinConfidentiality(decodeFlags(flagsOf(entry)).confidentiality, caused.confidentiality) &&
    own.every((tag) => !topics.has(tag) || explained.has(tag))
  )
}

const asEntry = ({ json, fullUrl }: StoredResource): Entry => ({
  json,
  fullUrl,
  source: '',
  record: '',
})

/** Drops each stay whose principal diagnosis or enclosing stay the study does not read. */
function withNeedsMet(stays: ClosedStay[], open: readonly StoredResource[]): StoredResource[] {
  const copies = stays.map(({ resource }) => resource)
  const links = new Links([...open, ...copies].map(asEntry))
  const kept = stays.filter(({ copy, resource }) =>
    copy.needs.every((reference) => links.find(asEntry(resource), reference)),
  )
  return kept.length === stays.length ? copies : withNeedsMet(kept, open)
}

/**
 * `closed` are the current entries above the study's level, and `open` is the content of the others,
 * so no study has both a stay and its copy. Undefined if a copy cannot be read.
 */
export async function readStayCopies(
  parts: StayParts,
  account: Uint8Array,
  closed: readonly ChartEntry[],
  open: readonly StoredResource[],
): Promise<StoredResource[] | undefined> {
  const tagKey = closed.length > 0 ? await parts.tagKeyOf(account) : undefined
  if (tagKey === undefined) return []
  const tags = createTagDictionary(tagKey)
  const entries = closed.filter((entry) => hasStayCopy(tags, entry))
  if (entries.length === 0) return []

  const stays: ClosedStay[] = []
  for await (const { entry, openDescriptor } of findEntries(parts, entries)) {
    const descriptor = openDescriptor()
    const copy = openStayCopy(tags, entry, descriptor)
    const { date, fullUrl } = parseDescriptor(descriptor)
    stays.push({ entry, copy, resource: { json: copy.json, codes: [], date, fullUrl } })
  }
  if (stays.length < entries.length) return undefined
  const explained = await parts.labels.read(account, ({ graph, recovery }) =>
    recovery.isPartial ? [] : stays.filter((stay) => isExplained(stay, graph, tags)),
  )
  return withNeedsMet(explained, open)
}
