/** A gateway's copies of claims and decisions. An erasure of the patient or the claim deletes them. */
import { Type } from 'typebox'
import { Value } from 'typebox/value'
import type { Bill } from '../client/types.ts'
import type { Adjudication, Claim, Payer, Question, Review } from '../interop/model.ts'
import { comparable } from '../interop/plan.ts'
import { equalBytes, toHex } from '../../../primitives/bytes.ts'
import { paymentOf, refundOf } from '../../../primitives/calls/claim-corrections.ts'
import type { GatewayContext } from '../../../gateway/core/context.ts'
import { closedAmong } from '../../../gateway/core/contract-calls.ts'
import type { Ended } from '../../../gateway/core/lifetime.ts'
import type { Store } from '../../../gateway/core/store.ts'
import { decisionHash, type Proven } from './claims-contract.ts'

export const TEXT_BYTES_MAX: number = 1024 * 1024

/** What the payer commits to, as JSON. */
export interface Decision {
  readonly salt: string
  readonly time: string
  readonly payer: Payer
  readonly adjudication: Adjudication
}

export interface ClaimCopy {
  /** The account, in hex. */
  readonly patient: string
  /** The FHIR Claim in the chart, to which the provider commits. */
  readonly document: string
  /** At the payer: the record of that document. Copies of earlier releases lack it. */
  readonly record?: string
  readonly claim: Claim
  /** A try that timed out may still reach the ledger, so the payer keeps each one. */
  readonly decisions: readonly string[]
  /** At the provider: the status of the ClaimResponse in the chart. */
  readonly response?: string
  /** At the provider: the ids of the voids that named this claim. */
  readonly voidedBy?: readonly string[]
  /** At the payer, by line number: what a person must answer before there is a decision. */
  readonly questions?: Readonly<Record<number, Question>>
  /** At the payer, by line number: the answers. */
  readonly reviews?: Readonly<Record<number, Review>>
}

const words = Type.String({ maxLength: 400 })
const cents = Type.Integer({ minimum: 0 })
const amounts = { charge: cents, allowed: cents, paid: cents, patientShare: cents }
const lineSchema = Type.Object({
  ...amounts,
  number: cents,
  adjustments: Type.Array(Type.Object({ group: words, code: words, amount: cents })),
  denial: Type.Optional(words),
  reason: words,
})
const decisionSchema = Type.Object({
  time: Type.String({ format: 'date-time' }),
  payer: Type.Record(Type.Enum(['id', 'name', 'taxId', 'address', 'city', 'state', 'zip']), words),
  adjudication: Type.Object({ ...amounts, outcome: words, lines: Type.Array(lineSchema) }),
})

/** The decision that the ledger commits to, if the copy has it and it fits the claim and the row. */
export function decisionOf(row: Proven, { decisions, claim }: ClaimCopy): Decision | undefined {
  const text = decisions.find(
    (each) => row.decision && equalBytes(decisionHash(each), row.decision),
  )
  let decision: Decision
  try {
    decision = JSON.parse(text ?? 'null') as Decision
  } catch (error) {
    if (error instanceof SyntaxError) return undefined
    throw error
  }
  if (!Value.Check(decisionSchema, decision as unknown)) return undefined
  const { paid, lines } = decision.adjudication
  const isBalanced =
    BigInt(paid) === row.payable && lines.reduce((sum, line) => sum + line.paid, 0) === paid
  return isBalanced && lines.length === claim.lines.length ? decision : undefined
}

/** What the payer has sent for a claim, or would send now. */
export function paymentFor({
  state,
  payable,
  correction,
  debt,
}: Proven): NonNullable<Bill['payment']> {
  const owed = state === 'adjudicated' ? debt : correction.offset
  const { amount, offset } = paymentOf(payable, correction.paidBefore, owed)
  return { amount: Number(amount), offset: Number(offset) }
}

function correctionsOf(row: Proven): Partial<Bill> {
  const { replaces, replacedBy, paidBefore, overpaid } = row.correction
  const refundable = refundOf(row.correction, row.debt)
  const payment = paymentFor(row)
  return {
    ...(replaces && { replaces: toHex(replaces) }),
    ...(replacedBy && { replacedBy: toHex(replacedBy) }),
    ...(paidBefore > 0n && { paidBefore: Number(paidBefore) }),
    ...(overpaid > 0n && { overpaid: Number(overpaid) }),
    ...(refundable > 0n && { refundable: Number(refundable) }),
    ...(row.debt > 0n && { owed: Number(row.debt) }),
    ...(row.state !== 'cancelled' && payment.amount < row.payable && { payment }),
  }
}

