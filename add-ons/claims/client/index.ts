/** Insurance claims through a gateway, for the staff of providers and payers (docs/add-ons/claims.md). */
import { toHex } from '../../../primitives/bytes.ts'
import type { Client } from '../../../client/create-client.ts'
import { clientError } from '../../../client/errors.ts'
import { callPortalSigned, type PortalAddress } from '../../../client/gateway/call.ts'
import { CLAIM_UPLOAD_BYTES_MAX, type Bill, type BillPage, type Submission } from './types.ts'

export * from './patient.ts'
export * from './types.ts'

function hexOf(file: Uint8Array): string {
  if (file.length <= CLAIM_UPLOAD_BYTES_MAX) return toHex(file)
  const details = { path: 'file', rule: 'must be at most 1 MiB' }
  throw clientError('CLIENT_CALL_INVALID', { details })
}

/** The calls of one member of staff. Each is safe to repeat. `claim` is an id or its prefix. */
export interface ClaimsOffice {
  list(page?: { readonly before?: number }): Promise<BillPage>
  show(claim: string): Promise<Bill>
  /**
   * Submits each claim of a FHIR or X12 837 file. A fault in the file throws, and a refused claim is
   * in the result. `patient` is a record number, for a file whose names match no single patient.
   */
  submit(
    file: Uint8Array,
    choices?: { readonly payer?: number | undefined; readonly patient?: string | undefined },
  ): Promise<Submission[]>
  withdraw(claim: string): Promise<Bill>
  setPlan(text: string): Promise<{ readonly fees: number; readonly members: number }>
  /** A claim stays `submitted` while a line has a `question`. */
  adjudicate(claim: string): Promise<Bill>
  /** Answers a line's question with the cents to allow, or null to deny it. Adjudicates again. */
  review(
    claim: string,
    answer: { readonly line: number; readonly allowed: number | null },
  ): Promise<Bill>
  /**
   * The provider pays an overpayment back in coins, or the payer says that it got it elsewhere.
   * `amount` must be the bill's `refundable`.
   */
  refund(claim: string, how: { readonly inCoins: boolean; readonly amount: number }): Promise<Bill>
  /** `amount` must be what is due. A payment elsewhere needs it if the bill has a `payment`. */
  pay(
    claim: string,
    how: { readonly inCoins: boolean; readonly amount?: number | undefined },
  ): Promise<Bill>
  resolve(claim: string, answer: { readonly upheld: boolean }): Promise<Bill>
  /** A FHIR ClaimResponse in JSON, or an X12 835. */
  remittance(claim: string, format: 'fhir' | 'x12'): Promise<string>
}

export function claimsOffice(client: Client, at: PortalAddress): ClaimsOffice {
  const call = <T>(method: string, params: object): Promise<T> =>
    callPortalSigned<T>(client, at, method, params)
  return {
    list: (page = {}) => call('claim_list', page),
    show: (claim) => call('claim_show', { claim }),
    async submit(bytes, choices) {
      const file = hexOf(bytes)
      const results = [] as Submission[]
      for (let count = 1; results.length < count;) {
        const params = { file, index: results.length, ...choices }
        const answer = await call<{ count: number; result: Submission }>('claim_submit', params)
        results.push(answer.result)
        count = answer.count
      }
      return results
    },
    withdraw: (claim) => call('claim_withdraw', { claim }),
    setPlan: async (text) => call('claim_plan', { file: hexOf(new TextEncoder().encode(text)) }),
    adjudicate: (claim) => call('claim_adjudicate', { claim }),
    review: (claim, { line, allowed }) => call('claim_review', { claim, line, allowed }),
    refund: (claim, { inCoins, amount }) => call('claim_refund', { claim, inCoins, amount }),
    pay: (claim, { inCoins, amount }) =>
      call('claim_pay', { claim, inCoins, ...(amount !== undefined && { amount }) }),
    resolve: (claim, { upheld }) => call('claim_resolve', { claim, upheld }),
    remittance: async (claim, format) =>
      (await call<{ text: string }>('claim_remittance', { claim, format })).text,
  }
}
