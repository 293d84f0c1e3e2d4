/**
 * Maps order and pharmacy messages: a request for each order, in the state that ORC gives it.
 *
 * ORC-1, the order control code, also tells the update rules in what role the sender speaks, and
 * what it claims: that it placed the order, gives it a status, refuses one, or abandons its
 * results.
 */
import type { ConvertOptions, Hints } from '../conversion.ts'
import type { Role, Stated } from '../updates/state.ts'
import { addAllergies } from './allergies.ts'
import type { Chart } from './chart.ts'
import { concept, conceptKey, describedConcept } from './codes.ts'
import { RESTRICTED } from './confidentiality.ts'
import { clinician, entityIdentifier, identifierKey, type Identifier } from './datatypes.ts'
import { orCleared, table, type Element } from './json.ts'
import { cutBefore, cutOrders, named, type Segment } from './message.ts'
import { textOf } from './observation-value.ts'
import { addObservations } from './observations.ts'
import { mapOrderType } from './order-types.ts'
import { addAdministrations, mapPrescription } from './pharmacy.ts'
import { priority, scheduleCleared, readSchedules } from './schedule.ts'

/** HL7 table 0119: each request, its notice and its confirmation. */
const statusByControl = table({
  cancelled: 'CA OC CR UA',
  stopped: 'DC OD DR RP RU RQ',
  'on-hold': 'HD OH HR',
  active: 'RL OE OR',
})
/** The status that each refusal denies. */
const refusedBy = table({ cancelled: 'UC', stopped: 'UD UM', 'on-hold': 'UH', active: 'UR' })
/** The control codes with which a placer asks to end, hold, release, replace or change an order. */
const REQUESTS = /^(?:CA|DC|HD|RL|RP|XO)$/
/** The control codes with which a filler reports a step of its own. */
const NOTICES = /^(?:OC|OD|OH|OE|RU|UA|XX)$/
/** How far a result may have got that the filler gives up with the order. */
const abandonedBy = table({ registered: 'CR UA', preliminary: 'OC' })
/** HL7 table 0038. */
const statusByState = table({
  active: 'A IP SC',
  completed: 'CM',
  cancelled: 'CA',
  stopped: 'DC RP',
  'on-hold': 'HD',
})
/** The control codes that begin an order, or accept a new one. */
const NEW = /^(?:NW|SN|RO|CH|PA|OK)$/
/** A prior result, a refused change, or a query or refill request, none of which orders anything. */
const NO_ORDER = /^(?:PR|UX|DE|SS|RF|DF)$/
/** The control codes that change an order or report on it, and repeat all of it. */
const RESTATES = /^(?:XO|XX|XR|RE|SC)$/
/** The control codes with which a sender describes an order of its own. */
const DESCRIBES = /^(?:NW|RO|PA|XX)$/
/** The control codes that discontinue an order. */
const DISCONTINUES = /^(?:DC|OD|DR)$/i
const REREADING_COST_PER_CHARACTER = 32

/**
 * Maps each order of a message. A prior result, a diet or a supply is only kept in the original.
 */
export function mapOrders(chart: Chart): void {
  const [beforeOrders, ...orders] = cutOrders(chart.segments, 'OBR')
  const isPharmacy = /^(?:RDE|RRE|OMP|ORP)$/i.test(beforeOrders[0]!.get(9))
  addAllergies(chart, 'copy')
  addObservations(chart, beforeOrders, {})
  let orc: Segment | undefined
  for (const order of orders) {
    const firstSegment = order[0]!
    const hasOwnOrc = firstSegment.name === 'ORC'
    if (hasOwnOrc) orc = firstSegment
    else chart.spend(rereadingCost(orc))

    const hasSegment = (...names: string[]): boolean =>
      order.some(({ name }) => names.includes(name))
    const isDrug = hasSegment('RXO', 'RXE')
    const isDietOrSupply = hasSegment('ODS', 'ODT', 'RQD') && !hasSegment('OBR') && !isDrug
    // Without an ORC of its own, an OBR is a further test of the order, or a prior result.
    const isPriorResult = !hasOwnOrc && /^[FC]$/.test(firstSegment.get(25))
    if (isPriorResult || NO_ORDER.test(orc?.get(1) ?? '') || isDietOrSupply) {
      chart.warnings.add('an ORC or OBR that orders no test or drug is only in the original')
      continue
    }
    const withOrc = orc && !hasOwnOrc ? [orc, ...order] : order
    addOrder(chart, withOrc, isPharmacy || isDrug ? 'drug' : 'service')
  }
}

