/**
 * Takes the displays of other records out of the resources of one write, so that a reference cannot
 * reveal a record that its reader may not open (ADR 0145). A display is the `Reference.display` of
 * FHIR, and a title is the name that a reader of the record can take from the record itself.
 *
 * A display goes only if its record can give a reader the name, or is withdrawn or erased. Any
 * other is stored as it came, and `custodian/links/stored-names.ts` deals with it once its record
 * is there.
 */
import type { Authorship } from '../../client/packs/descriptor.ts'
import { identifierKey } from '../../custodian-api/patients/patient-identity.ts'
import { TITLES_PER_REQUEST } from '../../custodian-api/requests/limits.ts'
import {
  findNamedReferences,
  hasPrivateName,
  type NamedReference,
} from '../../interop/fhir/displays.ts'
import { titleOf, type Resolver } from '../../interop/fhir/facets.ts'
import type { FhirResource } from '../../interop/fhir/fhir-resource.ts'
import type { JsonObject } from '../../interop/fhir/json.ts'
import type { KnownResource } from '../../interop/fhir/record.ts'
import { areTwoServers, fullName, indexReferences } from '../../interop/fhir/references.ts'
import { identifiersOf } from '../../interop/fhir/search.ts'
import { equalBytes, fromHex, toHex } from '../../primitives/bytes.ts'
import { firstHalf } from '../../primitives/calls/charts/pack-labels.ts'
import { memoize } from '../../primitives/collections/memoize.ts'
import { createTagDictionary, type TagMeaning } from '../../privacy/tags.ts'
import { everTagged } from '../charts/log-index.ts'
import type { RecordScope } from '../charts/record-lookup.ts'
import { taggerOf, writtenBy } from '../charts/resource-entry.ts'
import { readStoredChart, type StoredChart } from '../charts/stored-chart.ts'
import { retry } from '../core/retry.ts'
import { citableNames } from '../links/input-links.ts'
import { UNKNOWN_RECORD, withPlaceholders, type NamedRecord } from '../links/placeholders.ts'
import { hasErasedChart } from '../tombstones/consult.ts'
import { parseResource } from '../tombstones/fingerprints.ts'
import {
  awaitsRecord,
  findInAccounts,
  KEEPS_DISPLAY,
  NamedTargets,
  type StoredTarget,
} from './named-targets.ts'
import type { FindRefused } from './refused-names.ts'

/**
 * The most missing records that one version is tagged with. Further missing records are left to the
 * custodian's next pass.
 */
const AWAITED_MAX = 16

export interface NamingInput {
  readonly chart: StoredChart
  readonly scope: RecordScope
  /** All resources of the write, also the unchanged ones. */
  readonly resources: readonly KnownResource[]
  /** Those that stay out, because they were withdrawn or erased. */
  readonly closed: ReadonlySet<FhirResource>
  /** Also knows the resources that were left out before, such as practitioners. */
  readonly resolve: Resolver
  /** If the patient forbids collecting something, a missing record may be a refused one. */
  readonly findRefused: FindRefused | undefined
  /** The tags of a resource's links. An original opens only with the records that they list. */
  readonly findLinks: (resource: FhirResource) => readonly Uint8Array[]
  readonly by: Authorship | undefined
}

export interface WithoutDisplays {
  /** Undefined if the resource is stored as it came. */
  readonly content: Uint8Array | undefined
  /** Further tags, if it keeps a display. */
  readonly marks: readonly TagMeaning[]
}

type AuthoredResource = FhirResource & { readonly by?: Authorship }

/**
 * What a reference leads to, which decides whether its display goes. It goes for `replace`, and for
 * `stored` if the custodian finds that the record has a title. For `not found`, it goes if the
 * record may have been erased or refused.
 */
type Outcome =
  | { readonly kind: 'not clinical' | 'uncertain' | 'not found' }
  | { readonly kind: 'replace' | 'untitled'; readonly record: Uint8Array }
  | ({ readonly kind: 'stored' } & StoredTarget)

