/**
 * Finds the stored record that a report, an order, a visit or another independent resource updates.
 *
 * An item is one incoming resource, and a number is any of its identifiers. A match has `stored`,
 * the record that the item updates, and `doubts`, the records to mark as its possible duplicates.
 * An empty match makes the item a new record. Nothing here changes the draft.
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
  isPlanStatus,
  isSameTime,
  numbersOf,
  timeOf,
  typeOf,
  valueOf,
} from './elements.ts'
import { identityForm } from './identity-form.ts'
import type { Item, Match } from './item.ts'
import { mayBeOneVisit, startTogether } from './joined-visits.ts'
import { DOCUMENTS_KEY, EVENT_TYPES, identityKeys, numberKeys, originOf, visitKey } from './keys.ts'
import { inferState } from './merge.ts'
import { mayDifferByName, nameKey, differsByName } from './names.ts'
import {
  findRespelledDose,
  findRespelledOrder,
  findRespelledReports,
  isOtherSendersDrug,
  shareIdentifier,
} from './order-identity.ts'
import { compareOrdered } from './ordered.ts'
import { stateOf, withState } from './state.ts'
import { isFinal, RANK, rankOf } from './versions.ts'
import type { Resource } from './view.ts'

/** Enough to tell the reports of one order from a series. */
const REPORTS_MAX = 32

/** Whether two values are equal, or one is not stated. */
const equalOrUnstated = (a: string, b: string): boolean => a === '' || b === '' || a === b

/**
 * Whether two resources that share an order number are about the same test. One placer number may
 * cover several tests, or the orders of several fillers.
 */
export const isSameOrder = (a: Resource, b: Resource): boolean =>
  !haveOtherNumbers(a, b, 'FILL') && equalOrUnstated(codeOf(a), codeOf(b)) && !differsByName(a, b)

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
  // A message's resource also has a name, which is the same in all its sender's messages about it.
  const lookupKeys = state.name ? [state.name, ...keys] : keys
  const [byKey, byId] = await Promise.all([
    draft.find(type, lookupKeys, CANDIDATES_MAX),
    draft.get(type, draft.possibleIds(item)),
  ])
  const candidates = distinctById([...byId, ...byKey]).filter((each) => draft.isMatchable(each))
  const isMessage = originOf(resource) === 'message'
  if (isMessage && type === 'DiagnosticReport') return matchReport(draft, item, candidates)

  const match = isMessage
    ? await matchMessageResource(draft, item, candidates, byId)
    : await matchDocumentEntry(draft, resource, candidates, keys.some(isReused))
  if (match.stored) return match
  const visit = isMessage || type !== 'Encounter' ? undefined : await findVisit(draft, resource)
  if (visit) return { stored: await withDocumentTime(draft, visit) }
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
  // Any other event continues the last visit, but such an admission matches only its own resend.
  const eligible = isAdmissionWithoutNumber(item)
    ? candidates.filter((each) => byId.some((one) => idOf(one) === idOf(each)))
    : candidates
  const possibleRecords = eligible.filter((each) => canBeVersionOf(item, each))
  const stored =
    chooseBestFit(resource, possibleRecords) ?? (await findAllergyByName(draft, resource))
  const isDiagnosisOrProcedure = type === 'Condition' || type === 'Procedure'
  if (!stored && isDiagnosisOrProcedure) {
    // One local code under two unlike names may be one entry that was renamed.
    const doubts = candidates.filter(
      (each) => mayDifferByName(resource, each) && !differsByName(resource, each),
    )
    return { doubts }
  }
  if (!stored && type === 'MedicationAdministration')
    return { stored: await findRespelledDose(draft, item) }
  if (!type.endsWith('Request')) return { stored }
  if (!stored) return { stored: await findRespelledOrder(draft, item, candidates) }
  // An order may be stored twice: with the placer's number alone, and with the filler's alone.
  const doubts = possibleRecords.filter((each) => codeOf(each) && haveOtherNumbers(each, stored))
  return { stored, doubts }
}

/** Whether the item is an A01 or an A04 whose visit has neither a number nor a start. */
function isAdmissionWithoutNumber({ resource, hints }: Item): boolean {
  // Only those two events say that a visit is not cancelled.
  const isAdmission = hints.facts?.['cancelled'] === false
  return isAdmission && !resource['identifier'] && !timeOf(resource)
}

