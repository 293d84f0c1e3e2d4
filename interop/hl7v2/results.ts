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

/** An ORC in a report that cancels the order, or refuses to end it. */
const isAboutOrder = (orc: Segment | undefined): boolean =>
  /^(?:CA|OC|CR|UC|UD)$/i.test(orc?.get(1) ?? '')

/** Maps an ORU message. */
export function mapResults(chart: Chart): void {
  const [beforeOrders, ...orders] = cutOrders(chart.segments, 'OBR')
  addObservations(chart, beforeOrders, {})
  for (const order of orders) {
    const at = order.findIndex(({ name }) => name === 'OBR')
    const [orc] = named(order, 'ORC')
    addObservations(chart, at < 0 ? order : order.slice(0, at), {})
    if (at >= 0) addReport(chart, order.slice(at), orc)
    else if (isAboutOrder(orc)) addOrder(chart, [orc!], false)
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
    const [head, ...orders] = isOrcFirst
      ? cutOrders(group, 'OBR')
      : cutBefore(group, ({ name }) => name === 'OBR')
    const isSharedSpecimen = head[0]?.name === 'SPM' && named(group, 'OBR').length > 0
    if (!isSharedSpecimen) addObservations(chart, head, {})
    addLabOrders(chart, orders, isSharedSpecimen ? head : [])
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
  let specimen = sharedSpecimen
  for (const order of orders) {
    const withoutOrc = order.filter(({ name }) => name !== 'ORC')
    const obrAt = withoutOrc.findIndex(({ name }) => name === 'OBR')
    if (obrAt < 0) {
      addObservations(chart, withoutOrc, {})
      continue
    }
    addObservations(chart, withoutOrc.slice(0, obrAt), {})
    const [orc] = named(order, 'ORC')
    addReport(chart, [...withSpecimensLast(withoutOrc, obrAt), ...specimen], orc)
    // The observations about a shared specimen go only with its first order.
    specimen = specimen.slice(0, 1)
  }
}

/** Returns an order from its OBR on, with its specimens after its results, as in an ORU. */
function withSpecimensLast(order: readonly Segment[], obrAt: number): Segment[] {
  const start = order.findIndex(({ name }) => name === 'SPM')
  if (start <= obrAt) return order.slice(obrAt)
  const end = order.findLastIndex(({ name }) => name === 'SPM' || name === 'SAC') + 1
  return [...order.slice(obrAt, start), ...order.slice(end), ...order.slice(start, end)]
}

/** Reads a report's order numbers, and builds the key that names it in every message. */
function identifyReport(
  chart: Chart,
  obr: Segment,
  orc: Segment | undefined,
): { placer: Identifier | undefined; filler: Identifier | undefined; key: string } {
  const number = (field: number, type: string): Identifier | undefined => {
    const inObr = entityIdentifier(obr.first(field), chart.facility, type)
    const inOrc = orc && entityIdentifier(orc.first(field), chart.facility, type)
    return inObr ?? inOrc
  }
  const placer = number(2, 'PLAC')
  const filler = number(3, 'FILL')
  // A standing order has one placer number for many results, so that needs the time (OBR-7) beside
  // it. With no number and no time, only the message is left. OBR-26 tells child orders apart.
  const order = identifierKey(filler) ?? [
    identifierKey(placer),
    obr.get(7) || (placer ? '' : chart.digest),
  ]
  const key = JSON.stringify([order, conceptKey(obr.first(4)), obr.get(26, 1), obr.get(26, 2)])
  return { placer, filler, key }
}

/**
 * Adds the specimens, the results and then the report of one order. `segments` begin with its OBR.
 */
function addReport(chart: Chart, segments: readonly Segment[], orc: Segment | undefined): void {
  const countBefore = chart.added.length
  const { times, facility } = chart
  const obr = segments[0]!
  const { placer, filler, key } = identifyReport(chart, obr, orc)
  const [results, ...specimenGroups] = cutBefore(segments, ({ name }) => name === 'SPM')
  const specimens = specimenGroups.map((group) => addSpecimen(chart, group, key))
  // ORC-1 is about the order, unless the laboratory names its specimen and gives no other status.
  const isCalledOff = /^(?:CA|OC)$/i.test(orc?.get(1) ?? '') && filler !== undefined
  const cancels = obr.get(25) ? reportStatus(obr.get(25)) === 'cancelled' : isCalledOff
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
    parentOrder: parentNumber(obr, facility) ?? filler ?? placer,
  }
  const { results: result, files, isPartial } = addObservations(chart, results, context)
  specimenGroups.forEach((group, at) => {
    addObservations(chart, group, {
      ...context,
      key: `${key} SPM`,
      specimen: specimens[at],
      subId: `SPM ${at} `,
    })
  })
  const members = chart.added.slice(countBefore)
  const report = {
    extension: [orderingClinician(obr, orc, facility)],
    identifier: [placer, filler],
    status: cancels ? 'cancelled' : (chart.lookUp(obr, 25, reportStatus) ?? 'unknown'),
    category: service.reportCategories,
    code: concept(obr.first(4)) ?? UNKNOWN,
    subject: chart.subject,
    encounter: chart.encounter,
    effectiveDateTime: context.effective,
    issued: recorded,
    specimen: specimens,
    result,
    conclusion: notesAfter(segments, 'OBR') || notesCleared(segments, 'OBR'),
    presentedForm: files,
  }
  const subId = `${obr.get(26, 1)} ${obr.get(26, 2)}`.trim()
  const hints = { recorded, cancels, subId, isPartial, defaults: obr.get(24) ? [] : ['category'] }
  const reference = chart.add('DiagnosticReport', [key], report, [], hints)
  chart.setParent(reference, members)
  // To give up one specimen does not end a standing order, so the order is then left as it is.
  const cancelsOneSpecimen = cancels && filler !== undefined
  if (isAboutOrder(orc) && !cancelsOneSpecimen) addOrder(chart, [orc!, obr], false)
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
  const found = clinicians.find(Boolean)
  return (
    found && { url: 'urn:stele:ordered-by', valueReference: { type: 'Practitioner', ...found } }
  )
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
 * Reads the number of the parent order. OBR-29 has the placer's and the filler's number, each with
 * its parts as subcomponents.
 */
function parentNumber(obr: Segment, facility: string): Identifier | undefined {
  const both = obr.first(29)
  const at = both(2) ? 2 : 1
  // This presents the subcomponents as components, which is how `entityIdentifier` reads them.
  const number = Object.assign((part = 1) => both(at, part), both)
  return entityIdentifier(number, facility, at === 2 ? 'FILL' : 'PLAC')
}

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
