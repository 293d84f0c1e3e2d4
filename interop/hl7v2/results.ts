/** Maps an ORU or OUL message: a DiagnosticReport for each OBR, with its Observations and Specimens. */
import { classifyOrder } from './categories.ts'
import type { Chart, Reference } from './chart.ts'
import { concept, conceptKey, UNKNOWN } from './codes.ts'
import { entityIdentifier, identifierKey, numberedClinician, type Identifier } from './datatypes.ts'
import { table, type Element } from './json.ts'
import { cutBefore, cutOrders, named, type Segment } from './message.ts'
import { addObservations, notesAfter, notesCleared } from './observations.ts'
import { addOrder } from './orders.ts'

const reportStatus = table({
  registered: 'O I S',
  partial: 'A R N',
  preliminary: 'P',
  corrected: 'C M',
  final: 'F',
  cancelled: 'X',
})
const resultStatus = table({ preliminary: 'P', corrected: 'C', final: 'F', cancelled: 'X' })

/** The order control codes (ORC-1) that ask for a cancellation, or report one. */
const CANCELLATION = /^(?:CA|OC)$/i
/** Those, the confirmation of a cancellation, and the refusals to cancel or discontinue. */
const ORDER_UPDATE = /^(?:CA|OC|CR|UC|UD)$/i

/** The placer's and the filler's number of a report's order. */
interface OrderNumbers {
  readonly placer: Identifier | undefined
  readonly filler: Identifier | undefined
}

/** Whether ORC-1 is one of these codes. */
function hasControlCode(orc: Segment | undefined, codes: RegExp): boolean {
  return orc !== undefined && codes.test(orc.get(1))
}

/**
 * Maps an ORU message. An OBX that follows no OBR becomes an Observation without a report. An ORC
 * without an OBR may still update its order.
 */
export function mapResults(chart: Chart): void {
  const [beforeOrders, ...orders] = cutOrders(chart.segments, 'OBR')
  addObservations(chart, beforeOrders, {})
  for (const order of orders) {
    const obrAt = order.findIndex(({ name }) => name === 'OBR')
    const [orc] = named(order, 'ORC')
    if (obrAt < 0) {
      addObservations(chart, order, {})
      if (hasControlCode(orc, ORDER_UPDATE)) addOrder(chart, [orc!], 'service')
      continue
    }
    addObservations(chart, order.slice(0, obrAt), {})
    addReport(chart, order.slice(obrAt), orc)
  }
}

/**
 * Maps an OUL message. R22 and R23 have a specimen before its orders, R24 before an order's
 * results, and ORC follows OBR. Each order is rearranged as an ORU would have it.
 */
export function mapLabResults(chart: Chart): void {
  const { segments } = chart
  const firstOf = (...names: string[]): string | undefined =>
    segments.find(({ name }) => names.includes(name))?.name
  const isOrcFirst = firstOf('ORC', 'OBR') === 'ORC'
  const isBySpecimen = firstOf('SPM', 'OBR') === 'SPM'
  for (const group of cutBefore(segments, ({ name }) => isBySpecimen && name === 'SPM')) {
    const [beforeOrders, ...orders] = isOrcFirst
      ? cutOrders(group, 'OBR')
      : cutBefore(group, ({ name }) => name === 'OBR')
    const isSharedSpecimen = beforeOrders[0]?.name === 'SPM' && named(group, 'OBR').length > 0
    if (!isSharedSpecimen) addObservations(chart, beforeOrders, {})
    addLabOrders(chart, orders, isSharedSpecimen ? beforeOrders : [])
  }
}

/**
 * Adds a report for each order. `sharedSpecimen` is their SPM with the segments about it, if any.
 */
function addLabOrders(
  chart: Chart,
  orders: readonly Segment[][],
  sharedSpecimen: readonly Segment[],
): void {
  let specimenSegments = sharedSpecimen
  for (const order of orders) {
    const withoutOrc = order.filter(({ name }) => name !== 'ORC')
    const obrAt = withoutOrc.findIndex(({ name }) => name === 'OBR')
    if (obrAt < 0) {
      addObservations(chart, withoutOrc, {})
      continue
    }
    addObservations(chart, withoutOrc.slice(0, obrAt), {})
    const [orc] = named(order, 'ORC')
    addReport(chart, [...withSpecimensLast(withoutOrc, obrAt), ...specimenSegments], orc)
    // The observations about a shared specimen go only with its first order.
    specimenSegments = specimenSegments.slice(0, 1)
  }
}