/**
 * Chooses among the records that a resource may update. It prefers a document with content, then
 * the same number and code or drug, then the same number. Otherwise it takes the first, or the last
 * visit.
 */
function chooseBestFit(
  resource: Resource,
  possibleRecords: readonly Resource[],
): Resource | undefined {
  const withContent = possibleRecords.find((each) => textAt(each, 'content.attachment.data'))
  if (withContent) return withContent
  const withSameNumber = possibleRecords.filter((each) => shareIdentifier(resource, each))
  const withSameCode = withSameNumber.find(
    (each) => codeOf(each) === codeOf(resource) && !differsByName(resource, each),
  )
  if (withSameCode) return withSameCode
  const isSameDrug = (each: Resource): boolean =>
    typeOf(each) === 'MedicationRequest' && compareOrdered(resource, each) === 'same'
  if (withSameNumber.length > 0) return withSameNumber.find(isSameDrug) ?? withSameNumber[0]
  return typeOf(resource) === 'Encounter' ? possibleRecords.at(-1) : possibleRecords[0]
}

/**
 * Chooses the record for a C-CDA entry: the only candidate, if the document uses the entry's id
 * once, and otherwise the one with the same details.
 */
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
 * Finds the visit that an earlier document named with less detail, or with more. One that was
 * withdrawn or erased must not return as a version of another record.
 */
async function findVisit(draft: ChartDraft, visit: Resource): Promise<Resource | undefined> {
  const keys = [visit, identityForm(visit)].flatMap(identityKeys)
  if (keys.some((key) => draft.view.hasClosed?.('Encounter', key))) return undefined
  const [record, secondRecord] = (await draft.find('Encounter', numberKeys(visit), CANDIDATES_MAX))
    .filter((each) => draft.isMatchable(each))
    .filter((each) => startTogether(visit, each) && mayBeOneVisit(visit, each))
  return secondRecord ? undefined : record
}

/**
 * Whether the item may return with another code: a lasting entry, an allergy, or a stated change.
 */
