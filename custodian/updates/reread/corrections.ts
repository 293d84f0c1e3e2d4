/** Compares a replay with the stored records, and decides which of them get a new version. */
import { isDeepStrictEqual } from 'node:util'
import { deniedBy } from '../../../clinical/denials.ts'
import { textAt, textsAt, valuesAt } from '../../../clinical/json.ts'
import { asObject } from '../../../interop/fhir/json.ts'
import { codeOf, idOf, statusConcept, typeOf } from '../../../interop/updates/elements.ts'
import { isFixed } from '../../../interop/updates/keys.ts'
import { factsOf, isActive } from '../../../interop/updates/lists.ts'
import { ALL_FIELDS, stampOf } from '../../../interop/updates/merge.ts'
import { stateOf, withState } from '../../../interop/updates/state.ts'
import type { Resource } from '../../../interop/updates/view.ts'
import { groupBy } from '../../../primitives/group-by.ts'
import { listOf, type Original, type Replay } from './replay.ts'

export const LEFT_REASONS = {
  edited: 'it, or a record that came with it, was changed by another route',
  incomplete: 'an original is missing, partial or unreadable',
  closed: 'it goes with data that is erased, withdrawn or not to be collected',
  refused: 'the patient has refused a record that would be joined or divided',
  settings: "its sender's settings are not those with which it was stored",
  client: 'its settings depend on the client that delivered it; see --client',
  unclear: 'it depends on the order of messages with one time, or on a merge',
  protocol: 'records would be superseded, which needs protocol 4; repeat after the switch',
} as const
export type LeftReason = keyof typeof LEFT_REASONS

export interface Correction {
  readonly action: 'add' | 'update' | 'supersede' | 'link'
  readonly resource: Resource
  readonly originals: readonly Original[]
  /** The ids of the records with which it may have exchanged content. */
  readonly kin: readonly string[]
}

const VERIFICATIONS = new Map([
  ['AllergyIntolerance', 'allergyintolerance-verification'],
  ['Condition', 'condition-ver-status'],
])

export const statusOf = (resource: Resource | undefined): string =>
  textAt(
    resource,
    'status',
    'lifecycleStatus',
    'clinicalStatus.coding.code',
    'verificationStatus.coding.code',
  )

/** The elements that differ. The rules' own notes and the order of a list are no difference. */
export function differences(a: Resource = {}, b: Resource = {}): string[] {
  const contentOf = (resource: Resource, name: string): unknown =>
    name === 'meta'
      ? [valuesAt(resource, 'meta.tag'), stateOf(a) && stateOf(b) && stateOf(resource)!.group]
      : new Set(valuesAt(resource, name))
  return Object.keys({ ...a, ...b }).filter(
    (name) => !isDeepStrictEqual(contentOf(a, name), contentOf(b, name)),
  )
}

