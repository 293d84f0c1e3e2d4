/** Works out which FHIR resources of one account become new versions, and makes their entries. */
import type { Authorship } from '../../client/packs/descriptor.ts'
import type { EntryInput } from '../../client/packs/plan-packs.ts'
import { fingerprintKeyOf } from '../../custodian-api/patients/tombstone-blocks.ts'
import type { PlannedResource } from '../../interop/fhir/plan.ts'
import type { FhirResource } from '../../interop/fhir/fhir-resource.ts'
import { fullUrlOf, resolverOf, type Resolver } from '../../interop/fhir/facets.ts'
import type { Naming } from '../../interop/fhir/names.ts'
import type { KnownResource } from '../../interop/fhir/record.ts'
import { forEachBounded } from '../../primitives/bounded.ts'
import { fromHex, toHex } from '../../primitives/bytes.ts'
import { tagsOf } from '../../primitives/calls/chart-log.ts'
import { encodeFlags, LABEL_KINDS } from '../../primitives/calls/pack-labels.ts'
import { SteleError } from '../../primitives/error.ts'
import { LINKS_PROTOCOL } from '../../primitives/protocol.ts'
import type { TagMeaning } from '../../privacy/tags.ts'
import { askOnce, type SharedAnswers } from '../core/answers.ts'
import { hasProtocol } from '../charts/chart-room.ts'
import { appendEntries, changeChart, Overtaken } from './chart-writes.ts'
import type { Appended, StoredRecord } from './chart-writes.ts'
import { encodeNote, keyedDigest } from '../charts/entry-note.ts'
import type { ChartLinks } from '../links/chart-links.ts'
import type { Linkable } from '../links/input-links.ts'
import { takeOutNames, type Unnamed } from './input-names.ts'
import type { FindRefused } from './refused-names.ts'
import { applyLinks } from '../links/left-out.ts'
import { secretOf, type RecordScope } from '../charts/record-lookup.ts'
import { recordIdIn } from '../charts/record-names.ts'
import { instanceOf, resourceEntry, taggerOf, withSummaryFlags } from '../charts/resource-entry.ts'
import type { EntryContent, Tagger } from '../charts/resource-entry.ts'
import { IMPORT_DEFAULTS } from '../core/retry.ts'
import { revokesStayCopy, stayCopySealer } from '../charts/stay-copies.ts'
import { latestVersion, readStoredChart } from '../charts/stored-chart.ts'
import type { ChartRecord, PackParts, StoredChart } from '../charts/stored-chart.ts'
import { SUMMARY_RULE } from '../charts/summary-rule.ts'
import { afterTombstones, findBarred, type Moved } from '../tombstones/consult.ts'
import { fingerprintTags } from '../tombstones/fingerprints.ts'
import { findBar, hasPlace, versionsByName, type ClosedVersion } from '../charts/version-rules.ts'
import { withoutCurrentMark } from '../../primitives/calls/current-mark.ts'

export interface PackImportOptions {
  /** Called for each new record version, once it is visible. */
  readonly onStored: (resource: FhirResource, stored: StoredRecord) => void
  /** Called for each resource that stays out because its record was withdrawn or erased. */
  readonly onClosed?: ((resource: FhirResource, state: ClosedVersion['state']) => void) | undefined
  /** Called after each pack. */
  readonly onProgress?: ((sent: number, total: number) => void) | undefined
  /** Resolves references to resources that are not among those given. */
  readonly resolve?: Resolver | undefined
  /** Gives the descriptor to store in place of the entry's own. */
  readonly describe?: ((resource: FhirResource, entry: EntryInput) => Uint8Array) | undefined
  /** Tells which references name what the patient forbids collecting. */
  readonly findRefused?: FindRefused
  /** Who writes. Default: the source. */
  readonly by?: Authorship | undefined
  /** The resources hold only at this revision of the chart. See `changeChart`. */
  readonly atRevision?: number | undefined
}

/** What a request adds to a resource, so that those of several requests can be stored together. */
export interface WrittenResource extends FhirResource, Moved, Pick<Linkable, 'madeInto'> {
  readonly by?: Authorship
  /** Its record's version when it was checked. If that has changed, the import throws `Overtaken`. */
  readonly onlyAfter?: number
  /** The update rules have compared it with the current version, and it replaces that. */
  readonly isChange?: boolean
  /** It is a Patient, which the custodian merges into the stored one. */
  readonly joins?: 'create' | 'update'
  /** The types of other records that it may change, as a cancellation does. Default: all. */
  readonly mayChange?: readonly string[]
  /** The sender's own `meta.lastUpdated`, or empty, where the gateway has replaced it. */
  readonly sentUpdated?: string
  /** Goes into its descriptor. */
  readonly aliasMemo?: string
  readonly moreTags?: readonly TagMeaning[]
}

