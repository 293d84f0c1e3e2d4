/** Rules between records of one type: snapshots of lists, "no known allergy", replaced documents. */
import { contradicts, deniedBy } from '../../clinical/denials.ts'
import { textAt, valuesAt } from '../../clinical/json.ts'
import type { Hints } from '../conversion.ts'
import { distinct, type ChartDraft, type Item } from './draft.ts'
import { idOf, statusConcept, typeOf } from './elements.ts'
import { join, split } from './fields.ts'
import { numberKeys, replacedKeys, visitKey } from './keys.ts'
import { ALL_FIELDS, inferState, stampOf } from './merge.ts'
import { stateOf } from './state.ts'
import { compareStamps, newest } from './versions.ts'
import type { Resource } from './view.ts'

const INACTIVE = { clinicalStatus: statusConcept('allergyintolerance-clinical', 'inactive') }
const UNLISTED = new Map<string, Resource>([
  ['AllergyIntolerance', INACTIVE],
  ['Condition', { verificationStatus: statusConcept('condition-ver-status', 'entered-in-error') }],
  ['Procedure', { status: 'entered-in-error' }],
])

export const factsOf = (json: Resource) => ({
  json,
  // A sender may leave the code NKA beside the name of a real allergen.
  concept: {
    coding: valuesAt(json, 'code.coding').filter((each) => /^\d/.test(textAt(each, 'code'))),
  },
  title: textAt(json, 'code.text', 'code.coding.display', 'code.coding.code'),
})

export const isActive = (allergy: Resource): boolean =>
  /^(?:active)?$/.test(textAt(allergy, 'clinicalStatus.coding.code')) &&
  !/refuted|entered-in-error/.test(textAt(allergy, 'verificationStatus.coding.code'))

/** `items` are the merged resources of one type. */
export async function settleList(draft: ChartDraft, items: readonly Item[]): Promise<void> {
  const type = typeOf(items[0]!.resource)
  if (UNLISTED.has(type) && items.every(({ isSnapshot }) => isSnapshot))
    await dropUnlisted(draft, type, items)
  if (type === 'AllergyIntolerance') await endDenials(draft, items)
  if (type === 'Encounter') for (const item of items) await joinVisits(draft, item)
  if (type === 'DocumentReference')
    for (const { resource } of items) await supersede(draft, resource)
}

async function dropUnlisted(
  draft: ChartDraft,
  type: string,
  items: readonly Item[],
): Promise<void> {
  const { resource, state, stamp } = items[0]!
  const isAllergy = type === 'AllergyIntolerance'
  const isListing = (each: Resource): boolean => !isAllergy || !deniedBy(factsOf(each))
  if (!items.some((item) => isListing(item.resource))) return
  const all = await (isAllergy ? draft.view.all(type) : draft.find(type, [visitKey(resource)]))
  const own = all.filter(
    (each) =>
      stateOf(each)?.sender === state.sender && stampOf(each, ALL_FIELDS) && isListing(each),
  )
  const last = newest([stamp, ...own.map((each) => stampOf(each, ALL_FIELDS))])!
  for (const each of distinct([...own, ...items.map((item) => item.resource)])) {
    const now = draft.current(each)
    const isListed =
      last === stamp
        ? draft.taken.has(idOf(each))
        : compareStamps(stampOf(now, ALL_FIELDS)!, last) >= 0
    if (!isListed && (!isAllergy || isActive(now))) draft.amend(each, UNLISTED.get(type)!, last)
  }
}

export async function endDenials(draft: ChartDraft, items: readonly Item[]): Promise<void> {
  const all = [
    ...(await draft.view.all('AllergyIntolerance')),
    ...items.map((item) => item.resource),
  ]
  const active = distinct(all)
    .map((each) => draft.current(each))
    .filter(isActive)
  const allergies = active.map(factsOf).filter((each) => !deniedBy(each))
  for (const each of active) {
    const denied = deniedBy(factsOf(each))
    if (!denied || !allergies.some((allergy) => contradicts(denied, allergy))) continue
    draft.put({ ...each, ...INACTIVE }, each)
    draft.warnings.add('"no known allergy" is inactive, because the chart has an active allergy')
  }
}

/** Both numbers of a renumbered visit may have a record already. One takes over what the other says. */
async function joinVisits(draft: ChartDraft, { resource, stamp }: Item): Promise<void> {
  if (!valuesAt(resource, 'identifier.use').includes('old')) return
  for (const other of await draft.find('Encounter', numberKeys(resource))) {
    const { facts, written = [] } = inferState(other)
    if (!draft.isFree(other) || facts?.['joined']) continue
    const fields = [...split({ ...other, facts })]
    for (const [at, names] of written) {
      const part = join(new Map(fields.filter(([name]) => names.includes(name))))
      draft.amend(resource, { ...part, id: idOf(other), meta: other['meta'] }, at, {
        facts: { ...(part['facts'] as Hints['facts']) },
      })
    }
    draft.amend(other, { id: idOf(other) }, stamp, { facts: { joined: true } })
  }
}

async function supersede(draft: ChartDraft, document: Resource): Promise<void> {
  const others = async (keys: string[]): Promise<Resource[]> =>
    (await draft.find('DocumentReference', keys)).filter((each) => idOf(each) !== idOf(document))
  // The addenda under a document's own number are cancelled with it.
  const family = [draft.current(document), ...(await others(numberKeys(document)))]
  if (family.some((each) => !stateOf(each)?.subId && each['status'] === 'entered-in-error'))
    for (const each of family) if (stateOf(each)?.subId) draft.retire(each)
  const successors = await others(numberKeys(document).map((key) => `replaces ${key}`))
  const replaced = [
    ...(await others(replacedKeys(document))),
    ...(successors.length > 0 ? [document] : []),
  ]
  for (const each of replaced.map((one) => draft.current(one)))
    if (each['status'] === 'current') draft.put({ ...each, status: 'superseded' }, each)
}
