/** Maps what a pharmacy has dispensed: a MedicationDispense for each RXD of an RDS message. */
import { textAt } from '../../clinical/json.ts'
import type { Chart } from './chart.ts'
import { concept, conceptKey, readWords } from './codes.ts'
import { clinician, identifierKey, quantity, type Identifier } from './datatypes.ts'
import { isOrderedProduct, readDispensedDetails } from './dosage-details.ts'
import type { Element } from './json.ts'
import { cutBefore, named, type Segment } from './message.ts'
import { textOf } from './observation-value.ts'
import { mapOrderType } from './order-types.ts'
import { addRepeatedOrder, readOrderNumbers } from './orders.ts'
import { mapMedication, mapPrescription, mapRoute } from './pharmacy.ts'

/** The control codes and order statuses which say that nothing was handed out after all. */
const CANCELLED = /^(?:CA|OC|CR|UA|UF|DF)$/i

/** Maps the dispenses of a message, and the stop of an order that it repeats. */
export function mapDispenses(chart: Chart): void {
  const [, ...orders] = cutBefore(chart.segments, ({ name }) => name === 'ORC')
  for (const order of orders.length > 0 ? orders : [chart.segments]) {
    const [ordered, ...dispenses] = cutBefore(order, ({ name }) => name === 'RXD')
    const [orc] = named(ordered, 'ORC')
    // A cancellation is that of the dispense.
    addRepeatedOrder(chart, ordered, /^(?:stopped|on-hold)$/)
    if (dispenses.length === 0) continue
    const cited = {
      orc,
      rx: [...named(ordered, 'RXE'), ...named(ordered, 'RXO')][0],
      number: readOrderNumbers(chart, ordered)[0],
      category: mapOrderType(chart, orc, 'medicationdispense'),
      prescription: mapPrescription(chart, ordered),
    }
    for (const dispense of dispenses) addDispense(chart, dispense, cited)
  }
}

/** The order that a dispense fills, as its message repeats it. */
interface CitedOrder {
  readonly orc: Segment | undefined
  /** Its RXE, or else its RXO. */
  readonly rx: Segment | undefined
  readonly number: Identifier | undefined
  readonly category: Element | symbol | undefined
  readonly prescription: Element
}

const nameOf = (drug: Element): string => textAt(drug, 'text', 'coding.display')

/** Adds the dispense of an RXD and the segments that follow it. */
function addDispense(chart: Chart, segments: readonly Segment[], order: CitedOrder): void {
  const rxd = segments[0]!
  const { orc, number, prescription } = order
  const time = chart.times.dateTime(rxd, 3)
  const amount = rxd.get(4)
  // A credit for a returned supply has a negative amount, and does not replace the dispense.
  const isCredit = Number(amount) < 0
  const isNothing = amount !== '' && Number(amount) <= 0
  const isCancelled = [1, 5].some((field) => CANCELLED.test(orc?.get(field) ?? ''))
  // Many pharmacies give each refill the counter 1, so the time is part of the key.
  const key = [
    identifierKey(number),
    rxd.get(7),
    rxd.get(1),
    conceptKey(rxd.first(2)),
    time ? String(Date.parse(time)) : chart.digest,
    isCredit ? 'credit' : '',
  ]
  const components = named(segments, 'RXC')
  const ordered = prescription['medicationCodeableConcept'] as Element
  const drug = concept(rxd.first(2)) ?? ordered
  // A pharmacy's own code may not show that a drug is sensitive, so the ordered name goes with it.
  const orderedName = nameOf(ordered) === nameOf(drug) ? undefined : nameOf(ordered)
  const dispensed = quantity(amount, rxd.first(5))
  if (amount !== '' && dispensed === undefined) chart.omit('RXD-4', 'an RXD-4 is not a number')
  const notes = [
    ...[9, 15].flatMap((field) => rxd.all(field).map(readWords)),
    ...named(segments, 'NTE').map((nte) => textOf(nte, 3)),
  ]
  chart.add('MedicationDispense', key, {
    status: isCancelled || isNothing ? 'cancelled' : 'completed',
    category: order.category,
    ...mapMedication(drug, components),
    subject: chart.subject,
    context: chart.encounter,
    performer: rxd.all(10).map((xcn) => ({ actor: clinician(xcn) })),
    authorizingPrescription: [{ identifier: number, display: orderedName }],
    quantity: dispensed,
    whenHandedOver: time,
    note: notes.map((text) => ({ text })),
    dosageInstruction: mapDispensedDosages(segments, order),
  })
}

/**
 * Maps how a dispensed drug is taken. "One tablet" holds only for the product that was ordered, so
 * another product has only its own route, strength and form.
 */
function mapDispensedDosages(
  segments: readonly Segment[],
  { rx, prescription }: CitedOrder,
): Element[] {
  const rxd = segments[0]!
  const route = mapRoute(named(segments, 'RXR')[0])
  const isAsOrdered = rx !== undefined && isOrderedProduct(rxd, rx)
  const dosages = isAsOrdered ? (prescription['dosageInstruction'] as Element[]) : [{}]
  const addDetails = readDispensedDetails(rxd, named(segments, 'RXC'))
  return dosages.map((dosage) => addDetails({ ...dosage, ...route }))
}