/** Adds to `held` the records that cannot change without one that is held already. All go by id. */
export function findCorrections(
  { made, lists }: Replay,
  stored: ReadonlyMap<string, Resource>,
  held: Map<string, LeftReason>,
): Map<string, Correction> {
  const messages = [...lists].map(([original, now]) => {
    const before = new Set(listOf(original.resource))
    const added = [...new Set(now)].filter((id) => !before.has(id))
    const dropped = [...before].filter((id) => !now.includes(id))
    return { original, added, moved: [...added, ...dropped], ids: [...before, ...added] }
  })
  for (const { original, ids, added } of messages) {
    for (const id of ids.filter((each) => !held.has(each))) {
      const versions = [stored.get(id), made.get(id)?.resource].filter(stateOf)
      if (!stored.has(id) && !added.includes(id)) held.set(id, 'closed')
      else if (new Set(versions.map((each) => !stampOf(each!, ALL_FIELDS))).size > 1)
        held.set(id, 'settings')
      // An unmerge must find each account's records whole.
      else if (original.accounts.length > 1 && added.includes(id) && stored.has(id))
        held.set(id, 'unclear')
    }
  }
  // Where a message now gives other records, content passes between them, so all change or none.
  const kept = new Set([...held].flatMap(([id, why]) => (why === 'refused' ? [] : id)))
  for (let count = -1; count < kept.size;) {
    count = kept.size
    for (const { ids, original } of messages.filter(({ moved }) => moved.length > 0)) {
      const why = [...ids, idOf(original.resource)].map((id) => held.get(id)).find(Boolean)
      for (const id of why ? ids : []) {
        kept.add(id)
        held.set(id, held.get(id) ?? why!)
      }
    }
  }
  for (const id of held.keys()) if (!kept.has(id)) held.delete(id)

  const sources = groupBy(
    messages.flatMap((message) => message.ids.map((id) => ({ id, ...message }))),
    ({ id }) => id,
  )
  const codesOf = (id: string): string[] =>
    [stored.get(id) ?? [], made.get(id)?.resource ?? []]
      .flat()
      .flatMap((each) =>
        [codeOf(each), ...textsAt(each, 'component.code.coding.code')].map(
          (code) => typeOf(each) + code,
        ),
      )
  const corrections = new Map<string, Correction>()
  for (const id of new Set([...made.keys(), ...sources.keys()])) {
    if (kept.has(id)) continue
    const before = stored.get(id)
    const now = made.get(id)
    const resource = now ? withLabelsOf(before, now.resource) : superseded(before!)
    if (isFixed(resource) || differences(before, resource).length === 0) continue
    if (isOutdatedDenial(resource, before, stored)) continue
    const from = sources.get(id) ?? []
    const codes = codesOf(id)
    const kin = [
      ...new Set(from.flatMap(({ ids, moved }) => (moved.includes(id) ? ids : moved))),
    ].filter((other) => other !== id && codesOf(other).some((code) => codes.includes(code)))
    const originals = from.length > 0 ? from.map(({ original }) => original) : [now!.first]
    const action = before ? 'update' : 'add'
    corrections.set(id, { action: now ? action : 'supersede', resource, originals, kin })
  }
  // An original must close with its new records too.
  for (const { original, added } of messages) {
    const due = added.filter((id) => !kept.has(id) && (stored.has(id) || corrections.has(id)))
    if (due.length === 0) continue
    const related = [
      ...valuesAt(original.resource, 'context.related'),
      ...due.map((id) => ({ reference: `urn:uuid:${id}` })),
    ]
    const resource = {
      ...original.resource,
      context: { ...asObject(original.resource['context']), related },
    }
    corrections.set(idOf(resource), { action: 'link', resource, originals: [original], kin: [] })
  }
  return corrections
}

/** The allergy that contradicts a "no known allergy" may have come by another route. */
function isOutdatedDenial(
  now: Resource,
  before: Resource | undefined,
  stored: ReadonlyMap<string, Resource>,
): boolean {
  const isAllergy = (each: Resource): boolean =>
    typeOf(each) === 'AllergyIntolerance' && isActive(each)
  if (!isAllergy(now) || !deniedBy(factsOf(now))) return false
  return before ? !isActive(before) : [...stored.values()].some(isAllergy)
}

function withLabelsOf(before: Resource | undefined, now: Resource): Resource {
  const labels = [before, now].flatMap((each) => valuesAt(each, 'meta.security'))
  const security = [...new Map(labels.map((each) => [JSON.stringify(each), each])).values()]
  return security.length > 0 ? { ...now, meta: { ...asObject(now['meta']), security } } : now
}

function superseded(stored: Resource): Resource {
  if (statusOf(stored) === 'entered-in-error') return stored
  const type = typeOf(stored)
  const { clinicalStatus: _status, ...rest } = withState(stored, {
    ...stateOf(stored),
    isSuperseded: true,
  })
  const status = type === 'DocumentReference' ? 'superseded' : 'entered-in-error'
  const system = VERIFICATIONS.get(type)
  if (system) return { ...rest, verificationStatus: statusConcept(system, status) }
  return { ...rest, [type === 'Goal' ? 'lifecycleStatus' : 'status']: status }
}
