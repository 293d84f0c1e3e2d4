/** Finds what a patient has forbidden to collect, so that it is left out before anything is kept. */
import type { Client } from '../../client/create-client.ts'
import { collectPages } from '../../client/pages.ts'
import { resolverOf, type Resolver } from '../../interop/fhir/facets.ts'
import { withMessageCodes } from '../../interop/fhir/originals.ts'
import type { PlannedResource } from '../../interop/fhir/import/plan.ts'
import { equalBytes, fromHex, toHex } from '../../primitives/bytes.ts'
import { directiveMatcher } from '../../primitives/calls/directives/directive-matcher.ts'
import {
  directiveTerms,
  type DirectiveTerms,
} from '../../primitives/calls/directives/directives.ts'
import { encodeFlags, LABEL_KINDS } from '../../primitives/calls/charts/pack-labels.ts'
import type { EntryFlags, LabelKind } from '../../primitives/calls/charts/pack-labels.ts'
import { decode } from '../../primitives/codec.ts'
import { errorCode, SteleError } from '../../primitives/error.ts'
import { createTagDictionary } from '../../privacy/tags.ts'
import { askOnce, type SharedAnswers } from '../core/answers.ts'
import { EarlierLabels } from './earlier-labels.ts'
import type { Institution } from '../core/institution.ts'
import { InputLinks } from '../links/input-links.ts'
import { otherAccounts } from '../charts/merged-charts.ts'
import type { RecordScope } from '../charts/record-lookup.ts'
import { resourceEntry, taggerOf, typeAndCodes, type Tagger } from '../charts/resource-entry.ts'
import { isBatchingReads } from '../charts/row-rounds.ts'
import { askedChart, readStoredChart } from '../charts/stored-chart.ts'
import { retry } from '../core/retry.ts'
import { withErasedLevels } from './erased-levels.ts'

type Labels = Pick<EntryFlags, 'class' | 'confidentiality'> & {
  readonly tags: readonly Uint8Array[]
}
type IsForbidden = (labels: Labels, kinds: readonly LabelKind[]) => boolean

interface Asker extends SharedAnswers {
  readonly client: Client
  readonly member: number
}

/**
 * A patient's limits on collection. Each rule goes by the tags of `owner`: the patient's account,
 * or one that is merged with it.
 */
export type Rules = readonly { readonly owner: Uint8Array; readonly isRefused: IsForbidden }[]

/**
 * The errors that mean that no directives can be listed: the network has none yet, or the patient
 * is another institution's. The ledger then decides alone.
 */
const NO_DIRECTIVES_LISTED = ['UPGRADE_VOTE_MISSING', 'RPC_METHOD_UNKNOWN', 'RPC_NOT_FOUND']

type OwnedTerms = DirectiveTerms & { readonly owner: string }

const decodeTerms = ({ patient, terms }: Record<'patient' | 'terms', string>): OwnedTerms => ({
  owner: patient,
  ...decode(directiveTerms, fromHex(terms)),
})

/** Fetches a patient's directives that are in force, including those of merged accounts. */
export async function directivesOf({ client }: Asker, subject: Uint8Array): Promise<OwnedTerms[]> {
  const patient = toHex(subject)
  let inherited: readonly { patient: string; terms: string }[] = []
  const ownDirectives = await retry(client, () =>
    collectPages(async (page) => {
      const asked = { ...page, patient, consistency: 'linearizable' } as const
      const answer = await client.callSigned('consent_directives', asked)
      inherited = answer.inherited ?? []
      return answer
    }),
  ).catch((error: unknown) => {
    if (!NO_DIRECTIVES_LISTED.includes(errorCode(error) ?? '')) throw error
    return []
  })
  return ownDirectives
    .filter(({ status, keepsLimits }) => status === 'active' || keepsLimits)
    .map(({ terms }) => ({ patient, terms }))
    .concat(inherited)
    .map(decodeTerms)
}

/** Returns the directives that came with the chart, if the client batches its reads of charts. */
async function directivesWithChart(
  parts: Asker,
  subject: Uint8Array,
): Promise<OwnedTerms[] | undefined> {
  if (!isBatchingReads(parts.client)) return undefined
  const chart = await askedChart(parts, subject)
  return chart?.log.collection?.map(decodeTerms)
}

/** Reads the directives that limit collection, and makes one rule for each account that has any. */
async function readRules(parts: Asker, subject: Uint8Array): Promise<Rules> {
  const inForce =
    (await directivesWithChart(parts, subject)) ?? (await directivesOf(parts, subject))
  const collectionLimits = inForce.filter(({ rules }) =>
    rules.some(({ actions }) => actions.includes('collect')),
  )
  return [...Map.groupBy(collectionLimits, ({ owner }) => owner)].map(([owner, directives]) => ({
    owner: fromHex(owner),
    isRefused: refusalOf(parts, directives),
  }))
}

