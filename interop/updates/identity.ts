/** Finds the record that a report, an order, a visit or another independent resource continues. */
import { textAt } from '../../clinical/json.ts'
import { CANDIDATES_MAX, distinct, type ChartDraft, type Item } from './draft.ts'
import {
  citedIds,
  codeOf,
  hasFillerNumber,
  haveOtherNumbers,
  idOf,
  isEqual,
  isSameTime,
  numbersOf,
  timeOf,
  typeOf,
  valueOf,
} from './elements.ts'
import { identityForm } from './identity-form.ts'
import { DOCUMENTS_KEY, EVENTS, identityKeys, numberKeys, originOf, visitKey } from './keys.ts'
import { inferState } from './merge.ts'
import { mayNameAnother, nameKey, namesAnother } from './names.ts'
import { stateOf, withState } from './state.ts'
import { isFinal, RANK, rankOf } from './versions.ts'
import type { Resource } from './view.ts'

/** Enough to tell the reports of one order from a series. */
const REPORTS_MAX = 32

const agree = (a: string, b: string): boolean => a === '' || b === '' || a === b
const sharesNumber = (a: Resource, b: Resource): boolean =>
  numbersOf(a).length > 0 && numbersOf(b).length > 0 && !haveOtherNumbers(a, b)

/** For two that share a number. One placer number may cover several tests, or several fillers'. */
export const isSameOrder = (a: Resource, b: Resource): boolean =>
  !haveOtherNumbers(a, b, 'FILL') && agree(codeOf(a), codeOf(b)) && !namesAnother(a, b)

/** Sets `stored` or `doubts`. `isReused` tells the keys that the input gives several resources. */
export async function identify(
  draft: ChartDraft,
  item: Item,
  isReused: (key: string) => boolean,
): Promise<void> {
  const { resource, state } = item
  const type = typeOf(resource)
  const keys = identityKeys(resource)
  const [byKey, byId] = await Promise.all([
    draft.find(type, state.name ? [state.name, ...keys] : keys, CANDIDATES_MAX),
    draft.get(type, draft.idsOf(item)),
  ])
  const candidates = distinct([...byId, ...byKey]).filter((each) => draft.isFree(each))
  if (type === 'DiagnosticReport' && originOf(resource) === 'message')
    return identifyReport(draft, item, candidates)
  if (originOf(resource) === 'message') {
    // Without a number, an admission begins a visit, and any other event continues the last one.
    const begins =
      item.hints.facts?.['cancelled'] === false && !resource['identifier'] && !timeOf(resource)
    const fitting = candidates.filter(
      (each) => fits(item, each) && (!begins || byId.some((one) => idOf(one) === idOf(each))),
    )
    item.stored =
      fitting.find((each) => textAt(each, 'content.attachment.data')) ??
      fitting.find(
        (each) =>
          sharesNumber(resource, each) &&
          codeOf(each) === codeOf(resource) &&
          !namesAnother(resource, each),
      ) ??
      fitting.find((each) => sharesNumber(resource, each)) ??
      (type === 'Encounter' ? fitting.at(-1) : fitting[0]) ??
      (await allergyNamed(draft, resource))
    if (!item.stored && /^(?:Condition|Procedure)$/.test(type))
      item.doubts = candidates.filter(
        (each) => mayNameAnother(resource, each) && !namesAnother(resource, each),
      )
    // One came with the placer's number alone, and one with the filler's.
    if (type.endsWith('Request'))
      item.doubts = fitting.filter((each) => codeOf(each) && haveOtherNumbers(each, item.stored!))
  } else {
    const isPlain =
      candidates.length === 1 && !keys.some(isReused) && mayContinue(resource, candidates[0]!)
    const found = candidates.find((each) => isPlain || isEqual(detailOf(each), detailOf(resource)))
    item.stored = found && (await withDocumentTime(draft, found))
    if (!found && !keys.some(isReused)) item.doubts = candidates
  }
  const mayBeRecoded =
    originOf(resource) === 'document'
      ? !EVENTS.test(type)
      : type === 'AllergyIntolerance' || item.hints.isChange
  if (item.stored || !mayBeRecoded || numberKeys(resource).some(isReused)) return
  const others = await draft.find(type, numberKeys(resource), 2)
  if (others.length === 1 && visitKey(others[0]!) === visitKey(resource)) item.doubts = others
}

/** Each department has its own codes for allergens, or none. */
async function allergyNamed(draft: ChartDraft, allergy: Resource): Promise<Resource | undefined> {
  if (typeOf(allergy) !== 'AllergyIntolerance' || nameKey(allergy) === '') return undefined
  return (await draft.view.all('AllergyIntolerance')).find(
    (each) =>
      originOf(each) === 'message' &&
      draft.isFree(each) &&
      nameKey(each) === nameKey(allergy) &&
      !haveOtherNumbers(allergy, each),
  )
}

/** Not if a result has no time to go by, or if one episode ended before the other began. */
function mayContinue(entry: Resource, other: Resource): boolean {
  const precedes = (a: Resource, b: Resource): boolean =>
    Date.parse(textAt(a, 'abatementDateTime', 'effectivePeriod.end')) <
    Date.parse(textAt(b, 'onsetDateTime', 'effectivePeriod.start'))
  return !(valueOf(entry) && !timeOf(entry)) && !precedes(entry, other) && !precedes(other, entry)
}

