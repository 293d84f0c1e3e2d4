/** Maps a VXU message: an Immunization for each RXA, with the Observations about it. */
import type { Chart } from './chart.ts'
import { concept, conceptKey, standardConcept, UNKNOWN } from './codes.ts'
import { clinician, entityIdentifier, identifierKey, quantity } from './datatypes.ts'
import { CLEARED } from './json.ts'
import { cutOrders, named, type Segment } from './message.ts'
import { addObservations } from './observations.ts'

/** Placeholders of the CDC's implementation guide. */
const NO_ORDER = '9999'
const UNKNOWN_AMOUNT = 999
const NO_VACCINE = '998'

export function mapImmunizations(chart: Chart): void {
  const [beforeOrders, ...orders] = cutOrders(chart.segments, 'RXA')
  addObservations(chart, beforeOrders, {})
  for (const order of orders) {
    const [rxa] = named(order, 'RXA')
    if (rxa === undefined) addObservations(chart, order, {})
    else addImmunization(chart, rxa, order)
  }
}

function mapDose(rxa: Segment): unknown {
  if (Number(rxa.get(6)) === UNKNOWN_AMOUNT) return undefined
  return rxa.cleared(6) ?? quantity(rxa.get(6), rxa.first(7))
}

/** Maps RXA-20. A partial dose is subpotent, and any other stated completion takes that back. */
function mapSubpotent(completion: string): true | typeof CLEARED | undefined {
  if (completion === '') return undefined
  return completion === 'PA' ? true : CLEARED
}

function addImmunization(chart: Chart, rxa: Segment, order: readonly Segment[]): void {
  const { times, facility } = chart
  const [orc] = named(order, 'ORC')
  const [rxr] = named(order, 'RXR')
  const filler =
    orc && orc.get(3) !== NO_ORDER ? entityIdentifier(orc.first(3), facility, 'FILL') : undefined
  // Some senders give the vaccines of one visit the same order number, so the key has the vaccine.
  const key = JSON.stringify([identifierKey(filler) ?? rxa.get(3), conceptKey(rxa.first(5))])
  const given = times.dateTime(rxa, 3)
  const reason = concept(rxa.first(18))
  const completion = rxa.get(20)
  const source = rxa.get(9)
  const isNotDone =
    reason !== undefined || /^(?:RE|NA)$/.test(completion) || rxa.get(5) === NO_VACCINE
  const refusal = completion === 'RE' ? standardConcept('v3-ActReason', 'PATOBJ') : undefined
  const status = isNotDone ? 'not-done' : 'completed'
  // RXA-9 is 00 for a dose that the sender gave, and 01 to 08 for one from another source.
  const isHistorical = /^0[1-8]$/.test(source)
  const statesSource = isHistorical || source === '00'
  const performers = (values: Segment | undefined, field: number, role: string): unknown[] =>
    (values?.all(field) ?? [])
      .map(clinician)
      .map((actor) => actor && { function: standardConcept('v2-0443', role), actor })
  const immunization = {
    identifier: [filler],
    status: rxa.get(21) === 'D' ? 'entered-in-error' : status,
    statusReason: reason ?? refusal,
    vaccineCode: concept(rxa.first(5)) ?? UNKNOWN,
    patient: chart.subject,
    encounter: chart.encounter,
    ...(given ? { occurrenceDateTime: given } : { occurrenceString: 'unknown' }),
    recorded: times.dateTime(rxa, 22) ?? (orc && times.dateTime(orc, 9)),
    primarySource: statesSource ? !isHistorical : undefined,
    reportOrigin: isHistorical ? concept(rxa.first(9), 'NIP001') : undefined,
    manufacturer: rxa.cleared(17) ?? { display: rxa.first(17).whole(2) || rxa.first(17).whole(1) },
    lotNumber: rxa.cleared(15) ?? rxa.get(15),
    expirationDate: rxa.cleared(16) ?? times.date(rxa, 16),
    site: rxr && (rxr.cleared(2) ?? concept(rxr.first(2), 'HL70163')),
    route: rxr && (rxr.cleared(1) ?? concept(rxr.first(1), 'HL70162')),
    doseQuantity: mapDose(rxa),
    performer: [...performers(rxa, 10, 'AP'), ...performers(orc, 12, 'OP')],
    reasonCode: rxa.cleared(19) ?? rxa.all(19).map((indication) => concept(indication)),
    isSubpotent: mapSubpotent(completion),
  }
  const hints = { isChange: /^[UD]$/.test(rxa.get(21)), cancels: rxa.get(21) === 'D' }
  const partOf = chart.add('Immunization', [key], immunization, [], hints)
  const { results } = addObservations(chart, order, { key, effective: given, partOf })
  chart.setParent(partOf, results)
}
