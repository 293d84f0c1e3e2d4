/** What gateways say about insurance claims. Amounts are whole cents. */
import type { DisputeReason, InsuranceClaimRow } from '../../../primitives/calls/claims.ts'

export { DISPUTE_REASONS, isDisputable } from '../../../primitives/calls/claims.ts'
export type { DisputeReason }

/** For a claim file and for a plan file. */
export const CLAIM_UPLOAD_BYTES_MAX: number = 1024 * 1024
/** The records that count as evidence of a service. */
export const SERVICE_TYPES = ['Encounter', 'Procedure'] as const

export interface BillLine {
  readonly number: number
  readonly date: string
  readonly code: string
  readonly charge: number
  /** `denial` is one of the words in docs/reference/add-ons/claims.md, and absent if the line is accepted. */
  readonly decision?: {
    readonly paid: number
    readonly patientShare: number
    readonly denial?: string
    readonly reason: string
  }
  /** Only for the payer's staff: why the line waits for `review`. */
  readonly question?: string
}

/** A claim as the ledger has it, with the details that the gateway holds. */
export interface Bill extends Pick<InsuranceClaimRow, 'provider' | 'payer' | 'state' | 'dispute'> {
  readonly id: string
  readonly submittedMs: number
  readonly total: number
  readonly payable: number
  /** Only for the patient, from the first dispute on, and from protocol 3 on. */
  readonly disputesLeft?: number
  /** The ids of the original and of the replacement. */
  readonly replaces?: string
  readonly replacedBy?: string
  /** For a decided replacement: what its original was paid. */
  readonly paidBefore?: number
  /** What the provider got too much, because this claim was voided or lowered a payment. */
  readonly overpaid?: number
  /** Only for staff: how much of `overpaid` a `refund` would pay back now. */
  readonly refundable?: number
  /** Only for staff: all that the provider owes this payer now. */
  readonly owed?: number
  /**
   * Only for staff, and if it is less than `payable`: what `pay` sends or has sent. `offset` is the
   * part of the provider's debt that the payer keeps instead.
   */
  readonly payment?: { readonly amount: number; readonly offset: number }
  /** Absent at the payer until it adjudicates, and once the patient is erased. */
  readonly details?: {
    /** The provider's own claim number. */
    readonly number: string
    readonly patient: string
    readonly currency: string
    readonly lines: readonly BillLine[]
  }
}

export interface BillPage {
  /** Newest first. */
  readonly claims: readonly Bill[]
  /** Pass it as `before` for the next page. Null on the last. */
  readonly next: number | null
}

/** The result for one claim of a file. */
export type Submission = { readonly number: string } & (
  | {
      /** For a void, this is the claim that it cancels. */
      readonly claim: Bill
      readonly isNew: boolean
      /** Absent for an original claim. */
      readonly use?: 'replacement' | 'void'
    }
  | { readonly error: { readonly code: string; readonly message: string } }
)
