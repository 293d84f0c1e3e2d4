/** Writes a claim as a FHIR R4 Claim, and its adjudication as a ClaimResponse. */
import type { JsonObject } from '../../../interop/fhir/json.ts'
import type { Adjudication, Cents, Claim, Party, Payment } from './model.ts'
import { isNpi, OTHER_PAYERS_OF_LINE, PAID_BY_OTHERS, SYSTEMS, TIME_ZONE } from './systems.ts'
import { formatCents } from './values.ts'

const MINUTES = { unit: 'min', system: SYSTEMS.ucum, code: 'min' }
const OUTCOMES = {
  paid: 'Accepted.',
  partial: 'Partly denied.',
  denied: 'Denied.',
  review: 'Waiting for review.',
  reversed: 'Reversed.',
} as const

/** FHIR allows no control characters, and no empty text, list or object. */
function pruned(value: unknown): unknown {
  if (typeof value === 'string') return value.replaceAll(/[\s\p{Cc}]+/gu, ' ').trim() || undefined
  if (typeof value !== 'object' || value === null) return value
  const entries = Object.entries(value).map(([key, inner]) => [key, pruned(inner)] as const)
  const kept = entries.filter(([, inner]) => inner !== undefined)
  if (kept.length === 0) return undefined
  return Array.isArray(value) ? kept.map(([, inner]) => inner) : Object.fromEntries(kept)
}

const concept = (system: string, code: string): JsonObject => ({ coding: [{ system, code }] })

const money = (cents: Cents, currency: string): JsonObject => ({
  value: Number(formatCents(cents)),
  currency,
})

const party = ({ id, name }: Party, system = ''): JsonObject => ({
  identifier: { system, value: id },
  display: name || (id === '' ? 'Not stated' : ''),
})

const typeOf = ({ institutional, prescription }: Claim): JsonObject =>
  concept(
    SYSTEMS.claimType,
    institutional ? 'institutional' : prescription ? 'pharmacy' : 'professional',
  )

const providerOf = ({ provider }: Claim): JsonObject =>
  party(provider, isNpi(provider.id) ? SYSTEMS.npi : '')

function patientOf({ patient }: Claim, reference = patient.reference): JsonObject {
  const display = [patient.family, patient.given].filter(Boolean).join(', ')
  return { reference, display: display || (reference === '' ? 'Not stated' : '') }
}

export interface FhirClaimOptions {
  /** An ISO 8601 time. */
  readonly created: string
  readonly id?: string
  /** A reference to the patient in the chart, instead of the claim's own. */
  readonly patient?: string
}

