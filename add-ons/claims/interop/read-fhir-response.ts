/** Reads a FHIR R4 ClaimResponse as a remittance of one claim. */
import { invalid, type Warn } from './errors.ts'
import { partyOf, type Field, type Resolve } from './fhir.ts'
import type { Adjustment, Cents, Remittance, RemittedClaim, RemittedLine } from './model.ts'
import { SYSTEMS } from './systems.ts'
import { balance, dayOf, sum } from './values.ts'

/** The CARC of each category that the patient owes. */
const PATIENT_CATEGORIES = new Map([
  ['deductible', '1'],
  ['coinsurance', '2'],
  ['copay', '3'],
])

const categoryOf = (entry: Field): string => entry.text('category.coding.code')

const amountIn = (entries: readonly Field[], category: string): Cents | undefined =>
  entries
    .find((entry) => categoryOf(entry) === category)
    ?.at('amount')
    .amount()

const isX12 = (entry: Field): boolean => entry.text('category.coding.system') === SYSTEMS.group

const adjustmentsOf = (entries: readonly Field[]): Adjustment[] =>
  entries.flatMap((entry) => {
    const category = categoryOf(entry)
    const code = isX12(entry) ? entry.text('reason.coding.code') : PATIENT_CATEGORIES.get(category)
    if (code === undefined) return []
    return [
      { group: isX12(entry) ? category : 'PR', code, amount: entry.at('amount').amount() ?? 0 },
    ]
  })

function lineOf(item: Field): RemittedLine {
  const entries = item.list('adjudication')
  const details = item
    .list('detail')
    .map((each) => amountIn(each.list('adjudication'), 'benefit') ?? 0)
  const charge = amountIn(entries, 'submitted')
  const adjustments = adjustmentsOf(entries)
  const paid = amountIn(entries, 'benefit') ?? sum(details, item.place)
  // Only X12's adjustments must explain the whole charge.
  if (charge !== undefined && entries.some(isX12)) {
    const parts = [paid, ...adjustments.map(({ amount }) => amount)]
    balance(charge, parts, item.at('adjudication').place, 'the benefit plus the adjustments')
  }
  const code = item.text('productOrService.coding.code')
  return { code, ...(charge !== undefined && { charge }), paid, adjustments }
}

export function readFhirResponse(response: Field, resolve: Resolve, warn: Warn): Remittance {
  const outcome = response.text('outcome')
  if (outcome === '') throw invalid(response.at('outcome').place, 'is missing')
  const lines = [...response.list('item'), ...response.list('addItem')].map(lineOf)
  const totals = response.list('total')
  const { place } = response.at('total')
  const adjustments = adjustmentsOf(response.list('adjudication'))
  const payment = response.at('payment.amount').amount()
  const benefits = lines.map((line) => line.paid)
  const ofLines = lines.length > 0 ? sum(benefits, place) : undefined
  const paid = amountIn(totals, 'benefit') ?? ofLines ?? payment ?? 0
  if (lines.length > 0) {
    const parts = [...benefits, ...adjustments.map(({ amount }) => -amount)]
    if (paid !== ofLines) balance(paid, parts, place, "the sum of the items' benefits")
  }
  const total = payment ?? paid
  if (total !== paid && !response.at('payment.adjustment').exists)
    warn(response.at('payment.amount').place, 'differs from the benefit')
  const every = [...adjustments, ...lines.flatMap((line) => line.adjustments)]
  const owed = every.filter(({ group }) => group === 'PR').map(({ amount }) => amount)
  const charge = amountIn(totals, 'submitted')
  const isDenied =
    outcome === 'error' ||
    (paid === 0 && charge !== 0 && (amountIn(totals, 'eligible') ?? sum(owed, place)) === 0)
  const request = response.at('request')
  const claim: RemittedClaim = {
    number: resolve(request).text('identifier.value') || partyOf(request, resolve).id,
    status: outcome === 'queued' ? 'pending' : isDenied ? 'denied' : 'processed',
    ...(charge !== undefined && { charge }),
    paid,
    patientShare: sum(owed, place),
    adjustments,
    lines,
  }
  const code = response.text('payment.adjustmentReason.coding.code')
  return {
    payer: partyOf(response.at('insurer'), resolve),
    payee: partyOf(response.at('requestor'), resolve),
    traceNumber: response.text('payment.identifier.value', 'identifier.value'),
    date: dayOf(response.text('payment.date', 'created')) ?? '',
    total,
    claims: [claim],
    providerAdjustments: total === paid ? [] : [{ code, amount: paid - total }],
  }
}