/**
 * Gives what it costs of the message's size limit to read an ORC again for a further test. That is
 * counted so that many tests under a long ORC cannot take quadratic time.
 */
function rereadingCost(orc: Segment | undefined): number {
  return orc ? REREADING_COST_PER_CHARACTER * orc.source.length : 0
}

/** Maps the doses that were given, and the stop of an order that the message repeats. */
export function mapAdministrations(
  chart: Chart,
  { withoutNewTypes = false }: ConvertOptions,
): void {
  for (const order of cutBefore(chart.segments, ({ name }) => name === 'ORC')) {
    const [ordered] = cutBefore(order, ({ name }) => name === 'RXA' || name === 'OBX')
    addRepeatedOrder(chart, ordered, /^(?:cancelled|stopped|on-hold)$/, withoutNewTypes)
    addAdministrations(chart, order, readOrderNumbers(chart, order)[0])
    addObservations(chart, order, {})
  }
}

/**
 * Maps the order that a dose or a dispense repeats, but only if it is discontinued, so that neither
 * can reopen it. The sender is warned if it changes the order, or gives it an `unapplied` status.
 */
export function addRepeatedOrder(
  chart: Chart,
  order: readonly Segment[],
  unapplied: RegExp,
  withoutStop = false,
): void {
  const [orc] = named(order, 'ORC')
  if (orc === undefined) return
  const control = orc.get(1).toUpperCase()
  const controlStatus = statusByControl(control)
  const status = controlStatus ?? statusByState(orc.get(5)) ?? ''
  const isStop = DISCONTINUES.test(control) || (!controlStatus && /^DC$/i.test(orc.get(5)))
  if (isStop && withoutStop)
    chart.omit('ORC-1', 'stopping the order needs the scope MedicationRequest.c')
  else if (isStop) addOrder(chart, order, 'drug')
  else if (unapplied.test(status) || control === 'XO' || control === 'XX')
    chart.warnings.add('a RAS or RDS message changes its order only to discontinue it')
}

/** Reads the placer's and the filler's number from fields 2 and 3 of OBR, or else of ORC. */
export function readOrderNumbers({ facility }: Chart, order: readonly Segment[]): Identifier[] {
  const sources = [...named(order, 'OBR'), ...named(order, 'ORC')]
  return ['PLAC', 'FILL'].flatMap((type, at) =>
    sources
      .flatMap((each) => entityIdentifier(each.first(at + 2), facility, type) ?? [])
      .slice(0, 1),
  )
}

/**
 * Adds the ServiceRequest or MedicationRequest of one order, and the observations that come with
 * it.
 */
export function addOrder(chart: Chart, order: readonly Segment[], kind: 'drug' | 'service'): void {
  const isDrug = kind === 'drug'
  const [orc] = named(order, 'ORC')
  const [obr] = named(order, 'OBR')
  const diagnoses = named(order, 'DG1')
  const identifier = readOrderNumbers(chart, order)
  const control = orc?.get(1).toUpperCase() ?? 'NW'
  const isNew = NEW.test(control)
  const statedStatus = statusByControl(control) ?? statusByState(orc?.get(5) ?? '')
  const status = statedStatus ?? (isNew ? 'active' : 'unknown')
  const group = orc && readGroupNumber(chart, orc)
  const reason = orc && concept(orc.first(16))
  const detail = isDrug ? mapPrescription(chart, order) : mapService(chart, order)
  // One order number may cover several tests, so a test's code is part of its key.
  const testCode = isDrug ? '' : obr && conceptKey(obr.first(4))
  const key = [identifierKey(identifier[0]) ?? chart.digest, testCode]
  const note = mapNotes(order, detail['note'], isDrug)
  const orderer = findOrderer(orc, obr)
  const prescriber = orderer ? undefined : findPrescriber(order)
  const statusElements = isDrug
    ? { status, statusReason: reason, groupIdentifier: group }
    : { status: status.replace(/cancelled|stopped/, 'revoked'), requisition: group }
  const request = {
    identifier,
    ...statusElements,
    intent: 'order',
    subject: chart.subject,
    encounter: chart.encounter,
    authoredOn: isNew && orc ? chart.times.dateTime(orc, 9) : undefined,
    requester: orCleared(orderer ?? prescriber, orc?.cleared(12), obr?.cleared(16)),
    ...detail,
    ...(isDrug && { category: [mapOrderType(chart, orc, 'medicationrequest')] }),
    reasonCode: orCleared(
      [detail['reasonCode'], diagnoses.map(describedConcept)].flat(),
      diagnoses[0]?.cleared(3),
    ),
    note,
  }
  const labels = diagnoses.some((dg1) => /^Y/i.test(dg1.get(18))) ? [RESTRICTED] : []
  chart.add(isDrug ? 'MedicationRequest' : 'ServiceRequest', key, request, labels, {
    recorded: orc && chart.times.instant(orc, 9),
    ...readClaims(chart, order, control, statedStatus),
    ...defaultsHint(control, prescriber !== undefined, isDrug),
  })
  addObservations(chart, order, { key: JSON.stringify(['order', key]) })
}