export type ResourceDraft = PlannedResource & WrittenResource

interface EntryMaker {
  readonly tagOf: Tagger
  entryOf(resource: WrittenResource, resolve: Resolver, by?: Authorship): EntryContent
}

/** One for the preview and all attempts of a write, so that each tag and entry is made once. */
export const entryMakerOf = (
  parts: SharedAnswers,
  { subject, tags, source }: RecordScope,
): EntryMaker =>
  askOnce(parts, `entries ${toHex(subject)}`, (): EntryMaker => {
    const tagOf = taggerOf(tags)
    const fingerprintKey = fingerprintKeyOf(tags)
    const made = new WeakMap<FhirResource, EntryContent>()
    return {
      tagOf,
      entryOf(resource, resolve, by) {
        if (!made.has(resource)) {
          const entry = resourceEntry(resource, { source, tagOf, resolve, by: resource.by ?? by })
          const prints = fingerprintTags(fingerprintKey, resource)
          made.set(resource, { ...entry, tags: [...entry.tags, ...prints] })
        }
        return made.get(resource)!
      },
    }
  })

export interface NewVersion extends Pick<EntryInput, 'record' | 'version'> {
  readonly known: KnownResource
  readonly continues: boolean
  /** Never in the future: a source whose clock was ahead once would block its own corrections. */
  readonly changedMs: number | undefined
}

export interface VersionPlan {
  /** The first new version of each record, then the second, because a pack holds only one. */
  readonly versions: readonly NewVersion[]
  readonly links: ChartLinks<FhirResource>
  readonly closed: readonly {
    readonly resource: FhirResource
    readonly state: ClosedVersion['state']
  }[]
}

/** Works out which resources become new versions. The same input and chart give the same plan. */
export async function planVersions(
  chart: StoredChart,
  scope: RecordScope,
  resources: readonly KnownResource[],
  nowMs: number,
): Promise<VersionPlan> {
  const groups = versionsByName(resources).map((versions) => ({
    versions,
    isNew: [] as boolean[],
    found: chart.find(scope, versions[0]!),
  }))
  const closed: VersionPlan['closed'][number][] = []
  const barred = await findBarred(chart, scope, resources)
  const clamp = ({ changedMs }: FhirResource): number | undefined =>
    changedMs && Math.min(changedMs, nowMs)

  await forEachBounded(groups, IMPORT_DEFAULTS.atOnce, async ({ versions, isNew, found }) => {
    for (const [at, known] of versions.entries()) {
      const { resource } = known
      const { onlyAfter = latestVersion(found), isChange }: WrittenResource = resource
      if (onlyAfter !== latestVersion(found)) {
        // The next version may be this one, from an attempt whose response was lost.
        if (await isStored(chart, scope, known, onlyAfter + 1)) continue
        throw new Overtaken()
      }
      const stored = chart.compare(scope, found, known, resource.isCurrent)
      const planned = versions
        .filter((_, i) => isNew[i])
        .map((earlier) => ({
          level: earlier.resource.confidentiality,
          isSame: async () => earlier.digest === known.digest,
          findKeys: async () => timeOf(clamp(earlier.resource)),
        }))
      const current = { confidentiality: resource.confidentiality, ...timeOf(clamp(resource)) }
      // Like a higher level, this makes a new version of the same content.
      const closesStay =
        revokesStayCopy(scope.tags, resource, found.packed.at(-1)) &&
        (await stored.live.at(-1)?.isSame())
      const isThere =
        !isChange &&
        !closesStay &&
        (await hasPlace(
          current,
          [...stored.live, ...planned].slice(resource.isCurrent === true ? -1 : 0),
          at === versions.length - 1,
        ))
      const bar = isThere ? undefined : await findBar(resource, stored.closed, nowMs)
      const state = bar?.state ?? barred.get(known)
      if (state !== undefined) closed.push({ resource, state })
      isNew[at] = !isThere && state === undefined
    }
  })

  const linked = applyLinks(chart, scope, groups, closed)

  const rounds: NewVersion[][] = []
  const counts = new Map<string, number>()
  for (const { versions, isNew, found } of groups) {
    const { record, original, packed } = found
    for (const known of versions.filter((_, at) => isNew[at])) {
      // Counted by record, because two names can lead to one record of release 0.1.0.
      const round = counts.get(toHex(record)) ?? 0
      counts.set(toHex(record), round + 1)
      const continues = round === 0 && original !== undefined && packed.length === 0
      const version = latestVersion(found) + round + 1
      rounds[round] ??= []
      rounds[round].push({ known, record, version, continues, changedMs: clamp(known.resource) })
    }
  }
  // An original stands for the versions that its records have by then, so it follows them.
  const isOriginal = ({ known }: NewVersion): number =>
    Number(linked.links.input.made.has(known.resource))
  for (const round of rounds) round.sort((a, b) => isOriginal(a) - isOriginal(b))
  return { versions: rounds.flat(), ...linked }
}

