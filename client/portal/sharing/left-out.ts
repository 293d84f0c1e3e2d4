/** Finds the allergies, current medicines and documents that a sharing would leave out. */
import { toHex } from '../../../primitives/bytes.ts'
import type { Chart } from '../../../primitives/calls/charts/chart-log.ts'
import type { RuleUse } from '../../../primitives/calls/directives/directive-matcher.ts'
import type { Labelled } from '../../../primitives/calls/directives/condition-bits.ts'
import type { DirectiveTerms } from '../../../primitives/calls/directives/directives.ts'
import type { TagDictionary } from '../../../privacy/tags.ts'
import type { ChartResource } from '../../charts/types.ts'
import { readingUnder, tagsIn, type RecordLabels } from '../../directives/record-labels.ts'
import { TAG_SYSTEMS } from '../../fhir-consent/vocabulary.ts'
import { emergencyKindOf } from '../../../clinical/emergency-kind.ts'
import { hasFlag } from '../../../clinical/facts.ts'
import { textAt, textsAt, valuesAt } from '../../../clinical/json.ts'
import { displayName } from '../../../clinical/summary/lines.ts'
import { disputesMedicine } from '../../../clinical/summary/medicines/medicines.ts'
import { groupSameConcept } from '../../../clinical/summary/same.ts'
import { groupByProduct } from '../../../clinical/summary/medicines/same-medicines.ts'
import { standingOf } from '../../../clinical/standing.ts'
import { itemsOf, type Item } from '../../summary/items.ts'
import { compileSharing, type IncludedRecord, type SharingChoices } from './choices.ts'
import { drugMentionFinder } from './drug-mentions.ts'
import { linkedNeeds, type Needs } from './linked-needs.ts'

export interface LeftOut {
  readonly kind: 'allergies' | 'medicines' | 'documents'
  readonly name: string
  /** Of a document, as written, or ''. */
  readonly date: string
  /** The ids of the records that keep it closed, in hex. */
  readonly records: readonly string[]
  /** What to add to the choices' `included`. Empty if there is an obstacle. */
  readonly include: readonly IncludedRecord[]
  /** `refused`: another consent closes it. `untagged`: no rule can name it alone. */
  readonly obstacle: 'refused' | 'untagged' | undefined
  /** Set beside `untagged` if no consent opens it, because the records that it goes with are missing. */
  readonly isOrphan?: true
  /** The names of other closed records that would open with it: by a link, or by the same id. */
  readonly alsoOpens: readonly string[]
  /** Set if records that the sharing opens still name this allergy or medicine. */
  readonly isPartlyShared?: true
}

export interface AccountLabels {
  readonly patient: Uint8Array
  readonly tags: TagDictionary | undefined
  readonly labels: ReadonlyMap<string, RecordLabels>
  /** Absent where links do not count. */
  readonly chart?: Chart | undefined
  /** The directives that stay in force beside the new one. */
  readonly others: readonly DirectiveTerms[]
  readonly requester: RuleUse['requester']
}

interface Thing extends Pick<LeftOut, 'kind' | 'name' | 'date'> {
  /** The records that must open for it to be shared. */
  readonly parts: readonly Item[]
  /** Lists the records that name it, whether they are current or not. */
  readonly namedBy: () => readonly Item[]
}

const FILE_PATHS = ['content.attachment.url', 'content.url', 'presentedForm.url']

/** Without its Medication a prescription has no name, and without its Binary a note has no text. */
const neededBy = (item: Item): Item[] =>
  [
    item.json?.['medicationReference'],
    ...valuesAt(item.drug, 'ingredient.itemReference'),
    ...FILE_PATHS.flatMap((path) => textsAt(item.json, path)).map((reference) => ({ reference })),
  ]
    .flatMap((reference) => (reference === undefined ? [] : (item.resolve(reference) ?? [])))
    .filter(({ json }) => /^(?:Medication|Binary)$/.test(textAt(json, 'resourceType')))

function currentThings(items: readonly Item[], kind: Thing['kind'], nowMs: number): Thing[] {
  const isAllergy = (one: Item): boolean =>
    one.kind === 'conditions' && emergencyKindOf(one.json!) === 'allergy'
  const own = items.filter((each) => (isAllergy(each) ? 'allergies' : each.kind) === kind)
  const findMentions = drugMentionFinder(items)
  const lines =
    kind === 'medicines'
      ? groupByProduct(own)
      : groupSameConcept(own).map((records) => ({ records, related: records }))
  return lines.flatMap(({ records, related }) => {
    const current = records.filter((each) => /current|note/.test(standingOf(each, nowMs)))
    if (current.length === 0) return []
    // History stays closed, but an order without the later word that it was stopped would mislead.
    const lead = current.reduce((latest, each) => (each.ms > latest.ms ? each : latest))
    const against = related.filter(
      (each) => hasFlag(each, 'refuted') || disputesMedicine(each, lead, nowMs),
    )
    const parts = [...current, ...against]
    const namedBy = (): readonly Item[] =>
      kind === 'medicines' ? [...related, ...findMentions(current[0]!)] : related
    return [{ kind, name: displayName(current[0]!), date: '', parts, namedBy }]
  })
}