function mayBeRecoded({ resource, hints }: Item): boolean {
  if (originOf(resource) === 'document') return !EVENT_TYPES.test(typeOf(resource))
  return typeOf(resource) === 'AllergyIntolerance' || hints.isChange === true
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
  if (!mayBeRecoded(item) || numberKeys(resource).some(isReused)) return undefined
  const [record, secondRecord] = await draft.find(type, numberKeys(resource), 2)
  if (!record || secondRecord) return undefined
  return visitKey(record) === visitKey(resource) ? record : undefined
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
      draft.isMatchable(each) &&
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
  const isUndatedResult = valueOf(entry) !== '' && timeOf(entry) === ''
  return !isUndatedResult && !precedes(entry, other) && !precedes(other, entry)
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

/**
 * Returns the entry with a state. One that had none is dated by the newest document that lists it.
 */
async function withDocumentTime(draft: ChartDraft, entry: Resource): Promise<Resource> {
  if (stateOf(entry)) return entry
  const documents = await draft.find('DocumentReference', [DOCUMENTS_KEY], CANDIDATES_MAX)
  const [newestTime] = documents
    .filter((each) => citedIds(each, 'context.related').includes(idOf(entry)))
    .map((each) => textAt(each, 'content.attachment.creation'))
    .sort((a, b) => Date.parse(b) - Date.parse(a))
  return withState(entry, inferState(entry, newestTime))
}

/** Whether a message's resource can be a version of a candidate, by the rule for its type. */
function canBeVersionOf(item: Item, other: Resource): boolean {
  const { resource } = item
  switch (typeOf(resource)) {
    case 'AllergyIntolerance':
      return isSameAllergy(item, other)
    case 'Condition':
    case 'Procedure':
      return isSameDiagnosisOrProcedure(resource, other)
    case 'Immunization':
      return isSameImmunization(item, other)
    case 'DocumentReference':
      return hasSameSubId(item, other)
    case 'ServiceRequest':
      return isSameOrder(resource, other)
    case 'MedicationAdministration':
      return codesAgree(resource, other)
    case 'MedicationRequest':
      return isSamePrescription(item, other)
    case 'Encounter':
      return !wasJoinedIntoOtherVisit(other)
    default:
      return !haveOtherNumbers(resource, other, 'FILL')
  }
}

/**
 * Whether two documents have the same sub-id, or both have none. An addendum under its parent's
 * number has one, which keeps the two apart.
 */
function hasSameSubId({ state }: Item, document: Resource): boolean {
  const { subId: sentSubId = '' } = state
  const { subId: storedSubId = '' } = stateOf(document) ?? {}
  return sentSubId === storedSubId
}

/** Whether a visit was joined into another, after which it has no further versions. */
const wasJoinedIntoOtherVisit = (visit: Resource): boolean =>
  Boolean(stateOf(visit)?.facts?.['joined'])

/** Whether two resources have the same sender, or the sender of one is not known. */
function sendersAgree({ state }: Item, other: Resource): boolean {
  const storedSender = stateOf(other)?.sender
  if (!state.sender || !storedSender) return true
  return state.sender === storedSender
}

const codesAgree = (a: Resource, b: Resource): boolean =>
  equalOrUnstated(codeOf(a), codeOf(b)) && !differsByName(a, b)
const equalOrUnstatedAt = (path: string, a: Resource, b: Resource): boolean =>
  equalOrUnstated(textAt(a, path).toLowerCase(), textAt(b, path).toLowerCase())
const dayOf = (resource: Resource): string => timeOf(resource).slice(0, 10)

/** An allergy is known by its number, or else by its allergen. Only an update changes its code. */
function isSameAllergy({ resource, hints }: Item, other: Resource): boolean {
  if (shareIdentifier(resource, other))
    return hints.isChange === true || codesAgree(resource, other)
  if (haveOtherNumbers(resource, other) || !codesAgree(resource, other)) return false
  // A local code may mean another substance elsewhere, or any free text, so its name must agree
  // too.
  const system = textAt(resource, 'code.coding.system').toLowerCase()
  const otherSystem = textAt(other, 'code.coding.system').toLowerCase()
  const isStandardCode = system === otherSystem && /^(?:http|urn:oid)/.test(system)
  return isStandardCode || equalOrUnstatedAt('code.text', resource, other)
}

/** Within one visit and category, an entry is known by its number, or else by its code and time. */
function isSameDiagnosisOrProcedure(resource: Resource, other: Resource): boolean {
  if (visitKey(resource) !== visitKey(other) || haveOtherNumbers(resource, other)) return false
  if (!equalOrUnstatedAt('category.coding.code', resource, other)) return false
  if (shareIdentifier(resource, other)) return true
  // A candidate with another code was found through the resource's number, if that has one.
  if (!equalOrUnstated(codeOf(resource), codeOf(other))) return numbersOf(resource).length > 0
  if (differsByName(resource, other) || mayDifferByName(resource, other)) return false
  // A procedure is often done at another time than was planned, and its plan may be sent again.
  if (isPlanStatus(other['status']) && resource['status'] === 'completed') return true
  if (isPlanStatus(resource['status']) && idOf(resource) === idOf(other)) return true
  return timeOf(resource) === '' || timeOf(other) === '' || isSameTime(resource, other)
}

/**
 * A dose is known by its vaccine and its number, and unless it is a change also by its day. Without
 * a shared number, it needs the same day and sender.
 */
function isSameImmunization(item: Item, other: Resource): boolean {
  const { resource, hints } = item
  if (!codesAgree(resource, other)) return false
  const isChange = hints.isChange === true
  if (shareIdentifier(resource, other))
    return isChange || equalOrUnstated(dayOf(resource), dayOf(other))
  if (haveOtherNumbers(resource, other) || dayOf(resource) !== dayOf(other)) return false
  if (!sendersAgree(item, other)) return false
  // A refusal and a given dose are two records, so only a change or a deletion bridges two
  // statuses.
  return (
    isChange ||
    other['status'] === 'entered-in-error' ||
    equalOrUnstatedAt('status', resource, other)
  )
}

/**
 * A prescription is known by its numbers. A change or an answer may spell its drug in another way,
 * so another name shows a further drug only in a new order from the same sender, or in the order of
 * another sender.
 */
function isSamePrescription(item: Item, other: Resource): boolean {
  const { resource, hints, state } = item
  if (isOtherSendersDrug(item, other)) return false
  // The converter reports an ORC-1 that begins or accepts an order as the claim `placed`.
  const isNewOrder = hints.claims?.['placed'] !== undefined
  const isFurtherDrug =
    isNewOrder && differsByName(resource, other) && stateOf(other)?.sender === state.sender
  return !isFurtherDrug && !haveOtherNumbers(resource, other, 'FILL')
}

/** Finds a report by its order number, its test and its time, or else by the first two alone. */
async function matchReport(
  draft: ChartDraft,
  item: Item,
  candidates: readonly Resource[],
): Promise<Match> {
  const { resource } = item
  const isSameTest = (other: Resource): boolean =>
    hasSameParentResult(draft, item, other) && isSameOrder(resource, other)
  const atSameTime = candidates.filter((each) => isSameTest(each) && isSameTime(resource, each))
  const [stored] = atSameTime
  if (stored) return { stored, doubts: atSameTime.filter((each) => haveOtherNumbers(each, stored)) }
  const reportsOfOrder = await draft.find('DiagnosticReport', numberKeys(resource), REPORTS_MAX)
  const ofTest = reportsOfOrder.filter(isSameTest)
  const match = matchReportOfOtherTime(draft, item, ofTest)
  return match.stored ? match : ((await matchRespelledReport(draft, item, ofTest)) ?? match)
}

/**
 * Finds a report whose number or code another department has spelled differently. At another time,
 * only a correction or a cancellation can be its version. `ofTest` have the item's own spelling.
 */
async function matchRespelledReport(
  draft: ChartDraft,
  item: Item,
  ofTest: readonly Resource[],
): Promise<Match | undefined> {
  const { resource, stamp } = item
  const reports = (await findRespelledReports(draft, item, REPORTS_MAX)).filter((each) =>
    hasSameParentResult(draft, item, each),
  )
  const atSameTime = reports.filter((each) => isSameTime(resource, each))
  if (atSameTime.length > 0)
    return atSameTime.length === 1 ? { stored: atSameTime[0] } : { doubts: atSameTime }
  const isCorrectionOrCancellation = stamp.rank !== undefined && stamp.rank >= RANK.corrected
  if (ofTest.length > 0 || !isCorrectionOrCancellation) return undefined
  return matchReportOfOtherTime(draft, item, reports)
}

/** Whether two reports follow from the same result (OBR-26, kept as `subId`), or both from none. */
function hasSameParentResult(draft: ChartDraft, item: Item, other: Resource): boolean {
  const { subId } = item.state
  const otherState = stateOf(other)
  // An earlier release stored no state, so only the id of its report tells OBR-26.
  if (!otherState) return !subId || draft.possibleIds(item).includes(idOf(other))
  const isSplitOffPart = otherState.group !== undefined
  return otherState.subId === subId && !isSplitOffPart
}

/** Whether the specimen is still to be taken, so that OBR-7 is absent or only a plan. */
const isPlanned = (report: Resource): boolean =>
  rankOf(report) === RANK.registered && !report['result']

/**
 * Decides whether a report's time has changed, or whether it is the next report of a series.
 * `storedReports` are those of its order and test. Only the time of a single one can change.
 */
function matchReportOfOtherTime(
  draft: ChartDraft,
  item: Item,
  storedReports: readonly Resource[],
): Match {
  const { resource, stamp, hints } = item
  const [storedReport] = storedReports
  if (storedReport === undefined || draft.isReserved(storedReport)) return {}
  if (storedReports.length > 1) {
    const isUndatedCorrection = !timeOf(resource) && stamp.rank === RANK.corrected
    return isUndatedCorrection ? { doubts: storedReports } : {}
  }
  // The placer's number alone cancels the rest of an order, and not a specimen that is finished.
  const cancelsRestOfOrder =
    hints.cancels && !hasFillerNumber(resource) && hasFillerNumber(storedReport)
  if (cancelsRestOfOrder && isFinal(rankOf(storedReport))) return {}

  const time = timeOf(resource)
  const storedTime = timeOf(storedReport)
  const differsOnlyInPrecision = time.startsWith(storedTime) || storedTime.startsWith(time)
  if (differsOnlyInPrecision || isPlanned(storedReport) || isPlanned(resource))
    return { stored: storedReport }
  const isCorrectionOrCancellation = stamp.rank !== undefined && stamp.rank >= RANK.corrected
  return isCorrectionOrCancellation ? { doubts: storedReports } : {}
}