interface LastPlan {
  readonly chart: StoredChart
  readonly resources: readonly KnownResource[]
  readonly plan: VersionPlan
}

/** As `planVersions`, but a write takes over its preview's plan if nothing has changed since. */
export async function planOnce(
  chart: StoredChart,
  scope: RecordScope,
  resources: readonly KnownResource[],
): Promise<VersionPlan> {
  const { answers } = afterTombstones(chart.parts, scope.subject)
  const last = answers?.get('plan') as LastPlan | undefined
  const isSame =
    last?.chart === chart &&
    last.resources.length === resources.length &&
    last.resources.every(({ resource }, at) => resource === resources[at]!.resource)
  if (isSame) return last.plan
  const plan = await planVersions(chart, scope, resources, chart.parts.client.nowMs())
  answers?.set('plan', { chart, resources, plan } satisfies LastPlan)
  return plan
}

/** Whether that version of its record has the resource's content. */
export async function isStored(
  chart: StoredChart,
  scope: RecordScope,
  resource: Naming,
  version: number,
): Promise<boolean> {
  const { record, packed } = chart.find(scope, resource)
  const only = {
    record,
    original: undefined,
    packed: packed.filter((each) => each.version === version),
  }
  return (await chart.compare(scope, only, resource).live[0]?.isSame()) === true
}

const timeOf = (changedMs: number | undefined): { readonly changedMs?: number } =>
  changedMs === undefined ? {} : { changedMs }

type PlannedEntry = EntryInput & Pick<NewVersion, 'known'>

/** What the chart lacks of the resources. An incomplete import goes on where it stopped. */
export async function planEntries(
  chart: StoredChart,
  scope: RecordScope,
  resources: readonly KnownResource[],
  options: PackImportOptions,
): Promise<Appended<PlannedEntry> & Pick<VersionPlan, 'closed'>> {
  const { onStored, onProgress, resolve: outer } = options
  const own = resolverOf(resources.map(({ resource }) => resource))
  const resolve: Resolver = (reference) => own(reference) ?? outer?.(reference)
  const plan = await planOnce(chart, scope, resources)
  if (plan.closed.some(({ resource }) => 'onlyAfter' in resource)) throw new Overtaken()
  const unnamed = await takeOutNames(
    {
      chart,
      scope,
      resources,
      resolve,
      by: options.by,
      closed: new Set(plan.closed.map(({ resource }) => resource)),
      findRefused: options.findRefused,
      findLinks: (resource) => plan.links.withTags(resource, []),
    },
    plan.versions.map(({ known }) => known.resource),
  )
  return {
    closed: plan.closed,
    kinds: LABEL_KINDS,
    entries: await entriesOf(chart, scope, plan, unnamed, { ...options, resolve }),
    importId: (entries, revision) => importIdOf(scope, revision, entries),
    onStored: ({ known }, stored) => onStored(known.resource, stored),
    ...(onProgress && { onProgress }),
  }
}

/** Stores resources at the levels that they have, without the other steps of `storePacks`. */
export function importPacked(
  parts: PackParts,
  scope: RecordScope,
  resources: readonly KnownResource[],
  options: PackImportOptions,
): Promise<void> {
  const write = async (chart: StoredChart): Promise<void> => {
    const planned = await planEntries(chart, scope, resources, options)
    await appendEntries(parts, chart, planned)
    for (const { resource, state } of planned.closed) options.onClosed?.(resource, state)
  }
  return changeChart(parts, scope.subject, write, options.atRevision)
}