/** Reads ORC-4, the number of the requisition, or the mark that `""` has cleared it. */
function readGroupNumber({ facility }: Chart, orc: Segment): Identifier | symbol | undefined {
  return orc.cleared(4) ?? entityIdentifier(orc.first(4), facility, 'group')
}

/** Reads the ordering provider from ORC-12, or else from OBR-16. */
function findOrderer(orc: Segment | undefined, obr: Segment | undefined): Element | undefined {
  const inOrc = orc && clinician(orc.first(12))
  if (inOrc) return inOrc
  return obr && clinician(obr.first(16))
}

/**
 * Collects an order's notes: those of its schedule, OBR-13, its NTE segments and a test's ORC-16.
 */
function mapNotes(order: readonly Segment[], scheduleNotes: unknown, isDrug: boolean): unknown {
  const [orc] = named(order, 'ORC')
  const [obr] = named(order, 'OBR')
  const [beforeResults] = cutBefore(order, ({ name }) => name === 'OBX')
  const ntes = named(beforeResults, 'NTE')
  // A drug has ORC-16 as its `statusReason`. A test has no such element, so it becomes a note.
  const reasonSource = isDrug ? undefined : orc
  const notes = [
    obr?.first(13).text(),
    ntes.map((nte) => textOf(nte, 3)).join('\n'),
    reasonSource?.get(16, 2) || reasonSource?.get(16),
  ]
  return orCleared(
    [scheduleNotes, notes.map((text) => ({ text }))].flat(),
    obr?.cleared(13),
    ntes[0]?.cleared(3),
    reasonSource?.cleared(16),
  )
}

/**
 * Names the elements that may only fill gaps. A change of state often repeats only a part of the
 * order.
 */
function defaultsHint(control: string, hasOnlyPrescriber: boolean, isDrug: boolean): Hints {
  const statesWholeOrder = control === '' || NEW.test(control) || RESTATES.test(control)
  if (statesWholeOrder) return hasOnlyPrescriber ? { defaults: ['requester'] } : {}
  const defaults = [
    'code',
    'medicationCodeableConcept',
    'dosageInstruction',
    'occurrenceTiming',
    'requester',
  ]
  return { isPartial: true, defaults: isDrug ? [...defaults, 'category'] : defaults }
}

/** The name in RXO-14 or RXE-13. The DEA number beside it stays in the original. */
function findPrescriber(order: readonly Segment[]): Element | undefined {
  const xcn = [
    ...named(order, 'RXO').map((rxo) => rxo.first(14)),
    ...named(order, 'RXE').map((rxe) => rxe.first(13)),
  ].find((each) => each(2))
  return xcn && { type: 'Practitioner', ...clinician(xcn) }
}

/**
 * Tells from ORC-1 in what capacity the sender speaks. Some prescribing systems send the pharmacy's
 * encoded order too, so that proves no owner.
 */
function inferRole(control: string, isEncoded: boolean): Role {
  if (REQUESTS.test(control)) return isEncoded ? 'statement' : 'action'
  if (control === '') return 'statement'
  if (DESCRIBES.test(control) && !isEncoded) return 'statement'
  return NOTICES.test(control) ? 'notice' : 'copy'
}