/** Leaves out what concerns other patients' claims, and the questions for the payer's staff. */
export function forPatient({ refundable: _r, owed: _o, payment: _p, ...bill }: Bill): Bill {
  if (bill.details === undefined) return bill
  const lines = bill.details.lines.map(({ question: _, ...line }) => line)
  return { ...bill, details: { ...bill.details, lines } }
}

export function billOf(row: Proven, copy: ClaimCopy | undefined): Bill {
  const { id, provider, payer, state, dispute } = row
  const submittedMs = Number(row.submittedMs)
  const total = Number(row.total)
  const payable = Number(row.payable)
  const bill = {
    id,
    provider,
    payer,
    state,
    dispute,
    submittedMs,
    total,
    payable,
    ...correctionsOf(row),
  }
  if (copy === undefined) return bill
  const decided = decisionOf(row, copy)?.adjudication.lines
  const { number, currency, patient } = copy.claim
  const lines = copy.claim.lines.map(({ number, date, code, charge }, at) => {
    const question = state === 'submitted' && copy.questions?.[number]?.text
    const outcome = decided ? { decision: decided[at]! } : question && { question }
    return { number, date, code, charge, ...outcome }
  })
  const name = `${patient.given} ${patient.family}`.trim()
  return { ...bill, details: { number, patient: name, currency, lines } }
}

export interface Indexed {
  readonly patient: string
  /** The same for one insured person, whichever provider bills. */
  readonly memberId: string
  readonly response: string | undefined
}

export class ClaimCopies {
  readonly #context: GatewayContext
  #index: Promise<Map<string, Indexed>> | undefined

  constructor(context: GatewayContext) {
    this.#context = context
  }

  async put(id: string, copy: ClaimCopy): Promise<void> {
    const index = await this.#indexed()
    await (await this.#store()).put(id, copy)
    index.set(id, indexedOf(copy))
  }

  async idsWhere(isWanted: (each: Indexed) => boolean): Promise<string[]> {
    return [...(await this.#indexed())].filter(([, each]) => isWanted(each)).map(([id]) => id)
  }

  /** In the order of `ids`. It hides the claims of a patient whose erasure still waits. */
  async get(ids: readonly string[]): Promise<(ClaimCopy | undefined)[]> {
    const store = await this.#store()
    const copies = await Promise.all(ids.map((id) => store.get(id)))
    const patients = new Set(copies.flatMap((copy) => copy?.patient ?? []))
    const closed = await closedAmong(this.#context, [...patients])
    return copies.map((copy) => (copy && !closed.has(copy.patient) ? copy : undefined))
  }

  async #isErased(id: string, { patient, record }: ClaimCopy, ended: Ended): Promise<boolean> {
    if (ended.hasPatient(patient)) return true
    if (record !== undefined) return ended.erasedAtMs(patient, record) > 0
    const records = await (await import('./chart.ts')).recordsOfClaim(this.#context, patient, id)
    return records.some((each) => ended.erasedAtMs(patient, each) > 0)
  }

  #indexed(): Promise<Map<string, Indexed>> {
    return (this.#index ??= this.#store().then(async (store) => {
      const index = new Map<string, Indexed>()
      for await (const [id, copy] of store.entries()) index.set(id, indexedOf(copy))
      return index
    }))
  }

  #store(): Promise<Store<ClaimCopy>> {
    return this.#context.store('claims', {
      bytesMax: 8 * TEXT_BYTES_MAX,
      patientsOf: ({ patient }) => [patient],
      without: async (copy, ended, id) =>
        (await this.#isErased(id, copy, ended)) ? undefined : copy,
      remove: async (id) => {
        await (await this.#store()).delete(id)
        const index = await this.#indexed()
        index.delete(id)
      },
    })
  }
}

const indexedOf = ({ patient, claim, response }: ClaimCopy): Indexed => ({
  patient,
  memberId: comparable(claim.memberId),
  response,
})