/**
 * Returns a test of whether the directives forbid collecting a record. It decides as the ledger
 * will.
 */
export function refusalOf(
  { client, member }: Asker,
  directives: readonly DirectiveTerms[],
): IsForbidden {
  const account = client.signer().id
  const matcher = directiveMatcher(directives, {
    timeMs: BigInt(client.nowMs()),
    action: 'collect',
    purpose: 'TREAT',
    localPurpose: null,
    declared: false,
    scope: 'all',
    requester: { account, member, role: undefined, specialty: undefined, groups: [] },
  })
  return ({ tags, class: coarse, confidentiality }, kinds) => {
    const flags = [encodeFlags({ class: coarse, confidentiality, summary: false, internal: false })]
    const labels = {
      kinds: [...kinds],
      tags: [...tags],
      keys: [],
      flags,
      indexes: [[...tags.keys()]],
    }
    return matcher.rulingsOn({ labels, at: 0 }).some(({ effect }) => effect === 'deny')
  }
}

/** Reads a patient's limits on collection, once for each write. */
export const collectionRule = (
  parts: Pick<Institution, 'client' | 'member'> & SharedAnswers,
  patient: Uint8Array,
): Promise<Rules> => askOnce(parts, `collection ${toHex(patient)}`, () => readRules(parts, patient))

/**
 * The resources that may be stored in this format. An original of a forbidden record is left out
 * too, and so is a file that only such records cite. It changes nothing at the custodian.
 */
export async function collectable(
  parts: Pick<Institution, 'client' | 'custodian' | 'member'> & SharedAnswers,
  scope: RecordScope,
  resources: readonly PlannedResource[],
  { format, resolve: outer }: { readonly format: 1 | 2; readonly resolve: Resolver },
): Promise<readonly PlannedResource[]> {
  const rules = await collectionRule(parts, scope.subject)
  if (rules.length === 0) return resources
  const resolve = resolverAmong(resources, outer)
  // A resource takes on the topic of what it cites, also in an earlier import. So the rules are
  // tested on the labels that it would be stored with.
  const others = format === 2 ? await otherAccounts(parts, scope.subject) : []
  const chart = format === 2 ? await readStoredChart(parts, scope.subject) : undefined
  const citing = chart ? await withErasedLevels(chart, scope, resources) : resources
  const asStored = await new EarlierLabels(scope, parts, others).preview(citing)
  // For each rule, a list that says of each resource whether the rule forbids it.
  const refusalsByRule = rules.map(async ({ owner, isRefused }) => {
    const tagOf = await taggerFor(parts, scope, owner)
    const labelling = { source: scope.source, tagOf, resolve }
    return asStored.map((resource) => {
      if (format === 2)
        return isRefused(resourceEntry(withMessageCodes(resource), labelling), LABEL_KINDS)
      const { resourceType, codes, class: coarse, confidentiality } = resource
      const tags = typeAndCodes(resourceType, codes).map(tagOf)
      return isRefused({ class: coarse, confidentiality, tags }, ['type'])
    })
  })
  const refused = await Promise.all(refusalsByRule)
  const forbidden = new Set(resources.filter((_, at) => refused.some((each) => each[at])))
  const following = new InputLinks(resources).following(forbidden)
  return resources.filter((each) => !forbidden.has(each) && !following.has(each))
}

/**
 * Returns the tagger for the rules of `owner`. An erased account has no tag key, and then none of
 * its tags matches.
 */
export async function taggerFor(
  { client, custodian }: Pick<Institution, 'client' | 'custodian'>,
  { subject, tags }: Pick<RecordScope, 'subject' | 'tags'>,
  owner: Uint8Array,
): Promise<Tagger> {
  const key = equalBytes(owner, subject)
    ? undefined
    : await retry(client, () => custodian.tagKey(owner))
  return taggerOf(key ? createTagDictionary(key) : tags)
}

/** Resolves references among `resources`, including those that are then left out. */
export function resolverAmong(resources: readonly PlannedResource[], outer: Resolver): Resolver {
  const resolveAmong = resolverOf(resources)
  return (reference) => resolveAmong(reference) ?? outer(reference)
}

/**
 * Throws `COLLECTION_REFUSED` if a single file may be forbidden. `kinds` are the kinds of label
 * that were looked for in it.
 */
export async function requireCollectable(
  parts: Asker,
  subject: Uint8Array,
  labels: Labels,
  kinds: readonly LabelKind[],
): Promise<void> {
  // The file has no tags of a merged account, so it may hold whatever that one refuses.
  const isForbidden = (await readRules(parts, subject)).some(({ owner, isRefused }) =>
    isRefused(labels, equalBytes(owner, subject) ? kinds : []),
  )
  if (!isForbidden) return
  throw new SteleError({
    code: 'COLLECTION_REFUSED',
    message:
      'the patient has forbidden the collection of data that this file holds or may hold; nothing was stored',
  })
}