/** Returns an order from its OBR on, with its specimens after its results, as in an ORU. */
function withSpecimensLast(order: readonly Segment[], obrAt: number): Segment[] {
  const start = order.findIndex(({ name }) => name === 'SPM')
  if (start <= obrAt) return order.slice(obrAt)
  const end = order.findLastIndex(({ name }) => name === 'SPM' || name === 'SAC') + 1
  return [...order.slice(obrAt, start), ...order.slice(end), ...order.slice(start, end)]
}

/** Reads the order numbers from fields 2 and 3 of OBR, or else of ORC. */
function readOrderNumbers(chart: Chart, obr: Segment, orc: Segment | undefined): OrderNumbers {
  const readNumber = (field: number, type: string): Identifier | undefined => {
    const inObr = entityIdentifier(obr.first(field), chart.facility, type)
    const inOrc = orc && entityIdentifier(orc.first(field), chart.facility, type)
    return inObr ?? inOrc
  }
  return { placer: readNumber(2, 'PLAC'), filler: readNumber(3, 'FILL') }
}

/**
 * Builds the key that names a report in every message: its order, its test (OBR-4), and its parent
 * result (OBR-26), which tells child orders apart.
 */
function reportKey(chart: Chart, obr: Segment, orderNumbers: OrderNumbers): string {
  const order = identifyOrder(chart, obr, orderNumbers)
  return JSON.stringify([order, conceptKey(obr.first(4)), obr.get(26, 1), obr.get(26, 2)])
}

/**
 * Returns the part of a report's key that names its order. The filler's number is enough. A
 * standing order has one placer number for many results, so that number goes with the time (OBR-7).
 */
function identifyOrder(chart: Chart, obr: Segment, { placer, filler }: OrderNumbers): unknown {
  if (filler) return identifierKey(filler)
  const observationTime = obr.get(7)
  if (placer) return [identifierKey(placer), observationTime]
  // With no number, the time names the order. With no time either, only the message's hash is left.
  return [null, observationTime || chart.digest]
}

/**
 * Whether a report is cancelled. Its own status (OBR-25) decides. Without one, a cancellation in
 * ORC-1 counts if the filler's number names the specimen. Otherwise it is only about the order.
 */
function isCancelledReport(
  obr: Segment,
  orc: Segment | undefined,
  { filler }: OrderNumbers,
): boolean {
  const sentStatus = obr.get(25)
  if (sentStatus !== '') return reportStatus(sentStatus) === 'cancelled'
  return hasControlCode(orc, CANCELLATION) && filler !== undefined
}

/** Maps OBR-25 to a report's status. A code that is not known also adds a warning to the chart. */
function readReportStatus(chart: Chart, obr: Segment): string {
  return chart.lookUp(obr, 25, reportStatus) ?? 'unknown'
}

/**
 * Adds the specimens, the results and then the report of one order. `segments` begin with its OBR.
 * If the ORC updates the order itself, this also adds the ServiceRequest.
 */
