/**
 * Works out which FHIR resources of one account become new versions, and makes their entries.
 *
 * `planVersions` gives each resource a verdict: `new`, `not needed` if the chart covers it already,
 * or `withdrawn` or `erased` if such a record keeps it out. `planEntries` then builds a pack
 * entry for each new version. A `KnownResource` is a resource with its record name and the digest
 * of its content.
 */
import type { Authorship } from '../../client/packs/descriptor.ts'
import type { EntryInput } from '../../client/packs/plan-packs.ts'
import { fingerprintKeyOf } from '../../custodian-api/patients/tombstone-blocks.ts'
import { fullUrlOf, resolverOf, type Resolver } from '../../interop/fhir/facets.ts'
import type { FhirResource } from '../../interop/fhir/fhir-resource.ts'
import type { Naming } from '../../interop/fhir/import/names.ts'
import type { PlannedResource } from '../../interop/fhir/import/plan.ts'
import type { KnownResource } from '../../interop/fhir/record.ts'
import { forEachBounded } from '../../primitives/bounded.ts'
import { fromHex, toHex } from '../../primitives/bytes.ts'
import { tagsOf } from '../../primitives/calls/charts/chart-log.ts'
import { withoutCurrentMark } from '../../primitives/calls/charts/current-mark.ts'
import { asNews, asNoNews } from '../../primitives/calls/charts/no-news.ts'
import { encodeFlags, LABEL_KINDS } from '../../primitives/calls/charts/pack-labels.ts'
import { SteleError } from '../../primitives/error.ts'
import { LINKS_PROTOCOL } from '../../primitives/protocol.ts'
import type { TagMeaning } from '../../privacy/tags.ts'
import { hasProtocol } from '../charts/chart-room.ts'
import { encodeNote, keyedDigest } from '../charts/entry-note.ts'
import { isBookkeeping } from '../charts/news-rule.ts'
import { secretOf, type RecordScope } from '../charts/record-lookup.ts'
import { recordIdIn } from '../charts/record-names.ts'
import {
  instanceOf,
  resourceEntry,
  taggerOf,
  withSummaryFlags,
  type EntryContent,
  type Tagger,
} from '../charts/resource-entry.ts'
import { revokesStayCopy, stayCopySealer } from '../charts/stay-copies.ts'
import {
  latestVersion,
  readStoredChart,
  type ChartRecord,
  type PackParts,
  type StoredChart,
} from '../charts/stored-chart.ts'
import { SUMMARY_RULE } from '../charts/summary-rule.ts'
import {
  findBlockingVersion,
  hasPlace as isCoveredByVersions,
  versionsByName,
  type RemovedVersion,
} from '../charts/version-rules.ts'
import { askOnce, type SharedAnswers } from '../core/answers.ts'
import { IMPORT_DEFAULTS } from '../core/retry.ts'
import type { ChartLinks } from '../links/chart-links.ts'
import type { Linkable } from '../links/input-links.ts'
import { applyLinks, type JudgedVersion } from '../links/left-out.ts'
import { afterTombstones, findBlockedByTombstones, type Moved } from '../tombstones/consult.ts'
import { fingerprintTags } from '../tombstones/fingerprints.ts'
import {
  appendEntries,
  changeChart,
  Overtaken,
  type Appended,
  type StoredRecord,
} from './chart-writes.ts'
import { removeDisplays, type WithoutDisplays } from './input-names.ts'
import type { FindRefused } from './refused-names.ts'

export interface PackImportOptions {
  /** Called for each new record version, once it is visible. */
  readonly onStored: (resource: FhirResource, stored: StoredRecord) => void
  /** Called for each resource that stays out because its record was withdrawn or erased. */
  readonly onClosed?: ((resource: FhirResource, state: RemovedVersion['state']) => void) | undefined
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
  /** It tells readers nothing that the hospital had not stored, as after a rereading. */
  readonly isRestated?: boolean
  /** It is a Patient, which the custodian merges into the stored one. */
  readonly joins?: 'create' | 'update'
  /** The types of other records that it may change, as a cancellation does. Default: all. */
  readonly mayChange?: readonly string[]
  /** The sender's own `meta.lastUpdated`, or empty, where the gateway has replaced it. */
  readonly sentUpdated?: string
  /** The sealed id that its sender chose, which goes into its descriptor. */
  readonly aliasMemo?: string
  readonly moreTags?: readonly TagMeaning[]
}

