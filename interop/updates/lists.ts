/** Rules between records of one type: snapshots of lists, "no known allergy", replaced documents. */
import { valuesAt } from '../fhir/json.ts'
import { distinct, type ChartDraft, type Item } from './draft.ts'
import { idOf, statusConcept, textAt, typeOf } from './elements.ts'
import { numberKeys, replacedKeys, visitKey } from './keys.ts'
import { ALL_FIELDS, stampOf } from './merge.ts'
import { stateOf } from './state.ts'
import { compareStamps, newest } from './versions.ts'
import type { Resource } from './view.ts'

const INACTIVE = { clinicalStatus: statusConcept('allergyintolerance-clinical', 'inactive') }
const UNLISTED = new Map<string, Resource>([
  ['AllergyIntolerance', INACTIVE],
  ['Condition', { verificationStatus: statusConcept('condition-ver-status', 'entered-in-error') }],
  ['Procedure', { status: 'entered-in-error' }],
])
/** By the category that they deny. They match whole texts: "NKDA except latex" is an allergy. */
const DENIALS = Object.entries({
  medication: /^(?:409137002|nk[dm]a|no (?:known )?(?:drug|medication|medicine) allerg(?:y|ies))$/,
  food: /^(?:429625007|nkfa|no (?:known )?food allerg(?:y|ies))$/,
  environment: /^(?:428607008|nkea|no (?:known )?environmental allerg(?:y|ies))$/,
  any: /^(?:716186003|160244002|nka|n(?:one|il)(?: known)?|no (?:known )?(?:active )?allerg(?:y|ies))$/,
})

function deniedBy(allergy: Resource): string | undefined {
  const read = (text: string): string | undefined => {
    const words = text
      .toLowerCase()
      .replace(/\((?:situation|nk\w?a)\)|\./g, '')
      .replace(/[\s_-]+/g, ' ')
      .trim()
    return DENIALS.find(([, pattern]) => pattern.test(words))?.[0]
  }
  const code = textAt(allergy, 'code.coding.code')
  return (
    (/^\d+$/.test(code) && read(code)) ||
    read(textAt(allergy, 'code.text', 'code.coding.display') || code)
  )
}

export const isActive = (allergy: Resource): boolean =>
  /^(?:active)?$/.test(textAt(allergy, 'clinicalStatus.coding.code')) &&
  !/refuted|entered-in-error/.test(textAt(allergy, 'verificationStatus.coding.code'))

/** `items` are the merged resources of one type. */
export async function settleList(draft: ChartDraft, items: readonly Item[]): Promise<void> {
  const type = typeOf(items[0]!.resource)
  if (UNLISTED.has(type) && items.every(({ isSnapshot }) => isSnapshot))
    await dropUnlisted(draft, type, items)
  if (type === 'AllergyIntolerance') await endDenials(draft, items)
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
  const isListing = (each: Resource): boolean => !isAllergy || !deniedBy(each)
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
  const categories = new Set(
    active.flatMap((each) =>
      deniedBy(each)
        ? []
        : ['any', ...(each['category'] ? valuesAt(each, 'category') : ['unknown'])],
    ),
  )
  for (const each of active) {
    const denied = deniedBy(each)
    if (!denied || !(categories.has(denied) || categories.has('unknown'))) continue
    draft.put({ ...each, ...INACTIVE }, each)
    draft.warnings.add('"no known allergy" is inactive, because the chart has an active allergy')
  }
}

async function supersede(draft: ChartDraft, document: Resource): Promise<void> {
  const others = async (keys: string[]): Promise<Resource[]> =>
    (await draft.find('DocumentReference', keys)).filter((each) => idOf(each) !== idOf(document))
  const successors = await others(numberKeys(document).map((key) => `replaces ${key}`))
  const replaced = [
    ...(await others(replacedKeys(document))),
    ...(successors.length > 0 ? [document] : []),
  ]
  for (const each of replaced.map((one) => draft.current(one)))
    if (each['status'] === 'current') draft.put({ ...each, status: 'superseded' }, each)
}
