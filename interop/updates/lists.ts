/**
 * Rules between records of one type: complete lists, "no known allergy", renumbered visits and
 * replaced documents. A snapshot comes from a sender that always sends its complete list, and a
 * stamp has the times and the sender of a version.
 */
import { contradicts, deniedBy } from '../../clinical/denials.ts'
import { textAt, valuesAt } from '../../clinical/json.ts'
import type { Hints } from '../conversion.ts'
import { distinctById, type ChartDraft } from './draft.ts'
import { idOf, statusConcept, typeOf } from './elements.ts'
import { joinFields, splitFields } from './fields.ts'
import type { Item } from './item.ts'
import { numberKeys, replacedKeys, visitKey } from './keys.ts'
import { ALL_FIELDS, inferState, lastWriterStamp } from './merge.ts'
import { stateOf, type Stamp } from './state.ts'
import { compareStamps, newest } from './versions.ts'
import type { Resource } from './view.ts'

const INACTIVE = { clinicalStatus: statusConcept('allergyintolerance-clinical', 'inactive') }
/** What becomes of an entry that its sender's complete list no longer has. */
const UNLISTED = new Map<string, Resource>([
  ['AllergyIntolerance', INACTIVE],
  ['Condition', { verificationStatus: statusConcept('condition-ver-status', 'entered-in-error') }],
  ['Procedure', { status: 'entered-in-error' }],
])

/** Describes an allergy in the form that `deniedBy` and `contradicts` take. */
export const describeAllergy = (json: Resource) => ({
  json,
  // A sender may leave the code NKA beside a real allergen's name, so only numeric codes count.
  concept: {
    coding: valuesAt(json, 'code.coding').filter((each) => /^\d/.test(textAt(each, 'code'))),
  },
  title: textAt(json, 'code.text', 'code.coding.display', 'code.coding.code'),
})

/** Whether an allergy is active or has no status, and is neither refuted nor entered in error. */
export function isActive(allergy: Resource): boolean {
  const status = textAt(allergy, 'clinicalStatus.coding.code')
  if (status !== 'active' && status !== '') return false
  return !/refuted|entered-in-error/.test(textAt(allergy, 'verificationStatus.coding.code'))
}

/**
 * Applies the rules between the records of one type. `items` are the input's merged resources of
 * it.
 */
export async function applyListRules(draft: ChartDraft, items: readonly Item[]): Promise<void> {
  const type = typeOf(items[0]!.resource)
  if (UNLISTED.has(type) && items.every(({ isSnapshot }) => isSnapshot))
    await dropUnlisted(draft, type, items)
  if (type === 'AllergyIntolerance') await endDenials(draft, items)
  if (type === 'Encounter') for (const item of items) await joinVisits(draft, item)
  if (type === 'DocumentReference')
    for (const { resource } of items) await supersede(draft, resource)
}

/**
 * Ends this sender's entries that its newest complete list omits, in whichever order the lists
 * came.
 */
async function dropUnlisted(
  draft: ChartDraft,
  type: string,
  items: readonly Item[],
): Promise<void> {
  const { resource, state, stamp } = items[0]!
  const isAllergy = type === 'AllergyIntolerance'
  // "No known allergy" is no entry of a list, and a list with nothing else ends no allergy.
  const isEntry = (each: Resource): boolean => !isAllergy || !deniedBy(describeAllergy(each))
  if (!items.some((item) => isEntry(item.resource))) return
  // Allergies are listed for the patient, and diagnoses and procedures for one visit.
  const storedEntries = await (isAllergy
    ? draft.view.all(type)
    : draft.find(type, [visitKey(resource)]))
  const listedBefore = storedEntries.filter(
    (each) => stateOf(each)?.sender === state.sender && lastListing(each) && isEntry(each),
  )
  const newestList = newest([stamp, ...listedBefore.map(lastListing)])!
  const isLate = newestList !== stamp
  for (const each of distinctById([...listedBefore, ...items.map((item) => item.resource)])) {
    const current = draft.current(each)
    // If this list arrived late, the newest list is known by the stamps that it left.
    const isInNewestList = isLate
      ? compareStamps(lastListing(current)!, newestList) >= 0
      : draft.isReserved(each)
    const hasEnded = isAllergy && !isActive(current)
    if (!isInNewestList && !hasEnded) draft.amend(each, UNLISTED.get(type)!, newestList)
  }
}