export type ResourceDraft = PlannedResource & WrittenResource

interface EntryMaker {
  readonly tagOf: Tagger
  entryOf(resource: WrittenResource, resolve: Resolver, by?: Authorship): EntryContent
}

/**
 * Returns the maker of a chart's entries. The preview and all attempts of a write share it, so that
 * each tag and entry is made once.
 */
export const entryMakerOf = (
  parts: SharedAnswers,
  { subject, tags, source }: RecordScope,
): EntryMaker =>
  askOnce(parts, `entries ${toHex(subject)}`, (): EntryMaker => {
    const tagOf = taggerOf(tags)
    const fingerprintKey = fingerprintKeyOf(tags)
    const entryCache = new WeakMap<FhirResource, EntryContent>()
    return {
      tagOf,
      entryOf(resource, resolve, by) {
        if (!entryCache.has(resource)) {
          const entry = resourceEntry(resource, { source, tagOf, resolve, by: resource.by ?? by })
          const fingerprints = fingerprintTags(fingerprintKey, resource)
          entryCache.set(resource, { ...entry, tags: [...entry.tags, ...fingerprints] })
        }
        return entryCache.get(resource)!
      },
    }
  })

export interface NewVersion extends Pick<EntryInput, 'record' | 'version'> {
  readonly known: KnownResource
  /** It is the first packed version of a record that began in format 1. */
  readonly continues: boolean
  /** It tells readers nothing new. */
  readonly isNoNews: boolean
  /**
   * When the source changed it. This is never in the future, or a source whose clock was once ahead
   * would block its own corrections.
   */
  readonly changedMs: number | undefined
}

export interface VersionPlan {
  /** The first new version of each record, then the second, because a pack holds only one. */
  readonly versions: readonly NewVersion[]
  readonly links: ChartLinks<FhirResource>
  /** The resources that stay out because a withdrawn or erased record blocks them. */
  readonly closed: readonly {
    readonly resource: FhirResource
    readonly state: RemovedVersion['state']
  }[]
}

/** Works out which resources become new versions. The same input and chart give the same plan. */
export async function planVersions(
  chart: StoredChart,
  scope: RecordScope,
  resources: readonly KnownResource[],
  nowMs: number,
): Promise<VersionPlan> {
  const records = versionsByName(resources).map((versions, at) => ({
    at,
    versions,
    found: chart.find(scope, versions[0]!),
  }))
  const parts = {
    chart,
    scope,
    nowMs,
    barred: await findBlockedByTombstones(chart, scope, resources),
  }
  const judged: JudgedVersion[][] = records.map(() => [])
  await forEachBounded(records, IMPORT_DEFAULTS.atOnce, async ({ at, versions, found }) => {
    judged[at] = await judgeVersions(versions, found, parts)
  })
  const { links, toStore, closed } = applyLinks(chart, scope, judged.flat())
  return {
    versions: numberVersions(toStore, links, nowMs),
    links,
    closed: [...closed].map(([resource, state]) => ({ resource, state })),
  }
}

interface JudgingParts {
  readonly chart: StoredChart
  readonly scope: RecordScope
  readonly nowMs: number
  /** The resources that a tombstone keeps out. */
  readonly barred: Awaited<ReturnType<typeof findBlockedByTombstones>>
}

/** The source's time of change, if it gives one, but no later than now. */
function clampChangedMs({ changedMs }: FhirResource, nowMs: number): number | undefined {
  if (!changedMs) return changedMs
  return Math.min(changedMs, nowMs)
}