/** What tells apart the entries that a vendor gave one id and one code. */
function detailOf(resource: Resource): unknown[] {
  const entry = identityForm(resource)
  const names = [
    'category',
    'onsetDateTime',
    'bodySite',
    'condition',
    'dosage',
    'dosageInstruction',
  ]
  return [valueOf(entry), timeOf(entry), ...names.map((name) => entry[name])]
}

/** An entry without a state has the time of the newest document that lists it. */
async function withDocumentTime(draft: ChartDraft, entry: Resource): Promise<Resource> {
  if (stateOf(entry)) return entry
  const [time] = (await draft.find('DocumentReference', [DOCUMENTS_KEY], CANDIDATES_MAX))
    .filter((each) => citedIds(each, 'context.related').includes(idOf(entry)))
    .map((each) => textAt(each, 'content.attachment.creation'))
    .sort((a, b) => Date.parse(b) - Date.parse(a))
  return withState(entry, inferState(entry, time))
}

function fits({ resource, hints, state }: Item, other: Resource): boolean {
  const isSameCode = agree(codeOf(resource), codeOf(other)) && !namesAnother(resource, other)
  const isNamed = sharesNumber(resource, other)
  const isChange = isNamed && hints.isChange === true
  const both = (path: string): [string, string] => [
    textAt(resource, path).toLowerCase(),
    textAt(other, path).toLowerCase(),
  ]
  const isSameDay = agree(timeOf(resource).slice(0, 10), timeOf(other).slice(0, 10))
  switch (typeOf(resource)) {
    case 'AllergyIntolerance': {
      if (isNamed) return isChange || isSameCode
      // A local code may mean another substance elsewhere, or stand for any free text.
      const [system, otherSystem] = both('code.coding.system')
      const isStandard = system === otherSystem && /^(?:http|urn:oid)/.test(system)
      return (
        isSameCode &&
        !haveOtherNumbers(resource, other) &&
        (isStandard || agree(...both('code.text')))
      )
    }
    case 'Condition':
    case 'Procedure': {
      if (visitKey(resource) !== visitKey(other) || haveOtherNumbers(resource, other)) return false
      if (!agree(...both('category.coding.code'))) return false
      const hasTimes = timeOf(resource) !== '' && timeOf(other) !== ''
      const isByNumber =
        isNamed || (!agree(codeOf(resource), codeOf(other)) && numbersOf(resource).length > 0)
      const isAlike = isSameCode && !mayNameAnother(resource, other)
      return isByNumber || (isAlike && (!hasTimes || isSameTime(resource, other)))
    }
    case 'Immunization': {
      if (isNamed) return isSameCode && (isChange || isSameDay)
      const isSameSender = agree(state.sender ?? '', stateOf(other)?.sender ?? '')
      const isSameKind =
        hints.isChange === true ||
        other['status'] === 'entered-in-error' ||
        agree(...both('status'))
      const hasSameDay = timeOf(resource).slice(0, 10) === timeOf(other).slice(0, 10)
      return (
        isSameCode && isSameSender && isSameKind && hasSameDay && !haveOtherNumbers(resource, other)
      )
    }
    case 'DocumentReference':
      return (state.subId ?? '') === (stateOf(other)?.subId ?? '')
    case 'ServiceRequest':
      return isSameOrder(resource, other)
    case 'MedicationAdministration':
      return isSameCode
    case 'MedicationRequest': {
      // A change or an answer may spell the drug of its order in another way.
      const isFurther =
        hints.claims?.['placed'] &&
        namesAnother(resource, other) &&
        stateOf(other)?.sender === state.sender
      return !isFurther && !haveOtherNumbers(resource, other, 'FILL')
    }
    case 'Encounter':
      return !stateOf(other)?.facts?.['joined']
    default:
      return !haveOtherNumbers(resource, other, 'FILL')
  }
}

async function identifyReport(
  draft: ChartDraft,
  item: Item,
  candidates: readonly Resource[],
): Promise<void> {
  const { resource, state, stamp } = item
  const isOwn = (other: Resource): boolean => {
    const known = stateOf(other)
    const isSameParent = known
      ? known.subId === state.subId && known.group === undefined
      : !state.subId || draft.idsOf(item).includes(idOf(other))
    return isSameParent && isSameOrder(resource, other)
  }
  const same = candidates.filter((each) => isOwn(each) && isSameTime(resource, each))
  item.stored = same[0]
  item.doubts = same.filter((each) => haveOtherNumbers(each, same[0]!))
  if (item.stored) return
  const others = (await draft.find('DiagnosticReport', numberKeys(resource), REPORTS_MAX)).filter(
    isOwn,
  )
  const [only] = others
  if (only === undefined || draft.taken.has(idOf(only))) return
  if (others.length > 1) {
    if (!timeOf(resource) && stamp.rank === RANK.corrected) item.doubts = others
    return
  }
  // Until the specimen is taken, OBR-7 is absent or only a plan.
  const isPlan = (each: Resource): boolean => rankOf(each) === RANK.registered && !each['result']
  // The placer's number alone calls off the rest of an order, and not a specimen that is finished.
  const isOfOrder = item.hints.cancels && !hasFillerNumber(resource) && hasFillerNumber(only)
  if (isOfOrder && isFinal(rankOf(only))) return
  const time = timeOf(resource)
  const otherTime = timeOf(only)
  if (time.startsWith(otherTime) || otherTime.startsWith(time) || isPlan(only) || isPlan(resource))
    item.stored = only
  else if ((stamp.rank ?? 0) >= RANK.corrected) item.doubts = others
}
