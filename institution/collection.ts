/** Finds what a patient has forbidden to collect, so that it is left out before anything is kept. */
import type { Client } from '../client/create-client.ts'
import { directivesIfAny } from '../client/directives/stored.ts'
import { resolverOf, type Resolver } from '../interop/fhir/facets.ts'
import type { PlannedResource } from '../interop/fhir/plan.ts'
import { toHex } from '../primitives/bytes.ts'
import { directiveMatcher } from '../primitives/calls/directive-matcher.ts'
import { encodeFlags, LABEL_KINDS } from '../primitives/calls/pack-labels.ts'
import type { EntryFlags, LabelKind } from '../primitives/calls/pack-labels.ts'
import { errorCode, SteleError } from '../primitives/error.ts'
import { askOnce, type SharedAnswers } from './answers.ts'
import { EarlierLabels } from './earlier-labels.ts'
import type { Institution } from './institution.ts'
import type { RecordScope } from './record-lookup.ts'
import { resourceEntry, taggerOf, typeAndCodes } from './resource-entry.ts'
import { retry } from './retry.ts'

type Labels = Pick<EntryFlags, 'class' | 'confidentiality'> & {
  readonly tags: readonly Uint8Array[]
}
type Refusal = (labels: Labels, kinds: readonly LabelKind[]) => boolean

/** Decides as the ledger will. Undefined if no directive of the patient names `collect`. */
async function refusalOf(
  { client, member }: { readonly client: Client; readonly member: number },
  patient: Uint8Array,
): Promise<Refusal | undefined> {
  const listed = await retry(client, () =>
    directivesIfAny(client, { patient, consistency: 'linearizable' }),
  ).catch((error: unknown) => {
    // Another institution's patient: the ledger will decide.
    if (errorCode(error) !== 'RPC_NOT_FOUND') throw error
    return []
  })
  const directives = listed
    .flatMap(({ status, terms }) => (status === 'active' ? [terms] : []))
    .filter(({ rules }) => rules.some(({ actions }) => actions.includes('collect')))
  if (directives.length === 0) return undefined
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

export const collectionRule = (
  parts: Pick<Institution, 'client' | 'member'> & SharedAnswers,
  patient: Uint8Array,
): Promise<Refusal | undefined> =>
  askOnce(parts, `collection ${toHex(patient)}`, () => refusalOf(parts, patient))

/** The resources that may be stored in this format. It changes nothing at the custodian. */
export async function collectable(
  parts: Pick<Institution, 'client' | 'door' | 'member'> & SharedAnswers,
  scope: RecordScope,
  resources: readonly PlannedResource[],
  { format, resolve: outer }: { readonly format: 1 | 2; readonly resolve: Resolver },
): Promise<readonly PlannedResource[]> {
  const isRefused = await collectionRule(parts, scope.subject)
  if (isRefused === undefined) return resources
  const tagOf = taggerOf(scope.tags)
  const labelling = { source: scope.source, tagOf, resolve: resolverAmong(resources, outer) }
  // A resource takes on the topic of what it cites, also in an earlier import.
  const final = await new EarlierLabels(scope, parts).preview(resources)
  return resources.filter((_, at) => {
    const resource = final[at]!
    if (format === 2) return !isRefused(resourceEntry(resource, labelling), LABEL_KINDS)
    const { resourceType, codes, class: coarse, confidentiality } = resource
    const tags = typeAndCodes(resourceType, codes).map(tagOf)
    return !isRefused({ class: coarse, confidentiality, tags }, ['type'])
  })
}

/** Resolves references among `resources`, including those that are then left out. */
export function resolverAmong(resources: readonly PlannedResource[], outer: Resolver): Resolver {
  const own = resolverOf(resources)
  return (reference) => own(reference) ?? outer(reference)
}

/** For one file. `kinds` are the labels that were looked for. Throws `COLLECTION_REFUSED`. */
export async function requireCollectable(
  parts: { readonly client: Client; readonly member: number },
  subject: Uint8Array,
  labels: Labels,
  kinds: readonly LabelKind[],
): Promise<void> {
  if ((await refusalOf(parts, subject))?.(labels, kinds) !== true) return
  throw new SteleError({
    code: 'COLLECTION_REFUSED',
    message:
      'the patient has forbidden the collection of data that this file holds or may hold; nothing was stored',
  })
}