/** Compares each version that an input has of one record with the stored ones and those before it. */
async function judgeVersions(
  versions: readonly KnownResource[],
  found: ChartRecord,
  { chart, scope, nowMs, barred }: JudgingParts,
): Promise<JudgedVersion[]> {
  const judged: JudgedVersion[] = []
  for (const [at, known] of versions.entries()) {
    const { resource } = known
    const { onlyAfter = latestVersion(found), isChange }: WrittenResource = resource
    if (onlyAfter !== latestVersion(found)) {
      // The next version may be this one, from an attempt whose response was lost. Any other means
      // that another writer came first.
      if (!(await isStored(chart, scope, known, onlyAfter + 1))) throw new Overtaken()
      judged.push({ known, found, verdict: 'not needed' })
      continue
    }
    const stored = chart.compare(scope, found, known, resource.isCurrent)
    const plannedBefore = judged
      .filter(({ verdict }) => verdict === 'new')
      .map(({ known: earlier }) => ({
        level: earlier.resource.confidentiality,
        isSame: async () => earlier.digest === known.digest,
        findKeys: async () => timeOf(clampChangedMs(earlier.resource, nowMs)),
      }))
    const history = [...stored.live, ...plannedBefore]
    // A resource that is known to be current is compared with the newest version only.
    const compared = resource.isCurrent === true ? history.slice(-1) : history
    const current = {
      confidentiality: resource.confidentiality,
      ...timeOf(clampChangedMs(resource, nowMs)),
    }
    // Revoking a stay's copy for studies makes a new version of the same content, as a higher level does.
    const revokesStay =
      revokesStayCopy(scope.tags, resource, found.packed.at(-1)) &&
      (await stored.live.at(-1)?.isSame())
    const isLast = at === versions.length - 1
    const needsVersion = isChange || revokesStay
    const isCovered = !needsVersion && (await isCoveredByVersions(current, compared, isLast))
    // A withdrawn or erased version of its own record may keep it out, and so may another
    // record's tombstone.
    const blockingVersion = isCovered
      ? undefined
      : await findBlockingVersion(resource, stored.closed, nowMs)
    const removalState = blockingVersion?.state ?? barred.get(known)
    if (removalState !== undefined) judged.push({ known, found, verdict: removalState })
    else if (isCovered) judged.push({ known, found, verdict: 'not needed' })
    else {
      // The same content needs a new version if its level has risen.
      const hasSameContent = !isChange && (await history.at(-1)?.isSame()) === true
      judged.push({ known, found, verdict: 'new', hasSameContent })
    }
  }
  return judged
}

/** Gives the new versions their numbers, and returns them in the order of `VersionPlan.versions`. */
function numberVersions(
  toStore: readonly JudgedVersion[],
  links: ChartLinks<FhirResource>,
  nowMs: number,
): NewVersion[] {
  const rounds: NewVersion[][] = []
  const versionsPerRecord = new Map<string, number>()
  for (const { known, found, hasSameContent = false } of toStore) {
    const { record, original, packed } = found
    // Counted by record, because two names can lead to one record of release 0.1.0.
    const round = versionsPerRecord.get(toHex(record)) ?? 0
    versionsPerRecord.set(toHex(record), round + 1)
    const continues = round === 0 && original !== undefined && packed.length === 0
    const version = latestVersion(found) + round + 1
    rounds[round] ??= []
    const changedMs = clampChangedMs(known.resource, nowMs)
    const { isRestated = false }: WrittenResource = known.resource
    const isNoNews = isRestated || hasSameContent || isBookkeeping(known.resource)
    rounds[round].push({ known, record, version, continues, changedMs, isNoNews })
  }
  // An original message or document stands for the versions that its records have by then, so it is
  // sorted after them.
  const rank = ({ known }: NewVersion): number => (links.input.made.has(known.resource) ? 1 : 0)
  return rounds.flatMap((round) => round.sort((a, b) => rank(a) - rank(b)))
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
  const lastPlan = answers?.get('plan') as LastPlan | undefined
  const isSame =
    lastPlan?.chart === chart &&
    lastPlan.resources.length === resources.length &&
    lastPlan.resources.every(({ resource }, at) => resource === resources[at]!.resource)
  if (isSame) return lastPlan.plan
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
  const thatVersion = {
    record,
    original: undefined,
    packed: packed.filter((each) => each.version === version),
  }
  const [liveVersion] = chart.compare(scope, thatVersion, resource).live
  if (liveVersion === undefined) return false
  return (await liveVersion.isSame()) === true
}

const timeOf = (changedMs: number | undefined): { readonly changedMs?: number } =>
  changedMs === undefined ? {} : { changedMs }

type PlannedEntry = EntryInput & Pick<NewVersion, 'known'>

/**
 * Makes the entries for what the chart lacks of the resources. An incomplete import goes on where
 * it stopped.
 */
