/**
 * Finds the stored record that a report, an order, a visit or another independent resource updates.
 */
import { textAt } from '../../clinical/json.ts'
import { CANDIDATES_MAX, distinctById, type ChartDraft } from './draft.ts'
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
import type { Item, Match } from './item.ts'
import { DOCUMENTS_KEY, EVENTS, identityKeys, numberKeys, originOf, visitKey } from './keys.ts'
import { inferState } from './merge.ts'
import { mayDifferByName, nameKey, differsByName } from './names.ts'
import { stateOf, withState } from './state.ts'
import { isFinal, RANK, rankOf } from './versions.ts'
import type { Resource } from './view.ts'

/** Enough to tell the reports of one order from a series. */
const REPORTS_MAX = 32

/** Whether two values are equal, or one is not stated. */
const agree = (a: string, b: string): boolean => a === '' || b === '' || a === b
const sharesNumber = (a: Resource, b: Resource): boolean =>
  numbersOf(a).length > 0 && numbersOf(b).length > 0 && !haveOtherNumbers(a, b)

/**
 * Whether two resources that share an order number are about the same test. One placer number may
 * cover several tests, or the orders of several fillers.
 */
export const isSameOrder = (a: Resource, b: Resource): boolean =>
  !haveOtherNumbers(a, b, 'FILL') && agree(codeOf(a), codeOf(b)) && !differsByName(a, b)

/** Tells whether the input gives a key to several resources, so that the key identifies none. */
type IsReused = (key: string) => boolean

/** Looks up the records that share a key or an id with the item, and chooses among them. */
export async function findRecord(
  draft: ChartDraft,
  item: Item,
  isReused: IsReused,
): Promise<Match> {
  const { resource, state } = item
  const type = typeOf(resource)
  const keys = identityKeys(resource)
  const [byKey, byId] = await Promise.all([
    draft.find(type, state.name ? [state.name, ...keys] : keys, CANDIDATES_MAX),
    draft.get(type, draft.possibleIds(item)),
  ])
  const candidates = distinctById([...byId, ...byKey]).filter((each) => draft.isFree(each))
  const isMessage = originOf(resource) === 'message'
  if (isMessage && type === 'DiagnosticReport') return matchReport(draft, item, candidates)

  const match = isMessage
    ? await matchMessageResource(draft, item, candidates, byId)
    : await matchDocumentEntry(draft, resource, candidates, keys.some(isReused))
  if (match.stored) return match
  const recoded = await findRecoded(draft, item, isReused)
  return recoded ? { doubts: [recoded] } : match
}

/**
 * Chooses the record for a message's resource. `byId` are the records that have its converter's id.
 */
async function matchMessageResource(
  draft: ChartDraft,
  item: Item,
  candidates: readonly Resource[],
  byId: readonly Resource[],
): Promise<Match> {
  const { resource } = item
  const type = typeOf(resource)
  // Without a number, an admission begins a visit, and any other event continues the last one.
  const begins =
    item.hints.facts?.['cancelled'] === false && !resource['identifier'] && !timeOf(resource)
  const fitting = candidates.filter(
    (each) => fits(item, each) && (!begins || byId.some((one) => idOf(one) === idOf(each))),
  )
  const stored = chooseBestFit(resource, fitting) ?? (await findAllergyByName(draft, resource))
  if (!stored && /^(?:Condition|Procedure)$/.test(type)) {
    const doubts = candidates.filter(
      (each) => mayDifferByName(resource, each) && !differsByName(resource, each),
    )
    return { doubts }
  }
  if (!stored || !type.endsWith('Request')) return { stored }
  // An order may be stored twice: with the placer's number alone, and with the filler's alone.
  const doubts = fitting.filter((each) => codeOf(each) && haveOtherNumbers(each, stored))
  return { stored, doubts }
}

