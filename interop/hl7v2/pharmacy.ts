/** Maps the drug and dosage of a pharmacy order (RXO, RXE), and each dose that was given (RXA). */
import type { Chart } from './chart.ts'
import { concept, conceptKey, UNKNOWN, readWords } from './codes.ts'
import { clinician, identifierKey, quantity, readUnit, type Identifier } from './datatypes.ts'
import { clearedDetails, readPrescriptionDetails, withGivenDetails } from './dosage-details.ts'
import { table, toJson, type Element } from './json.ts'
import { cutBefore, named, type Segment } from './message.ts'
import { textOf } from './observation-value.ts'
import { perTime, toRate, scheduleCleared, readSchedules, type Schedule } from './schedule.ts'

/**
 * The field numbers in each segment. The dose's minimum, maximum and unit follow the drug. A unit
 * follows each other amount.
 */
const FIELDS = {
  RXO: { drug: 1, instructions: [7], dispense: 11, refills: 13, per: 17, reason: 20, rate: 21 },
  RXE: { drug: 2, instructions: [7, 21], dispense: 10, refills: 12, per: 22, reason: 27, rate: 23 },
} as const
const UNKNOWN_AMOUNT = '999'

const completion = table({
  completed: 'CP GIVEN',
  stopped: 'PA STOPPED',
  'not-done': 'RE NA REFUSED HELD MISSED NOTGIVEN',
})

/** The drug's part of a MedicationRequest. What the pharmacy encoded replaces what was asked for. */
export function mapPrescription(chart: Chart, order: readonly Segment[]): Element {
  const [requestedSegments, encodedSegments] = cutBefore(order, ({ name }) => name === 'RXE')
  const rx = encodedSegments?.[0] ?? named(requestedSegments, 'RXO')[0]
  if (rx === undefined) return { medicationCodeableConcept: UNKNOWN }
  const fieldNumbers = FIELDS[encodedSegments ? 'RXE' : 'RXO']
  const currentSegments = encodedSegments ?? requestedSegments
  // The route and the schedule that were asked for hold, unless the pharmacy gives others.
  const [rxr] = [...named(currentSegments, 'RXR'), ...named(requestedSegments, 'RXR')]
  const currentSteps = readSchedules(chart, currentSegments)
  const steps = currentSteps.length > 0 ? currentSteps : readSchedules(chart, requestedSegments)
  const components = named(currentSegments, 'RXC')
  const scheduleSegments = currentSteps.length > 0 ? currentSegments : requestedSegments
  const dosages = mapDosages(chart, rx, fieldNumbers, rxr, steps)
  const addDetails = readPrescriptionDetails(chart, { order, rx, components, scheduleSegments })
  const dosageInstruction = dosages.map((dosage, at) => addDetails(dosage, steps[at]))
  const [rxo] = named(requestedSegments, 'RXO')
  const drug = concept(rx.first(fieldNumbers.drug)) ?? requestedDrug(rxo)
  const refills = rx.get(fieldNumbers.refills)
  return {
    ...mapMedication(drug, components),
    priority: steps[0]?.priority ?? scheduleCleared(currentSegments, 9),
    reasonCode:
      rx.cleared(fieldNumbers.reason) ??
      rx.all(fieldNumbers.reason).map((reason) => concept(reason)),
    dosageInstruction,
    // Only for the update rules: none of these reaches the JSON.
    dosage: {
      route: rxr?.cleared(1),
      site: rxr?.cleared(2),
      timing: scheduleCleared(currentSegments, 3),
      dose: rx.cleared(fieldNumbers.drug + 1),
      text: fieldNumbers.instructions.map((field) => rx.cleared(field)).find(Boolean),
      ...clearedDetails(rx),
    },
    dispenseRequest: {
      numberOfRepeatsAllowed: /^\d{1,4}$/.test(refills)
        ? Number(refills)
        : rx.cleared(fieldNumbers.refills),
      quantity:
        rx.cleared(fieldNumbers.dispense) ??
        quantity(rx.get(fieldNumbers.dispense), rx.first(fieldNumbers.dispense + 1)),
    },
    substitution: rxo && mapSubstitution(rxo),
  }
}

/** Maps the drug that was asked for: RXO-1, or else RXO-6, where an order in free text has it. */
function requestedDrug(rxo: Segment | undefined): Element | undefined {
  if (rxo === undefined) return undefined
  return concept(rxo.first(1)) ?? concept(rxo.first(6))
}

/** Maps RXO-9, which forbids a substitute (N), or allows a generic (G) or a therapeutic one (T). */
function mapSubstitution(rxo: Segment): unknown {
  const code = rxo.get(9)
  return /^[NGT]$/.test(code) ? { allowedBoolean: code !== 'N' } : rxo.cleared(9)
}

