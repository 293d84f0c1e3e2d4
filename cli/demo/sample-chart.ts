/** Builds one hospital's FHIR records of a sample patient, visit by visit. */
import { randomUUID } from 'node:crypto'
import { SYSTEM } from '../../interop/fhir/codings.ts'
import { DAY_MS } from '../../primitives/time.ts'
import { dayText } from '../support/usage.ts'

export type Term = readonly [code: string, name: string]
/** A LOINC term with its UCUM unit. Laboratory tests have a range, and vital signs have none. */
export type Test = readonly [...Term, unit: string, range?: readonly [number, number]]
interface Reference {
  readonly reference: string
}

const HL7 = 'http://terminology.hl7.org/CodeSystem'
const UCUM = 'http://unitsofmeasure.org'

export const hl7 = (table: string, code: string): object => ({
  coding: [{ system: `${HL7}/${table}`, code }],
})

export const concept = (system: keyof typeof SYSTEM, [code, display]: Term): object => ({
  coding: [{ system: SYSTEM[system], code, display }],
  text: display,
})

export class SampleChart {
  readonly entries: object[] = []
  readonly patient: Reference
  /** The day of the present visit. */
  day = ''
  readonly #nowMs: number
  #encounter: Reference | undefined

  constructor(patientId: string, nowMs: number) {
    this.#nowMs = nowMs
    this.patient = { reference: `urn:uuid:${patientId}` }
  }

  daysAgo(days: number): string {
    return dayText(this.#nowMs - days * DAY_MS)
  }

  add(resourceType: string, fields: object, id: string = randomUUID()): Reference {
    const fullUrl = `urn:uuid:${id}`
    const request = { method: 'POST', url: resourceType }
    this.entries.push({ fullUrl, resource: { resourceType, id, ...fields }, request })
    return { reference: fullUrl }
  }

  addToVisit(resourceType: string, fields: object): Reference {
    return this.add(resourceType, { subject: this.patient, encounter: this.#encounter, ...fields })
  }

  /** What is added from now on belongs to this visit. */
  visit(daysAgo: number, text: string): void {
    this.visitOn(this.daysAgo(daysAgo), text)
  }

  visitOn(day: string, text: string, id?: string): void {
    this.day = day
    const fields = {
      status: 'finished',
      class: { system: SYSTEM.actCode, code: 'AMB' },
      type: [{ text }],
      subject: this.patient,
      period: { start: this.day, end: this.day },
    }
    this.#encounter = this.add('Encounter', fields, id)
  }

  diagnose(term: Term, healedOn?: string): Reference {
    return this.addToVisit('Condition', {
      clinicalStatus: hl7('condition-clinical', healedOn ? 'resolved' : 'active'),
      code: concept('snomed', term),
      onsetDateTime: this.day,
      abatementDateTime: healedOn,
    })
  }

  prescribe(term: Term, dosage: object, reason?: Reference, status = 'active'): void {
    this.addToVisit('MedicationRequest', {
      status,
      intent: 'order',
      category: [hl7('medicationrequest-category', 'community')],
      medicationCodeableConcept: concept('rxnorm', term),
      authoredOn: this.day,
      reasonReference: reason && [reason],
      dosageInstruction: [dosage],
    })
  }

  vaccinate(term: Term, occurrenceDateTime = this.day): void {
    const given = { status: 'completed', patient: this.patient, occurrenceDateTime }
    this.add('Immunization', { ...given, vaccineCode: concept('cvx', term), primarySource: true })
  }

  observe(term: Term, fields: object, resourceType = 'Observation'): Reference {
    const made = { status: 'final', code: concept('loinc', term), effectiveDateTime: this.day }
    const category = [hl7('observation-category', 'laboratory')]
    return this.addToVisit(resourceType, { ...made, category, ...fields })
  }

  measure([code, name, unit, range]: Test, result: number): Reference {
    const quantity = (value: number): object => ({ value, unit, system: UCUM, code: unit })
    const kind = range
      ? { referenceRange: [{ low: quantity(range[0]), high: quantity(range[1]) }] }
      : { category: [hl7('observation-category', 'vital-signs')] }
    return this.observe([code, name], { valueQuantity: quantity(result), ...kind })
  }

  report(term: Term, ...result: Reference[]): void {
    this.observe(term, { category: [hl7('v2-0074', 'LAB')], result }, 'DiagnosticReport')
  }
}