/** Returns the stamp of the last snapshot that listed an entry, if any did. */
const lastListing = (entry: Resource): Stamp | undefined => lastWriterStamp(entry, ALL_FIELDS)

/** Makes each "no known allergy" inactive that an active allergy contradicts. */
export async function endDenials(draft: ChartDraft, items: readonly Item[]): Promise<void> {
  const storedAndSent = [
    ...(await draft.view.all('AllergyIntolerance')),
    ...items.map((item) => item.resource),
  ]
  const activeEntries = distinctById(storedAndSent)
    .map((each) => draft.current(each))
    .filter(isActive)
  const allergies = activeEntries.map(describeAllergy).filter((each) => !deniedBy(each))
  for (const each of activeEntries) {
    const denied = deniedBy(describeAllergy(each))
    if (!denied || !allergies.some((allergy) => contradicts(denied, allergy))) continue
    draft.put({ ...each, ...INACTIVE }, each)
    draft.warnings.add('"no known allergy" is inactive, because the chart has an active allergy')
  }
}

/**
 * Joins the records of a renumbered visit, since both numbers may have one already. The item's
 * record takes over the fields of the other, and its facts (what has happened to the visit).
 */
async function joinVisits(draft: ChartDraft, { resource, stamp }: Item): Promise<void> {
  if (!valuesAt(resource, 'identifier.use').includes('old')) return
  for (const other of await draft.find('Encounter', numberKeys(resource))) {
    const { facts, written: fieldsByStamp = [] } = inferState(other)
    if (!draft.isMatchable(other) || facts?.['joined']) continue
    const fields = [...splitFields({ ...other, facts })]
    // Each field keeps its writer's stamp, so that the newer value of the two records wins.
    for (const [writerStamp, names] of fieldsByStamp) {
      const writersFields = joinFields(new Map(fields.filter(([name]) => names.includes(name))))
      const version = { ...writersFields, id: idOf(other), meta: other['meta'] }
      const writersFacts = { ...(writersFields['facts'] as Hints['facts']) }
      draft.amend(resource, version, writerStamp, { facts: writersFacts })
    }
    draft.amend(other, { id: idOf(other) }, stamp, { facts: { joined: true } })
  }
}

/**
 * Supersedes the documents that this one replaces, or this one if its replacement came first. It
 * also withdraws the addenda of a document that was entered in error.
 */
async function supersede(draft: ChartDraft, document: Resource): Promise<void> {
  const findOtherDocuments = async (keys: string[]): Promise<Resource[]> =>
    (await draft.find('DocumentReference', keys)).filter((each) => idOf(each) !== idOf(document))
  // The addenda under a document's own number are cancelled with it.
  const withSameNumber = [
    draft.current(document),
    ...(await findOtherDocuments(numberKeys(document))),
  ]
  const isAddendum = (each: Resource): boolean => Boolean(stateOf(each)?.subId)
  if (withSameNumber.some((each) => !isAddendum(each) && each['status'] === 'entered-in-error'))
    for (const addendum of withSameNumber.filter(isAddendum)) draft.retire(addendum)

  const successors = await findOtherDocuments(numberKeys(document).map((key) => `replaces ${key}`))
  const replaced = await findOtherDocuments(replacedKeys(document))
  if (successors.length > 0) replaced.push(document)
  for (const each of replaced.map((one) => draft.current(one)))
    if (each['status'] === 'current') draft.put({ ...each, status: 'superseded' }, each)
}