/** The entries of a plan's new versions, with their notes, tags and links. */
async function entriesOf(
  chart: StoredChart,
  scope: RecordScope,
  plan: VersionPlan,
  unnamed: ReadonlyMap<FhirResource, Unnamed>,
  { resolve, by, describe }: PackImportOptions & { readonly resolve: Resolver },
): Promise<readonly PlannedEntry[]> {
  const { parts } = chart
  const { tagOf, entryOf } = entryMakerOf(parts, scope)
  const withStayCopy = stayCopySealer(scope.tags, parts.client.random)
  const unlinked = plan.versions.map(({ changedMs, ...place }) => {
    const { resource, digest } = place.known
    const { content, marks = [] } = unnamed.get(resource) ?? {}
    const value = content ? keyedDigest(scope.tags, fromHex(digest)) : fromHex(digest)
    const note = encodeNote({
      content: { kind: 'digest', value },
      changedMs: changedMs === undefined ? null : BigInt(Math.trunc(changedMs)),
    })
    const entry = entryOf(resource, resolve, by)
    const stored = chart.byId(place.record)
    const tags = withFirstTags(entry.tags, stored, place.known, tagOf)
    // Without an id, this is the tag by which the patient can share it alone.
    const own = (resource.id ?? fullUrlOf(resource)) ? [] : scope.tags.padding(place.record)
    const plain = {
      ...entry,
      content: content ?? entry.content,
      tags: [...tags, ...own.slice(0, 1), ...new Set(marks.map(tagOf))],
      ...place,
      note,
    }
    const { stayCopy }: Partial<PlannedResource> = resource
    const built = stayCopy ? withStayCopy(plain, stayCopy, stored.packed.at(-1)) : plain
    return { ...built, descriptor: describe?.(resource, built) ?? built.descriptor }
  })
  const linked = unlinked.map((entry) => ({
    ...entry,
    tags: plan.links.withTags(entry.known.resource, entry.tags),
  }))
  // An earlier protocol would not index the links. The custodian adds them after the vote.
  const hasLinks = linked.some(({ tags }, at) => tags !== unlinked[at]!.tags)
  const entries = hasLinks && (await hasProtocol(parts.client, LINKS_PROTOCOL)) ? linked : unlinked
  return withSummaryFlags(entries)
}

/**
 * A rule may name a record by the id that its first version had. If a later version comes under the
 * record id and that first id is not known, its tag cannot be told from the others, so all stay.
 */
function withFirstTags(
  tags: readonly Uint8Array[],
  { packed: [first] }: ChartRecord,
  { name, resource: { resourceType, id, otherNames } }: KnownResource,
  tagOf: Tagger,
): readonly Uint8Array[] {
  if (first === undefined || recordIdIn(name) === undefined) return tags
  const own = `${resourceType}/${id}`
  const before = new Set(withoutCurrentMark(tagsOf(first)).map(toHex))
  const names = [own, ...(otherNames?.[own] ?? [])]
  if (names.some((each) => before.has(toHex(tagOf(instanceOf(each)))))) return tags
  // It held for the first version only.
  before.delete(toHex(tagOf(SUMMARY_RULE)))
  return [...new Set([...tags.map(toHex), ...before])].map(fromHex)
}

/** Covers all that decides how entries divide into packs. It is keyed, because the ledger shows it. */
function importIdOf(
  { tags }: RecordScope,
  revision: number,
  entries: readonly PlannedEntry[],
): Uint8Array {
  const parts = entries.flatMap((entry) => [
    toHex(entry.record),
    entry.version,
    entry.known.digest,
    encodeFlags(entry),
    entry.descriptor.length,
    (entry.content as Uint8Array).length,
    entry.tags.map(toHex).join(''),
  ])
  return tags.tagOf(secretOf('import', [revision, ...parts]))
}

/** Throws `IMPORT_ALREADY_PACKED` if storing the resources in format 1 would duplicate a record. */
export async function requireUnpacked(
  parts: PackParts,
  scope: RecordScope,
  resources: readonly KnownResource[],
): Promise<void> {
  const chart = await readStoredChart(parts, scope.subject)
  if (chart.log.chart.entries.length === 0) return
  const packed = resources.find((known) => chart.find(scope, known).packed.length > 0)?.resource
  if (packed === undefined) return
  throw new SteleError({
    code: 'IMPORT_ALREADY_PACKED',
    message: 'a resource of the input is already in a pack, so it cannot be stored in format 1',
    details: { resourceType: packed.resourceType, entry: packed.entry },
  })
}