function documents(items: readonly Item[], types: SharingChoices['types']): Thing[] {
  const all = items.filter(({ kind, json }) => kind === 'documents' || json?.['presentedForm'])
  const files = new Set(all.flatMap(neededBy))
  return all
    .filter((each) => !files.has(each) && !hasFlag(each, 'entered-in-error'))
    .filter(({ resource }) => types?.includes(resource.descriptor.resourceType ?? '') ?? true)
    .map((each) => ({
      kind: 'documents',
      name: each.title,
      date: each.date,
      parts: [each],
      namedBy: () => [],
    }))
}

/** Its first padding tag belongs to one record alone. Most packed records have only their id's tag. */
function namingTags({ json, resource, fullUrl }: Item, tags: TagDictionary): string[] {
  const id = textAt(json, 'id')
  const local = fullUrl?.replace(/^.*\/([A-Z][A-Za-z]+\/[^/]+)(?:\/_history\/.*)?$/, '$1')
  const value = id ? `${textAt(json, 'resourceType')}/${id}` : (local ?? '')
  const clean = value.toWellFormed().replaceAll('\0', '\uFFFD')
  const instance = tags.tagOf({ kind: 'instance', system: TAG_SYSTEMS.reference, value: clean })
  return [tags.padding(resource.record)[0]!, instance].map(toHex)
}

/** Judges the choices without their `included` records, so that those are listed too. */
export function findLeftOut(
  resources: readonly ChartResource[],
  accounts: readonly AccountLabels[],
  choices: SharingChoices,
  nowMs: number,
): LeftOut[] {
  const items = itemsOf(resources, nowMs)
  const judged = accounts.map((account) => {
    const { tags, others, requester } = account
    const use = { requester, purpose: choices.purpose, timeMs: BigInt(nowMs) }
    return { ...account, judge: readingUnder(compileSharing(choices, tags, nowMs), others, use) }
  })
  const needsOf = linkedNeeds(judged.flatMap(({ chart, judge }) => (chart ? { chart, judge } : [])))
  /** Empty if its labels leave the record open. By default, they are those of its newest version. */
  const ifClosed = (item: Item, version?: Labelled) =>
    judged.flatMap(({ patient, tags, labels, judge }) => {
      const own = labels.has(item.record) ? (version ?? labels.get(item.record)) : undefined
      if (own === undefined || judge(own) === 'open') return []
      const isRefused = judge(own) === 'refused'
      return [{ item, tags, account: toHex(patient), has: tagsIn(own), isRefused }]
    })
  const closed = items.flatMap((item) => ifClosed(item))
  const byRecord = Map.groupBy(items, ({ record }) => record)
  const closedVersions = ({ versions }: Needs) =>
    versions.flatMap(({ record, labels }) =>
      (byRecord.get(record) ?? []).flatMap((item) => ifClosed(item, labels)),
    )
  /** Whether the reader gets the record, by its own labels and those of the records linked with it. */
  function isShared(item: Item): boolean {
    if (ifClosed(item).length > 0) return false
    const needs = needsOf([item.record])
    return !needs.isImpossible && closedVersions(needs).length === 0
  }
  const byTag = Map.groupBy(
    closed.flatMap(({ item, has, isRefused }) =>
      (isRefused ? [] : has).map((tag) => ({ tag, item })),
    ),
    ({ tag }) => tag,
  )
  return [
    ...currentThings(items, 'allergies', nowMs),
    ...currentThings(items, 'medicines', nowMs),
    ...documents(items, choices.types),
  ].flatMap(({ parts, namedBy, ...thing }): LeftOut[] => {
    const needed = new Set([...parts, ...parts.flatMap(neededBy)])
    const needs = needsOf([...needed].map(({ record }) => record))
    const described = (): Omit<LeftOut, 'records' | 'include' | 'obstacle' | 'alsoOpens'> =>
      namedBy().some(isShared) ? { ...thing, isPartlyShared: true } : thing
    if (needs.isImpossible) {
      const records = parts.map(({ record }) => record)
      return [
        {
          ...described(),
          records,
          include: [],
          obstacle: 'untagged',
          isOrphan: true,
          alsoOpens: [],
        },
      ]
    }
    const missing = [...[...needed].flatMap((item) => ifClosed(item)), ...closedVersions(needs)]
    if (missing.length === 0) return []
    const named = missing.flatMap(({ item, tags, account, has }) => {
      const tag = tags && namingTags(item, tags).find((each) => has.includes(each))
      return tag ? [{ account, tag }] : []
    })
    const untagged = named.length < missing.length ? 'untagged' : undefined
    const obstacle = missing.some(({ isRefused }) => isRefused) ? 'refused' : untagged
    const include = obstacle ? [] : [...new Map(named.map((each) => [each.tag, each])).values()]
    const opened = [
      ...(obstacle ? [] : missing),
      ...include.flatMap(({ tag }) => byTag.get(tag) ?? []),
    ].map(({ item }) => item)
    const alsoOpens = [...new Set(opened.filter((each) => !needed.has(each)).map(displayName))]
    const records = [...new Set(missing.map(({ item }) => item.record))]
    return [{ ...described(), records, include, obstacle, alsoOpens }]
  })
}