/** Prefers a document with content, then the same number and code, then the same number. */
function chooseBestFit(resource: Resource, fitting: readonly Resource[]): Resource | undefined {
  const withContent = fitting.find((each) => textAt(each, 'content.attachment.data'))
  if (withContent) return withContent
  const numbered = fitting.filter((each) => sharesNumber(resource, each))
  const coded = numbered.find(
    (each) => codeOf(each) === codeOf(resource) && !differsByName(resource, each),
  )
  const fallback = typeOf(resource) === 'Encounter' ? fitting.at(-1) : fitting[0]
  return coded ?? numbered[0] ?? fallback
}

async function matchDocumentEntry(
  draft: ChartDraft,
  entry: Resource,
  candidates: readonly Resource[],
  hasReusedKey: boolean,
): Promise<Match> {
  const isUnambiguous =
    candidates.length === 1 && !hasReusedKey && mayContinue(entry, candidates[0]!)
  const found = isUnambiguous
    ? candidates[0]
    : candidates.find((each) => isEqual(distinguishingDetails(each), distinguishingDetails(entry)))
  if (found) return { stored: await withDocumentTime(draft, found) }
  return hasReusedKey ? {} : { doubts: candidates }
}

/**
 * Finds the only record with the item's number and visit, whose code the sender may have changed.
 */
async function findRecoded(
  draft: ChartDraft,
  item: Item,
  isReused: IsReused,
): Promise<Resource | undefined> {
  const { resource } = item
  const type = typeOf(resource)
  const mayBeRecoded =
    originOf(resource) === 'document'
      ? !EVENTS.test(type)
      : type === 'AllergyIntolerance' || item.hints.isChange
  if (!mayBeRecoded || numberKeys(resource).some(isReused)) return undefined
  const [only, second] = await draft.find(type, numberKeys(resource), 2)
  return only && !second && visitKey(only) === visitKey(resource) ? only : undefined
}

/**
 * Finds an allergy by its allergen's name. Each department has its own codes for allergens, or
 * none.
 */
async function findAllergyByName(
  draft: ChartDraft,
  allergy: Resource,
): Promise<Resource | undefined> {
  if (typeOf(allergy) !== 'AllergyIntolerance' || nameKey(allergy) === '') return undefined
  return (await draft.view.all('AllergyIntolerance')).find(
    (each) =>
      originOf(each) === 'message' &&
      draft.isFree(each) &&
      nameKey(each) === nameKey(allergy) &&
      !haveOtherNumbers(allergy, each),
  )
}

/**
 * Whether an entry can be a version of another. It cannot if it is a result without a time, or if
 * one episode ended before the other began.
 */
function mayContinue(entry: Resource, other: Resource): boolean {
  const precedes = (a: Resource, b: Resource): boolean =>
    Date.parse(textAt(a, 'abatementDateTime', 'effectivePeriod.end')) <
    Date.parse(textAt(b, 'onsetDateTime', 'effectivePeriod.start'))
  return !(valueOf(entry) && !timeOf(entry)) && !precedes(entry, other) && !precedes(other, entry)
}

