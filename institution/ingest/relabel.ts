/**
 * Gives packed records the labels that an import would give them now. It works from the source's
 * files, because a stored resource lacks the labels that its sender put on the bundle.
 *
 * A level is explained if one of the record's topics calls for it. A stay (an Encounter) above the
 * normal level may have a copy for studies (charts/stay-copies.ts),
 * which is revoked by taking its tag away.
 */
import { resolverOf, topicFacets } from '../../interop/fhir/facets.ts'
import type { PlannedResource } from '../../interop/fhir/import/plan.ts'
import { LEVEL_BY_SENSITIVITY, type Sensitivity } from '../../interop/fhir/sensitivity-table.ts'
import { isClosed as isAboveNormal } from '../../interop/fhir/import/tally.ts'
import { compareConfidentiality, type Confidentiality } from '../../interop/labels/verdict.ts'
import { toHex } from '../../primitives/bytes.ts'
import { flagsOf, newestOf, recordIdOf, tagsOf } from '../../primitives/calls/charts/chart-log.ts'
import type { ChartEntry } from '../../primitives/calls/charts/chart-log.ts'
import { formerLevelMark } from '../../primitives/calls/charts/former-levels.ts'
import { CONFIDENTIALITIES } from '../../primitives/calls/labels.ts'
import { decodeFlags } from '../../primitives/calls/charts/pack-labels.ts'
import { changeChart } from '../writes/chart-writes.ts'
import {
  raiseEntryLevels,
  sendLabels,
  withheld,
  type Relabelling,
} from '../writes/close-entries.ts'
import { EarlierLabels } from '../writes/earlier-labels.ts'
import type { Institution } from '../core/institution.ts'
import type { RecordScope } from '../charts/record-lookup.ts'
import { withAllergyTag } from '../charts/resource-entry.ts'
import { retry } from '../core/retry.ts'
import { hasStayCopy, revokesStayCopy, stayCopyTag } from '../charts/stay-copies.ts'
import { requireTagKey } from '../enrolment/identity-check.ts'
import { ImportRun } from '../writes/import-run.ts'
import type { ResourceDraft } from '../writes/pack-import.ts'
import { levelOf, type StoredChart } from '../charts/stored-chart.ts'
import { withErasedLevels } from '../writes/erased-levels.ts'
import { withoutCurrentMark } from '../../primitives/calls/charts/current-mark.ts'

export interface RelabelOptions {
  readonly isPreview: boolean
  /** Also lowers a level that no topic explains, which the sender or the operator may have set. */
  readonly withoutTopic: boolean
}

export interface RelabelResult {
  /** With equal levels, only the tags change. */
  readonly changed: {
    record: string
    resource: string
    from: Confidentiality
    to: Confidentiality
    /** It is a restricted stay, which is stored again with a copy for studies. */
    getsStayCopy?: true
  }[]
  /** Records that have other versions or other content, or are in format 1. */
  readonly different: number
  /** Records that only `withoutTopic` may lower. */
  readonly unexplained: number
}

const SENSITIVITIES = Object.keys(LEVEL_BY_SENSITIVITY) as Sensitivity[]

const topicTags = ({ tags }: RecordScope, of: readonly Sensitivity[]): Uint8Array[] =>
  topicFacets(of).map(tags.tagOf)

const tagSetKey = (tags: readonly Uint8Array[]): string =>
  [...new Set(tags.map(toHex))].sort().join()

/**
 * Finds the records whose only version is one of the resources, and counts those that must stay. A
 * record with several versions may owe its level to one that the files do not hold.
 */
async function matchRecords(
  chart: StoredChart,
  scope: RecordScope,
  resources: readonly PlannedResource[],
  withoutTopic: boolean,
): Promise<Omit<RelabelResult, 'changed'> & { matched: Map<ChartEntry, PlannedResource> }> {
  const levelsByTopicTag = new Map(
    SENSITIVITIES.map((each) => [toHex(topicTags(scope, [each])[0]!), LEVEL_BY_SENSITIVITY[each]]),
  )
  const matched = new Map<ChartEntry, PlannedResource>()
  let different = 0
  let unexplained = 0
  for (const resource of resources) {
    const found = chart.find(scope, resource)
    const { live } = chart.compare(scope, found, resource)
    if (live.length === 0) continue
    // The only version must be in a pack. It may repeat the single version of a format 1 record.
    const [entry, laterEntry] = found.packed
    const hasFormatOneHistory = found.original !== undefined && found.original.versions.length > 1
    const isOnlyVersion = entry !== undefined && laterEntry === undefined && !hasFormatOneHistory
    if (!isOnlyVersion || !(await live.at(-1)!.isSame())) {
      different++
      continue
    }
    const wouldFall = compareConfidentiality(resource.confidentiality, levelOf(entry)) < 0
    const isExplained = tagsOf(entry).some(
      (tag) => levelsByTopicTag.get(toHex(tag)) === levelOf(entry),
    )
    if (wouldFall && !isExplained && !withoutTopic) unexplained++
    else matched.set(entry, resource)
  }
  return { matched, different, unexplained }
}

/** The tags of the copies that the files no longer allow, as after staff have set a minimum level. */
function revokedCopies(
  chart: StoredChart,
  scope: RecordScope,
  resources: readonly PlannedResource[],
): Set<string> {
  const entries = resources.flatMap((each) => {
    const stored = chart.find(scope, each).packed.slice(-1)
    return stored.filter((entry) => revokesStayCopy(scope.tags, each, entry))
  })
  return new Set(entries.map((entry) => toHex(stayCopyTag(scope.tags, entry))))
}