/** `readClaimFile` reads the result as the same claim, except for the date of birth. */
export function toFhirClaim(claim: Claim, options: FhirClaimOptions): JsonObject {
  const { currency, records, use, institutional } = claim
  const patient = patientOf(claim, options.patient)
  const information: JsonObject[] = records.map((record) => ({
    valueReference: /[/:]/.test(record) ? { reference: record } : { identifier: { value: record } },
  }))
  /** Returns the sequence of the new entry. */
  const addAmount = (text: string, cents: Cents): number => {
    const { value } = money(cents, currency)
    return information.push({ code: { text }, valueQuantity: { value, unit: currency } })
  }
  if (claim.paidByOthers > 0 || claim.lines.some((line) => line.otherPayers))
    addAmount(PAID_BY_OTHERS, claim.paidByOthers)
  const otherPayers = claim.lines.map(({ otherPayers }) =>
    otherPayers === undefined
      ? []
      : [
          addAmount(OTHER_PAYERS_OF_LINE.paid, otherPayers.paid),
          addAmount(OTHER_PAYERS_OF_LINE.writtenOff, otherPayers.writtenOff),
        ],
  )
  const original = {
    claim: { identifier: { value: claim.replaces } },
    relationship: concept(SYSTEMS.relatedClaim, 'prior'),
  }
  if (institutional?.billType)
    information.push({ code: concept(SYSTEMS.billType, institutional.billType) })
  if (claim.timeZone) information.push({ code: { text: TIME_ZONE }, valueString: claim.timeZone })
  const coverage = {
    resourceType: 'Coverage',
    id: 'coverage',
    status: 'active',
    subscriberId: claim.memberId,
    beneficiary: patient,
    relationship: concept(SYSTEMS.relationship, claim.patient.dependent ? 'other' : 'self'),
    payor: [party(claim.payer)],
  }
  return pruned({
    resourceType: 'Claim',
    id: options.id,
    contained: [coverage],
    identifier: [{ value: claim.number }],
    status: use === 'void' ? 'cancelled' : use === 'information' ? 'draft' : 'active',
    type: typeOf(claim),
    use: 'claim',
    patient,
    billablePeriod: { start: institutional?.date, end: institutional?.endDate },
    created: options.created,
    insurer: party(claim.payer),
    provider: providerOf(claim),
    priority: concept(SYSTEMS.priority, 'normal'),
    related: use === 'replacement' ? [original] : [],
    prescription: { reference: claim.prescription },
    supportingInfo: information.map((info, index) => ({
      sequence: index + 1,
      category: concept(SYSTEMS.information, 'info'),
      ...info,
    })),
    diagnosis: claim.diagnoses.map(({ system, code }, index) => ({
      sequence: index + 1,
      diagnosisCodeableConcept: concept(system, code),
    })),
    insurance: [{ sequence: 1, focal: true, coverage: { reference: '#coverage' } }],
    item: claim.lines.map((line, at) => ({
      id: line.controlNumber,
      sequence: line.number,
      diagnosisSequence: line.diagnoses.map((index) => index + 1),
      informationSequence: line.records
        .map((record) => records.indexOf(record) + 1)
        .concat(otherPayers[at]!),
      revenue: line.revenueCode && concept(SYSTEMS.revenue, line.revenueCode),
      productOrService:
        line.system === SYSTEMS.revenue && line.revenueCode
          ? concept(SYSTEMS.absent, 'not-applicable')
          : concept(line.system, line.code),
      modifier: line.modifiers.map((code) => concept('', code)),
      ...(line.date === line.endDate
        ? { servicedDate: line.date }
        : { servicedPeriod: { start: line.date, end: line.endDate } }),
      quantity: { value: line.units, ...(line.inMinutes && MINUTES) },
      net: money(line.charge, currency),
      detail: line.drug && [{ sequence: 1, productOrService: concept(SYSTEMS.ndc, line.drug) }],
    })),
    total: money(claim.total, currency),
  }) as JsonObject
}

export function writeClaimResponse(
  claim: Claim,
  adjudication: Adjudication,
  payer: Party,
  payment: Payment,
): JsonObject {
  const { currency } = claim
  const amounts = ({
    charge,
    allowed,
    paid,
  }: Pick<Adjudication, 'charge' | 'allowed' | 'paid'>): JsonObject[] =>
    Object.entries({ submitted: charge, eligible: allowed, benefit: paid }).map(
      ([code, cents]) => ({
        category: concept(SYSTEMS.adjudication, code),
        amount: money(cents, currency),
      }),
    )
  const { amount = adjudication.paid } = payment
  const notes = [...new Set(adjudication.lines.map(({ reason }) => reason))]
  return pruned({
    resourceType: 'ClaimResponse',
    identifier: [{ value: payment.id }],
    status: 'active',
    type: typeOf(claim),
    use: 'claim',
    patient: patientOf(claim),
    created: payment.time,
    insurer: party(payer),
    requestor: providerOf(claim),
    request: { identifier: { value: claim.number } },
    outcome: 'complete',
    disposition: OUTCOMES[adjudication.outcome],
    item: adjudication.lines.map((line) => ({
      itemSequence: line.number,
      noteNumber: [notes.indexOf(line.reason) + 1],
      adjudication: [
        ...amounts(line),
        ...line.adjustments.map(({ group, code, amount }) => ({
          category: concept(SYSTEMS.group, group),
          reason: concept(SYSTEMS.reason, code),
          amount: money(amount, currency),
        })),
      ],
    })),
    total: amounts(adjudication),
    payment: {
      type: concept(SYSTEMS.paymentType, 'complete'),
      date: payment.time.slice(0, 10),
      ...(amount !== adjudication.paid && {
        adjustment: money(adjudication.paid - amount, currency),
        adjustmentReason: concept(SYSTEMS.paymentAdjustment, 'a001'),
      }),
      amount: money(amount, currency),
    },
    processNote: notes.map((text, index) => ({ number: index + 1, type: 'display', text })),
  }) as JsonObject
}