/** Returns what to store for each of `toStore` that names another record. */
export async function removeDisplays(
  input: NamingInput,
  toStore: readonly AuthoredResource[],
): Promise<Map<FhirResource, WithoutDisplays>> {
  const withDisplays = toStore.flatMap((resource) => {
    if (resource.resourceType === 'Binary') return []
    const json = parseResource(resource)
    const references = findNamedReferences(json)
    return references.length === 0 ? [] : [{ resource, json, references }]
  })
  const results = new Map<FhirResource, WithoutDisplays>()
  if (withDisplays.length === 0) return results

  const judge = outcomeFinder(input, await openAccounts(input))
  const judged = withDisplays.map(({ resource, json, references }) => {
    const linkedKeys = new Set(input.findLinks(resource).map(toHex))
    // A resource opens only with the records that it is linked to, so their displays may stay.
    const isLinked = (outcome: Outcome): boolean =>
      'record' in outcome && linkedKeys.has(toHex(firstHalf(outcome.record)))
    const outcomes = references
      .map((named) => ({ ...named, ...judge(named, resource) }))
      .filter((each) => each.kind !== 'not clinical' && !isLinked(each))
    return { resource, json, outcomes }
  })
  const storedTargets = judged.flatMap(({ outcomes }) =>
    outcomes.filter((each) => each.kind === 'stored'),
  )
  const titledIds = await findTitled(input.chart, storedTargets)
  const notFound = judged.flatMap(({ outcomes }) =>
    outcomes.filter(({ kind }) => kind === 'not found'),
  )
  const refused = await findErasedOrRefused(input, notFound)
  for (const each of judged) results.set(each.resource, replaceDisplays(each, titledIds, refused))
  return results
}

/**
 * Of the references that lead to no record, returns those that may mean an erased or refused one.
 */
async function findErasedOrRefused(
  input: NamingInput,
  notFound: readonly NamedReference[],
): Promise<ReadonlySet<NamedReference> | undefined> {
  // The ids of an erased chart's records are gone, so any missing record may be one of them.
  const mayBeErased = notFound.length > 0 && (await hasErasedChart(input.chart, input.scope))
  if (mayBeErased) return new Set(notFound)
  return input.findRefused?.(notFound)
}

interface JudgedResource {
  readonly resource: FhirResource
  readonly json: JsonObject
  readonly outcomes: readonly (NamedReference & Outcome)[]
}

/** Puts placeholders for the displays that can go, and tags the resource if any others stay. */
function replaceDisplays(
  { resource, json, outcomes }: JudgedResource,
  titledIds: ReadonlySet<string>,
  refused: ReadonlySet<NamedReference> | undefined,
): WithoutDisplays {
  const replaced = outcomes.flatMap((each): NamedRecord[] => {
    if (refused?.has(each)) return [{ ...each, record: UNKNOWN_RECORD }]
    if (!('record' in each)) return []
    return each.kind === 'replace' || titledIds.has(toHex(each.record)) ? [each] : []
  })
  const missing = outcomes.filter(
    (each) => !('record' in each) && each.reference && !refused?.has(each),
  )
  const awaited = missing.slice(0, AWAITED_MAX).map(({ reference }) => awaitsRecord(reference))
  return {
    content: replaced.length > 0 ? withPlaceholders(resource.bytes, json, replaced) : undefined,
    marks: replaced.length < outcomes.length ? [KEEPS_DISPLAY, ...awaited] : [],
  }
}

/** Whether any version in the chart was stored with a display that may have to go later. */
export const keepsDisplays = ({ log }: StoredChart, { tags }: RecordScope): boolean =>
  everTagged(log, tags.tagOf(KEEPS_DISPLAY)).length > 0

/** Whether a stored version has the display of one of these new records. */
export function areDisplayedEarlier(
  { log }: StoredChart,
  { tags }: RecordScope,
  resources: readonly FhirResource[],
): boolean {
  const tagOf = taggerOf(tags)
  const isUsed = (meaning: TagMeaning): boolean => everTagged(log, tagOf(meaning)).length > 0
  return isUsed(KEEPS_DISPLAY) && resources.flatMap(citableNames).map(awaitsRecord).some(isUsed)
}

/**
 * Returns a finder of records for the chart, and then one for each chart that is merged with it.
 */