function addReport(chart: Chart, segments: readonly Segment[], orc: Segment | undefined): void {
  // The specimens, results and files are the report's members. They are added from this index on.
  const firstMemberAt = chart.added.length
  const { times, facility } = chart
  const obr = segments[0]!
  const orderNumbers = readOrderNumbers(chart, obr, orc)
  const { placer, filler } = orderNumbers
  const key = reportKey(chart, obr, orderNumbers)
  const [resultSegments, ...specimenGroups] = cutBefore(segments, ({ name }) => name === 'SPM')
  const specimens = specimenGroups.map((group) => addSpecimen(chart, group, key))
  const isCancelled = isCancelledReport(obr, orc, orderNumbers)
  const recorded = times.instant(obr, 22)
  const service = classifyOrder(chart, segments)
  const onlySpecimen = specimens.length === 1 ? specimens[0] : undefined
  const context = {
    key,
    recorded,
    effective: times.dateTime(obr, 7),
    status: resultStatus(obr.get(25)),
    service,
    specimen: { ...onlySpecimen, display: specimenSource(obr) },
    parent: obr.first(26),
    isChild: obr.raw(29) !== '',
    parentOrder: parentOrderNumber(obr, facility, orderNumbers),
  }
  const { results, files, isPartial } = addObservations(chart, resultSegments, context)
  // An OBX after an SPM is about that specimen, and is not listed among the report's results.
  for (const [at, group] of specimenGroups.entries()) {
    const aboutSpecimen = { key: `${key} SPM`, specimen: specimens[at], subId: `SPM ${at} ` }
    addObservations(chart, group, { ...context, ...aboutSpecimen })
  }
  const members = chart.added.slice(firstMemberAt)

  const report = {
    extension: [orderingClinician(obr, orc, facility)],
    identifier: [placer, filler],
    status: isCancelled ? 'cancelled' : readReportStatus(chart, obr),
    category: service.reportCategories,
    code: concept(obr.first(4)) ?? UNKNOWN,
    subject: chart.subject,
    encounter: chart.encounter,
    effectiveDateTime: context.effective,
    issued: recorded,
    specimen: specimens,
    result: results,
    conclusion: notesAfter(segments, 'OBR') || notesCleared(segments, 'OBR'),
    presentedForm: files,
  }
  const subId = `${obr.get(26, 1)} ${obr.get(26, 2)}`.trim()
  // Without OBR-24 the category is only inferred, so it must not replace a stored one.
  const defaults = obr.get(24) ? [] : ['category']
  const hints = { recorded, cancels: isCancelled, subId, isPartial, defaults }
  const reference = chart.add('DiagnosticReport', [key], report, [], hints)
  chart.setParent(reference, members)

  // To give up one specimen does not end a standing order, so the order is then left as it is.
  const cancelsOneSpecimen = isCancelled && filler !== undefined
  if (hasControlCode(orc, ORDER_UPDATE) && !cancelsOneSpecimen)
    addOrder(chart, [orc!, obr], 'service')
}

/**
 * Makes the extension that says who ordered a report. R4 names this clinician only in the order,
 * which a laboratory may have no scope to create.
 */
function orderingClinician(
  obr: Segment,
  orc: Segment | undefined,
  facility: string,
): Element | undefined {
  const clinicians = [obr.first(16), orc?.first(12)].map(
    (xcn) => xcn && numberedClinician(xcn, facility),
  )
  const orderer = clinicians.find(Boolean)
  if (!orderer) return undefined
  return { url: 'urn:stele:ordered-by', valueReference: { type: 'Practitioner', ...orderer } }
}

/**
 * Describes the specimen in words. OBR-15 has the specimen's type, additives, method and site, each
 * with its code and text.
 */
function specimenSource(obr: Segment): string {
  const source = obr.first(15)
  const words = source.parts.map((_, index) => {
    const component = index + 1
    // Only a code system shows `code&text&system`. Otherwise an `&` may be part of the words.
    const isCoded = source(component, 3) !== ''
    const text = isCoded ? source(component, 2) : ''
    return text || source.whole(component)
  })
  return words.filter(Boolean).join(', ')
}

/**
 * Returns the number of the order that has the parent result: the one in OBR-29, or else the
 * report's own. In both, the filler's number comes before the placer's.
 */
function parentOrderNumber(
  obr: Segment,
  facility: string,
  { placer, filler }: OrderNumbers,
): Identifier | undefined {
  // OBR-29.1 is the placer's number and OBR-29.2 the filler's, with their parts as subcomponents.
  const parentField = obr.first(29)
  const hasFillerNumber = parentField(2) !== ''
  const sentNumber = hasFillerNumber
    ? entityIdentifier((part) => parentField(2, part), facility, 'FILL')
    : entityIdentifier((part) => parentField(1, part), facility, 'PLAC')
  return sentNumber ?? filler ?? placer
}

/** Adds the Specimen of an SPM and its notes. The filler's id (SPM-2.2) precedes the placer's. */
function addSpecimen(chart: Chart, group: readonly Segment[], orderKey: string): Reference {
  const spm = group[0]!
  const { times } = chart
  const value = spm.get(2, 2) || spm.get(2, 1)
  const start = times.dateTime(spm, 17)
  const end = times.dateTime(spm, 17, 2)
  return chart.add('Specimen', [orderKey, value], {
    identifier: [{ value }],
    type: concept(spm.first(4), 'HL70487'),
    subject: chart.subject,
    receivedTime: times.dateTime(spm, 18),
    collection: {
      ...(end
        ? { collectedPeriod: times.period(start, end, 'SPM-17') }
        : { collectedDateTime: start }),
      method: concept(spm.first(7)),
      bodySite: concept(spm.first(8)),
    },
    condition: [...spm.all(21), ...spm.all(24)].map((state) => concept(state)),
    note: [{ text: spm.first(14).text() }, { text: notesAfter(group, 'SPM') }],
  })
}