/** Maps a Dosage for each step of the schedule, or a single one if there is no schedule. */
function mapDosages(
  chart: Chart,
  rx: Segment,
  fieldNumbers: (typeof FIELDS)[keyof typeof FIELDS],
  rxr: Segment | undefined,
  steps: readonly Schedule[],
): Element[] {
  const instructions = fieldNumbers.instructions
    .flatMap((field) => wordsIn(rx, field))
    .filter(Boolean)
  const dose = readDose(chart, rx, fieldNumbers.drug + 1)
  const route = mapRoute(rxr)
  const rateQuantity = quantity(rx.get(fieldNumbers.rate), rx.first(fieldNumbers.rate + 1))
  // Without a stated rate, a dose that is given over a time is itself a rate.
  const rate = rateQuantity
    ? undefined
    : toRate(dose.value?.['doseQuantity'] as Element | undefined, rx.get(fieldNumbers.per))

  const mapStep = (step?: Schedule): Element => {
    const { amount, condition, isAsNeeded } = step ?? {}
    // A step's quantity with a unit is the dose in a taper, or if the order has no dose of its own.
    const isDose =
      Boolean(amount?.['unit']) && (steps.length > 1 || rx.get(fieldNumbers.drug + 1) === '')
    const phrases = [
      dose.text,
      perTime(rx.get(fieldNumbers.per)),
      isDose ? undefined : describeQuantity(amount),
      ...instructions,
      step?.text,
      isAsNeeded ? undefined : condition,
    ]
    const text = phrases.filter(Boolean).join('; ')
    chart.spend(text.length)
    const doseOrRate = isDose ? { doseQuantity: amount } : (rate ?? dose.value)
    return {
      text,
      timing: step?.timing,
      ...mapAsNeeded(step),
      ...route,
      doseAndRate: [{ rateQuantity, ...doseOrRate }],
    }
  }
  if (steps.length < 2) return [mapStep(steps[0])]

  // Steps that run side by side share a sequence number.
  const dosages: Element[] = []
  let sequence = 1
  for (const step of steps) {
    dosages.push({ sequence, ...mapStep(step) })
    if (step.isFollowed) sequence++
  }
  return dosages
}

/** Puts a schedule's quantity into words, unless it is the default of 1. */
function describeQuantity(amount: Element | undefined): string | undefined {
  if (amount === undefined) return undefined
  const count = `${toJson(amount['value'])} ${String(amount['unit'])}`.trim()
  return count === '1' ? undefined : `quantity ${count}`
}

function mapAsNeeded(step: Schedule | undefined): Element {
  if (!step?.isAsNeeded) return {}
  return step.condition
    ? { asNeededCodeableConcept: { text: step.condition } }
    : { asNeededBoolean: true }
}

/**
 * Reads a dose or a range of doses. One that is no number, such as "1/2" or "per scale", stays
 * text.
 */
function readDose(chart: Chart, rx: Segment, field: number): { value?: Element; text?: string } {
  const minimumText = rx.get(field)
  const maximumText = rx.get(field + 1)
  const unit = rx.first(field + 2)
  const low = quantity(minimumText, unit)
  const high = quantity(maximumText, unit)
  if (minimumText + maximumText === '') return {}
  // A maximum that is empty, 0 or equal to the minimum makes no range.
  const isSingleDose = Number(maximumText) === 0 || Number(maximumText) === Number(minimumText)
  if (low && isSingleDose) return { value: { doseQuantity: low } }
  if (high && Number(minimumText) < Number(maximumText))
    return { value: { doseRange: { low, high } } }
  chart.warnings.add(`${rx.name}-${field} is not a number or a range and was kept as text`)
  const rangeText = [minimumText, maximumText].filter(Boolean).join('-')
  return { text: `${rangeText} ${readUnit(unit).name}`.trim() }
}

/**
 * Maps the medication. The drug stays a code, so that a search finds it. A mixture's components go
 * beside it.
 */
export function mapMedication(drug: Element | undefined, components: readonly Segment[]): Element {
  if (components.length === 0) return { medicationCodeableConcept: drug ?? UNKNOWN }
  const ingredient = components.map((rxc) => {
    const numerator = quantity(rxc.get(3), rxc.first(4))
    return {
      itemCodeableConcept: concept(rxc.first(2)) ?? UNKNOWN,
      strength: numerator && { numerator, denominator: { value: 1 } },
    }
  })
  const text = components.flatMap((rxc) => readWords(rxc.first(2)) || []).join(' + ')
  return {
    contained: [{ resourceType: 'Medication', id: 'mixture', code: drug, ingredient }],
    medicationCodeableConcept: drug ?? (text ? { text } : UNKNOWN),
    supportingInformation: [{ reference: '#mixture' }],
  }
}