async function openAccounts({ chart, scope }: NamingInput): Promise<NamedTargets[]> {
  const { parts, log } = chart
  const accounts = [new NamedTargets(log, scope.tags)]
  for (const subject of (log.merged ?? []).map(fromHex)) {
    if (equalBytes(subject, scope.subject)) continue
    const tagKey = await retry(parts.client, async () => parts.custodian.tagKey?.(subject))
    // An erased account has no tag key, and its records are then found by their ids alone.
    const tags = tagKey ? createTagDictionary(tagKey) : scope.tags
    accounts.push(new NamedTargets((await readStoredChart(parts, subject)).log, tags))
  }
  return accounts
}

/**
 * Returns a function that says what a reference leads to. It looks among the resources of the same
 * write first, and then in the stored charts.
 */
function outcomeFinder(
  { chart, scope, resources, closed: keptOut, resolve, by }: NamingInput,
  accounts: readonly NamedTargets[],
): (named: NamedReference, from: AuthoredResource) => Outcome {
  const findInInput = inputFinder(resources)
  const judgeInInput = memoize((known: KnownResource): Outcome => {
    const { resource } = known
    if (!hasPrivateName(resource.resourceType)) return { kind: 'not clinical' }
    const hasTitle = titleOf(resource.resourceType, parseResource(resource)) !== undefined
    const { record } = chart.find(scope, known)
    return { kind: hasTitle || keptOut.has(resource) ? 'replace' : 'untitled', record }
  })
  return (named, from) => {
    const inInput = findInInput(named, from)
    if (inInput !== undefined) return judgeInInput(inInput)
    // A reference that states no type takes it from the "Type/id" to which it resolves.
    const type = named.type ?? resolve(named.reference)?.split('/')[0]
    if (type !== undefined && !hasPrivateName(type)) return { kind: 'not clinical' }

    const author = from.by ?? by
    const account = author?.writerAccount
    const writer = account ? writtenBy(account) : ({ kind: 'source', ...scope.source } as const)
    const [target] = findInAccounts(accounts, named, { writer, fullUrl: from.reference })
    if (target === undefined) return { kind: 'not found' }
    if (!target.isCertain) return { kind: 'uncertain' }
    if (target.entry.state !== 'live') return { kind: 'replace', record: target.record }
    return { kind: 'stored', ...target }
  }
}

/** Returns a function that finds the resource of the same write that a reference means. */
function inputFinder(
  resources: readonly KnownResource[],
): (named: NamedReference, from: FhirResource) => KnownResource | undefined {
  const indexOf = indexReferences(
    resources.map(({ resource: { reference, resourceType, id } }) => ({
      reference,
      resourceType,
      resource: { id },
    })),
  )
  const byIdentifier = memoize((all: readonly KnownResource[]) => {
    const pairs = all.flatMap((known) =>
      identifiersOf(parseResource(known.resource)['identifier']).map((each) => ({ known, each })),
    )
    return Map.groupBy(pairs, ({ each }) => identifierKey(each))
  })
  return ({ reference, identifier, type }, from) => {
    const targetName = fullName(reference, from.reference)
    const position = indexOf(targetName)
    const found = position === undefined ? undefined : resources[position]
    if (found !== undefined && !areTwoServers(targetName, found.resource.reference)) return found
    // Otherwise its identifier decides, if exactly one other resource of that type has it.
    if (identifier === undefined) return undefined
    const matches = (byIdentifier(resources).get(identifierKey(identifier)) ?? [])
      .map(({ known }) => known)
      .filter(({ resource }) => resource !== from)
      .filter(({ resource }) => type === undefined || type === resource.resourceType)
    return matches.length === 1 ? matches[0] : undefined
  }
}

/** Returns the ids, in hex, of those that have a name of their own. Only the custodian can tell. */
async function findTitled(
  { parts: { client, custodian } }: StoredChart,
  targets: readonly StoredTarget[],
): Promise<Set<string>> {
  const titledIds = new Set<string>()
  for (const [subject, accountTargets] of Map.groupBy(targets, (each) => toHex(each.subject))) {
    const ids = [...new Set(accountTargets.map(({ record }) => toHex(record)))].map(fromHex)
    for (let at = 0; at < ids.length; at += TITLES_PER_REQUEST) {
      const asked = { subject: fromHex(subject), records: ids.slice(at, at + TITLES_PER_REQUEST) }
      const found = await retry(client, async () => custodian.titledRecords?.(asked) ?? [])
      for (const record of found) titledIds.add(toHex(record))
    }
  }
  return titledIds
}