/** Returns the role of an ORC's sender, and what it asks for, refuses or reports (its claims). */
function readClaims(
  chart: Chart,
  order: readonly Segment[],
  control: string,
  statedStatus?: string,
): Hints {
  const type = chart.segments[0]!.get(9)
  const isEncoded = /^RDE$/i.test(type) || named(order, 'RXE').length > 0
  const role = inferRole(control, isEncoded)
  // A new order implies the status `active` only if it is the placer's own, and not a copy.
  const isPlacersNewOrder = NEW.test(control) && role === 'statement'
  const status = statedStatus ?? (isPlacersNewOrder ? 'active' : undefined)
  const abandoned = readAbandoned(chart, order, control)
  const refused = refusedBy(control)
  const claims: Record<string, string[]> = {}
  if (NEW.test(control)) claims['placed'] = []
  if (control === 'OK') claims['accepted'] = []
  if (control === 'XO' || control === 'XX') claims['changed'] = []
  if (status) claims['status'] = [status]
  if (refused) claims['refused'] = [refused]
  if (abandoned) claims['abandoned'] = [abandoned]
  return { role, claims: { ...claims, ...readTimeClaims(chart, order, statedStatus) } }
}

/**
 * Reads when an order stops, or else when it starts if that is after its message. A stop takes
 * effect at a later ORC-15, and otherwise at ORC-9.
 */
function readTimeClaims({ times }: Chart, order: readonly Segment[], status = ''): Stated {
  const [orc] = named(order, 'ORC')
  if (orc === undefined || named(order, 'OBR').length > 0) return {}
  const effective = times.dateTime(orc, 15)
  const later = Date.parse(effective ?? '') > Date.parse(times.sent ?? '') ? effective : undefined
  if (!/^(?:cancelled|stopped)$/.test(status)) return later ? { starts: [later] } : {}
  const time = later ?? times.dateTime(orc, 9) ?? effective
  return { stops: time ? [time] : [] }
}

/**
 * Reads up to which status the filler gives up the order's results. `final` has the specimen's time
 * after it.
 */
function readAbandoned(
  chart: Chart,
  order: readonly Segment[],
  control: string,
): string | undefined {
  const [obr] = named(order, 'OBR')
  // The filler cancels the order, marks its report as cancelled, and names it by the filler's
  // number.
  const isWithdrawn = control === 'OC' && obr?.get(25) === 'X' && obr.get(3) !== ''
  const highestStatus = isWithdrawn ? finalWithSpecimenTime(chart, obr) : abandonedBy(control)
  // A report says itself which results it withdraws, so its ORC gives up none.
  const isReport = obr !== undefined && /^(?:ORU|OUL)$/i.test(chart.segments[0]!.get(9))
  return isReport ? undefined : highestStatus
}

function finalWithSpecimenTime({ times }: Chart, obr: Segment): string {
  const specimenTime = times.dateTime(obr, 7)
  return specimenTime ? `final ${specimenTime}` : 'final'
}

/** Maps the part of a ServiceRequest that says which test is wanted, and when. */
function mapService(chart: Chart, order: readonly Segment[]): Element {
  const [obr] = named(order, 'OBR')
  const [step, secondStep] = readSchedules(chart, order)
  if (secondStep !== undefined)
    chart.omit('TQ', "only the first schedule of a test's order was mapped")
  const start = step?.period['start'] ?? readRequestedTime(chart, obr)
  // Without a start, a `""` in any field that could give one clears the stored start.
  const clearedStart = scheduleCleared(order, 3, 7) ?? obr?.cleared(6) ?? obr?.cleared(7)
  const singleOccurrence = step?.period['end']
    ? { occurrencePeriod: step.period }
    : { occurrenceDateTime: start ?? clearedStart }
  return {
    category: obr?.cleared(24) ?? [obr && concept(obr.first(24), 'HL70074')],
    priority:
      step?.priority ?? priority(obr?.get(5) ?? '') ?? scheduleCleared(order, 9) ?? obr?.cleared(5),
    code: obr && concept(obr.first(4)),
    ...(step?.isRepeated ? { occurrenceTiming: step.timing } : singleOccurrence),
    asNeededBoolean: step?.isAsNeeded || scheduleCleared(order, 3),
    reasonCode: obr?.cleared(31) ?? obr?.all(31).map((reason) => concept(reason)),
    note: [{ text: step?.condition }, { text: step?.text }],
  }
}

/** Reads when a test is wanted from OBR-6, or else from the time of its observation in OBR-7. */
function readRequestedTime({ times }: Chart, obr: Segment | undefined): string | undefined {
  if (obr === undefined) return undefined
  return times.dateTime(obr, 6) ?? times.dateTime(obr, 7)
}