interface RelabelPlan extends Pick<RelabelResult, 'changed'> {
  readonly due: Relabelling[]
  /** The restricted stays that must be stored again with a copy for studies. */
  readonly lackingCopy: ResourceDraft[]
}

/**
 * Compares each current entry's labels with those that it should have. `judged` has the matched
 * resources.
 */
function planLabels(
  chart: StoredChart,
  scope: RecordScope,
  judged: ReadonlyMap<ChartEntry, PlannedResource>,
  revoked: ReadonlySet<string>,
): RelabelPlan {
  const topics = new Set(topicTags(scope, SENSITIVITIES).map(toHex))
  const withheldTopics = topicFacets(SENSITIVITIES).map((each) => scope.tags.tagOf(withheld(each)))
  const doubts = new Set(withheldTopics.map(toHex))
  const formerLevels = new Set(CONFIDENTIALITIES.map((level) => toHex(formerLevelMark(level))))
  const replaced = new Set([...topics, ...doubts, ...formerLevels])
  const plan: RelabelPlan = { changed: [], due: [], lackingCopy: [] }
  for (const entry of chart.log.chart.entries) {
    const flags = decodeFlags(flagsOf(entry))
    if (entry.state !== 'live' || flags.internal || newestOf(entry) !== entry) continue
    // The resource with the labels that it would get today, if the files have this record.
    const todays = judged.get(entry)
    const endsDoubt = todays !== undefined && tagsOf(entry).some((tag) => doubts.has(toHex(tag)))
    const { kinds: storedKinds } = entry.labels
    const kinds = endsDoubt ? [...new Set([...storedKinds, 'topic' as const])] : storedKinds
    const record = recordIdOf(chart.log.chart, entry)
    const from = flags.confidentiality
    const to = todays === undefined ? from : todays.confidentiality
    // A matched record's topic tags are replaced with today's, and it loses the marks of ADR 0194.
    // Every record loses a revoked copy's tag.
    const tags = tagsOf(entry)
      .filter((tag) => !todays || !replaced.has(toHex(tag)))
      .filter((tag) => !revoked.has(toHex(tag)))
    tags.push(...topicTags(scope, todays?.sensitivities ?? []))
    // A restricted record needs a tag of its own, by which the patient can share it alone.
    const isRestricted = to === 'R' || to === 'V'
    if (!kinds.includes('instance') && isRestricted) tags.push(scope.tags.padding(record)[0]!)
    const next = withAllergyTag({ ...flags, confidentiality: to, record, tags, kinds }, scope.tags)

    const isSame = from === to && tagSetKey(next.tags) === tagSetKey(tagsOf(entry))
    if (!isSame) plan.due.push({ ...next, tags: withoutCurrentMark(next.tags) })
    const change = { record: toHex(record), resource: todays?.resourceType ?? '', from, to }
    const lacksStayCopy =
      todays?.stayCopy && isAboveNormal(todays) && !hasStayCopy(scope.tags, entry)
    if (lacksStayCopy) {
      // A descriptor cannot change, so the copy needs a new version of the same content.
      plan.lackingCopy.push({
        ...todays,
        isChange: true,
        isRestated: true,
        onlyAfter: entry.version,
      })
      plan.changed.push({ ...change, getsStayCopy: true })
    } else if (!isSame) plan.changed.push(change)
  }
  return plan
}

/**
 * Relabels one chart. Records that are not among `resources` keep their levels and topics. Safe to
 * repeat.
 */
export async function relabelChart(
  parts: Pick<Institution, 'client' | 'custodian' | 'member'>,
  scope: RecordScope,
  resources: readonly PlannedResource[],
  { isPreview, withoutTopic }: RelabelOptions,
): Promise<RelabelResult> {
  const labels = new EarlierLabels(scope, parts)
  const { outcome, staysLackingCopy } = await changeChart(parts, scope.subject, async (chart) => {
    const revoked = revokedCopies(chart, scope, resources)
    const { matched, different, unexplained } = await matchRecords(
      chart,
      scope,
      resources,
      withoutTopic,
    )
    const citing = await withErasedLevels(chart, scope, [...matched.values()])
    const judged = matched.size > 0 ? await labels.replace(citing, isPreview) : []
    const byEntry = new Map([...matched.keys()].map((entry, at) => [entry, judged[at]!]))
    const { changed, due, lackingCopy } = planLabels(chart, scope, byEntry, revoked)
    if (!isPreview) await sendLabels(parts, chart, due)
    return { outcome: { changed, different, unexplained }, staysLackingCopy: lackingCopy }
  })
  if (isPreview || resources.length === 0) return outcome
  if (staysLackingCopy.length > 0) {
    const { subject, source } = scope
    const tagKey = await requireTagKey(parts.custodian, subject)
    const run = new ImportRun(parts, { source, indexSoon: true }, resolverOf(resources))
    await run.storePacks({ subject, tagKey }, staysLackingCopy)
  }
  // What cites a record whose level has risen follows it.
  await raiseEntryLevels(parts, scope, await labels.listRequiredLevels(), () => {})
  await retry(parts.client, () => parts.custodian.backUp(scope.subject))
  return outcome
}