/** What tells apart the entries that a vendor gave one id and one code. */
function distinguishingDetails(resource: Resource): unknown[] {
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

/** Gives a stored entry that has no state the time of the newest document that lists it. */
async function withDocumentTime(draft: ChartDraft, entry: Resource): Promise<Resource> {
  if (stateOf(entry)) return entry
  const [time] = (await draft.find('DocumentReference', [DOCUMENTS_KEY], CANDIDATES_MAX))
    .filter((each) => citedIds(each, 'context.related').includes(idOf(entry)))
    .map((each) => textAt(each, 'content.attachment.creation'))
    .sort((a, b) => Date.parse(b) - Date.parse(a))
  return withState(entry, inferState(entry, time))
}

/** Whether a message's resource can be a version of a candidate, by the rule for its type. */
function fits({ resource, hints, state }: Item, other: Resource): boolean {
  const isSameCode = agree(codeOf(resource), codeOf(other)) && !differsByName(resource, other)
  const hasSameNumber = sharesNumber(resource, other)
  const isChange = hasSameNumber && hints.isChange === true
  const agreeIn = (path: string): boolean =>
    agree(textAt(resource, path).toLowerCase(), textAt(other, path).toLowerCase())
  const isSameDay = agree(timeOf(resource).slice(0, 10), timeOf(other).slice(0, 10))
  switch (typeOf(resource)) {
    case 'AllergyIntolerance': {
      if (hasSameNumber) return isChange || isSameCode
      // A local code may mean another substance elsewhere, or stand for any free text.
      const system = textAt(resource, 'code.coding.system').toLowerCase()
      const otherSystem = textAt(other, 'code.coding.system').toLowerCase()
      const isStandard = system === otherSystem && /^(?:http|urn:oid)/.test(system)
      return (
        isSameCode && !haveOtherNumbers(resource, other) && (isStandard || agreeIn('code.text'))
      )
    }
    case 'Condition':
    case 'Procedure': {
      if (visitKey(resource) !== visitKey(other) || haveOtherNumbers(resource, other)) return false
      if (!agreeIn('category.coding.code')) return false
      const hasTimes = timeOf(resource) !== '' && timeOf(other) !== ''
      const isByNumber =
        hasSameNumber || (!agree(codeOf(resource), codeOf(other)) && numbersOf(resource).length > 0)
      const isAlike = isSameCode && !mayDifferByName(resource, other)
      return isByNumber || (isAlike && (!hasTimes || isSameTime(resource, other)))
    }
    case 'Immunization': {
      if (hasSameNumber) return isSameCode && (isChange || isSameDay)
      const isSameSender = agree(state.sender ?? '', stateOf(other)?.sender ?? '')
      const isSameKind =
        hints.isChange === true || other['status'] === 'entered-in-error' || agreeIn('status')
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
        differsByName(resource, other) &&
        stateOf(other)?.sender === state.sender
      return !isFurther && !haveOtherNumbers(resource, other, 'FILL')
    }
    case 'Encounter':
      return !stateOf(other)?.facts?.['joined']
    default:
      return !haveOtherNumbers(resource, other, 'FILL')
  }
}

/** Finds a report by its order number, its test and its time, or else by the first two alone. */
async function matchReport(
  draft: ChartDraft,
  item: Item,
  candidates: readonly Resource[],
): Promise<Match> {
  const { resource, state } = item
  const isSameTest = (other: Resource): boolean => {
    const known = stateOf(other)
    const isSameParent = known
      ? known.subId === state.subId && known.group === undefined
      : !state.subId || draft.possibleIds(item).includes(idOf(other))
    return isSameParent && isSameOrder(resource, other)
  }
  const same = candidates.filter((each) => isSameTest(each) && isSameTime(resource, each))
  const [stored] = same
  if (stored) return { stored, doubts: same.filter((each) => haveOtherNumbers(each, stored)) }
  const ofOrder = await draft.find('DiagnosticReport', numberKeys(resource), REPORTS_MAX)
  return matchReportOfOtherTime(draft, item, ofOrder.filter(isSameTest))
}

/** Decides whether a report's time has changed, or whether it is the next report of a series. */
function matchReportOfOtherTime(draft: ChartDraft, item: Item, others: readonly Resource[]): Match {
  const { resource, stamp } = item
  const [only] = others
  if (only === undefined || draft.isReserved(only)) return {}
  if (others.length > 1)
    return !timeOf(resource) && stamp.rank === RANK.corrected ? { doubts: others } : {}
  // Until the specimen is taken, OBR-7 is absent or only a plan.
  const isPlan = (each: Resource): boolean => rankOf(each) === RANK.registered && !each['result']
  // The placer's number alone calls off the rest of an order, and not a specimen that is finished.
  const isOfOrder = item.hints.cancels && !hasFillerNumber(resource) && hasFillerNumber(only)
  if (isOfOrder && isFinal(rankOf(only))) return {}
  const time = timeOf(resource)
  const otherTime = timeOf(only)
  if (time.startsWith(otherTime) || otherTime.startsWith(time) || isPlan(only) || isPlan(resource))
    return { stored: only }
  return (stamp.rank ?? 0) >= RANK.corrected ? { doubts: others } : {}
}