export async function planEntries(
  chart: StoredChart,
  scope: RecordScope,
  resources: readonly KnownResource[],
  options: PackImportOptions,
): Promise<Appended<PlannedEntry> & Pick<VersionPlan, 'closed'>> {
  const { onStored, onProgress, resolve: resolveOutside } = options
  const resolveInInput = resolverOf(resources.map(({ resource }) => resource))
  const resolve: Resolver = (reference) => resolveInInput(reference) ?? resolveOutside?.(reference)
  const plan = await planOnce(chart, scope, resources)
  // A resource that was checked against a version, and is now kept out, must be checked again.
  if (plan.closed.some(({ resource }) => 'onlyAfter' in resource)) throw new Overtaken()
  const withoutDisplays = await removeDisplays(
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
    entries: await buildEntries(chart, scope, plan, withoutDisplays, { ...options, resolve }),
    importId: (entries, revision) => deriveImportId(scope, revision, entries),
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

/** Builds the entries of a plan's new versions, with their notes, tags and links. */
async function buildEntries(
  chart: StoredChart,
  scope: RecordScope,
  plan: VersionPlan,
  withoutDisplays: ReadonlyMap<FhirResource, WithoutDisplays>,
  { resolve, by, describe }: PackImportOptions & { readonly resolve: Resolver },
): Promise<readonly PlannedEntry[]> {
  const { parts } = chart
  const { tagOf, entryOf } = entryMakerOf(parts, scope)
  const withStayCopy = stayCopySealer(scope.tags, parts.client.random)
  const unlinked = plan.versions.map(({ changedMs, isNoNews, ...version }) => {
    const { resource, digest } = version.known
    const { content, marks = [] } = withoutDisplays.get(resource) ?? {}
    const value = content ? keyedDigest(scope.tags, fromHex(digest)) : fromHex(digest)
    const note = encodeNote({
      content: { kind: 'digest', value },
      changedMs: changedMs === undefined ? null : BigInt(Math.trunc(changedMs)),
    })
    const entry = entryOf(resource, resolve, by)
    const stored = chart.byId(version.record)
    const tags = withFirstTags(entry.tags, stored, version.known, tagOf)
    // A resource without an id gets a tag from its record id, by which a patient can share it
    // alone.
    const hasId = Boolean(resource.id ?? fullUrlOf(resource))
    const recordTag = hasId ? [] : scope.tags.padding(version.record).slice(0, 1)
    const allTags = [...tags, ...recordTag, ...new Set(marks.map(tagOf))]
    const plain = {
      ...entry,
      content: content ?? entry.content,
      tags: isNoNews ? asNoNews(allTags) : asNews(allTags),
      ...version,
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
  // An earlier protocol would not index the links, so they are left off there. The custodian adds
  // them after the vote.
  const hasLinks = linked.some(({ tags }, at) => tags !== unlinked[at]!.tags)
  const entries = hasLinks && (await hasProtocol(parts.client, LINKS_PROTOCOL)) ? linked : unlinked
  return withSummaryFlags(entries)
}

/**
 * Adds the tags of a record's first version, if that had an id which is no longer known. A
 * patient's rule may name the record by that id, and its tag cannot be told from the others.
 */
function withFirstTags(
  tags: readonly Uint8Array[],
  { packed: [first] }: ChartRecord,
  { name, resource: { resourceType, id, otherNames } }: KnownResource,
  tagOf: Tagger,
): readonly Uint8Array[] {
  if (first === undefined || recordIdIn(name) === undefined) return tags
  const ownName = `${resourceType}/${id}`
  const firstVersionTags = new Set(withoutCurrentMark(tagsOf(first)).map(toHex))
  const names = [ownName, ...(otherNames?.[ownName] ?? [])]
  if (names.some((each) => firstVersionTags.has(toHex(tagOf(instanceOf(each)))))) return tags
  // The tag of the summary's rule held for the first version only, so it is not carried on.
  firstVersionTags.delete(toHex(tagOf(SUMMARY_RULE)))
  return [...new Set([...tags.map(toHex), ...firstVersionTags])].map(fromHex)
}

/**
 * Derives an import's id from all that decides how its entries divide into packs. It is keyed,
 * because the ledger shows it.
 */
function deriveImportId(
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