export function mapRoute(rxr: Segment | undefined): Element | undefined {
  return (
    rxr && {
      site: concept(rxr.first(2), 'HL70163'),
      route: concept(rxr.first(1), 'HL70162'),
      method: concept(rxr.first(4)),
    }
  )
}

function wordsIn(segment: Segment, field: number): string[] {
  return segment.all(field).map(readWords)
}

/** Adds a MedicationAdministration for each RXA. */
export function addAdministrations(
  chart: Chart,
  order: readonly Segment[],
  number: Identifier | undefined,
): void {
  const { times } = chart
  const [beforeDoses, ...doses] = cutBefore(order, ({ name }) => name === 'RXA')
  const routes = findRoutes(beforeDoses, doses)
  for (const [at, group] of doses.entries()) {
    const rxa = group[0]!
    const route = routes[at]
    const start = times.dateTime(rxa, 3)
    const end = times.dateTime(rxa, 4)
    const status = readAdministrationStatus(chart, rxa)
    const reasons = rxa.all(18).map((reason) => concept(reason))
    const isRefusedWithoutReason = reasons.length === 0 && /^RE(?:FUSED)?$/i.test(rxa.get(20))
    const key = [
      identifierKey(number),
      conceptKey(rxa.first(5)),
      start ? String(Date.parse(start)) : chart.digest,
    ]
    const components = named(group, 'RXC')
    chart.add('MedicationAdministration', key, {
      status,
      statusReason: isRefusedWithoutReason ? [{ text: 'Refused' }] : reasons,
      ...mapMedication(concept(rxa.first(5)), components),
      subject: chart.subject,
      context: chart.encounter,
      ...mapEffective(chart, start, end),
      performer: rxa.all(10).map((xcn) => ({ actor: clinician(xcn) })),
      reasonCode: rxa.all(19).map((reason) => concept(reason)),
      request: { identifier: number },
      note: [...wordsIn(rxa, 9), ...named(group, 'NTE').map((nte) => textOf(nte, 3))].map(
        (text) => ({ text }),
      ),
      dosage:
        status === 'not-done'
          ? undefined
          : withGivenDetails(chart, givenDose(rxa, route), rxa, components),
    })
  }
}

/**
 * Gives each dose the route of the next RXR, which may follow several RXA segments, or else the
 * order's.
 */
function findRoutes(
  beforeDoses: readonly Segment[],
  doses: readonly Segment[][],
): (Element | undefined)[] {
  const routes: (Element | undefined)[] = []
  let nextRoute = mapRoute(named(beforeDoses, 'RXR').at(-1))
  for (const group of doses.toReversed()) {
    nextRoute = mapRoute(named(group, 'RXR')[0]) ?? nextRoute
    routes.push(nextRoute)
  }
  return routes.reverse()
}

/** Maps when a dose was given: a time, a period, or the mark that it is unknown. */
function mapEffective(
  { times }: Chart,
  start: string | undefined,
  end: string | undefined,
): Element {
  const isInstant = end === undefined || end === start
  if (start && isInstant) return { effectiveDateTime: start }
  return { effectivePeriod: end ? times.period(start, end, 'RXA-4') : UNKNOWN }
}

/**
 * Reads a dose's status from RXA-21 and RXA-20. Without a known one, a reason for refusal (RXA-18)
 * shows that it was not given. So does an amount of zero, if RXA-20 is empty.
 */
function readAdministrationStatus(chart: Chart, rxa: Segment): string {
  if (rxa.get(21).toUpperCase() === 'D') return 'entered-in-error'
  const sentStatus = rxa.get(20).replaceAll(' ', '')
  const status = completion(sentStatus)
  if (status !== undefined) return status
  if (rxa.all(18).length > 0) return 'not-done'
  if (sentStatus === '') return /^0+(?:\.0*)?$/.test(rxa.get(6)) ? 'not-done' : 'completed'
  chart.omit('RXA-20', 'an RXA-20 is not a known completion status')
  return 'unknown'
}

/**
 * Maps the dosage of an RXA: a rate or a dose, with its route. An amount of 999 alone is unknown.
 */
function givenDose(rxa: Segment, route: Element | undefined): Element | undefined {
  const unit = readUnit(rxa.first(7)).name
  const amount = rxa.get(6) === UNKNOWN_AMOUNT && unit === '' ? '' : rxa.get(6)
  if (amount === '' && route === undefined) return undefined
  const dose = quantity(amount, rxa.first(7))
  const rate = toRate(dose, rxa.get(12))
  if (rate) return { ...route, ...rate }
  const amountInWords = !dose && amount ? `${amount} ${unit}` : ''
  const text = [amountInWords, perTime(rxa.get(12))].filter(Boolean).join(' ')
  // FHIR allows no dosage without a dose or a rate, so a missing dose is marked as unknown.
  return { text, ...route, dose: dose ?? UNKNOWN }
}
