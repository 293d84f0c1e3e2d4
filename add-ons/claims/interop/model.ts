/**
 * Claims, decisions and remittances, independent of FHIR and X12. All of it is plain JSON.
 * Dates are `YYYY-MM-DD`. Text that a file leaves out is the empty string.
 */

/** Whole cents, as a safe integer. */
export type Cents = number

/** A provider or a payer. */
export interface Party {
  /** An NPI, a tax id, a payer id, or the id in a FHIR reference. */
  readonly id: string
  readonly name: string
}

export interface Patient {
  readonly family: string
  readonly given: string
  readonly birthDate: string
  /** `Claim.patient.reference`; empty for an 837. */
  readonly reference: string
  /** True for a dependent who is billed under the subscriber's member id. */
  readonly dependent: boolean
}

export interface Diagnosis {
  /** The FHIR URI of the code system. */
  readonly system: string
  /** As FHIR writes it: an ICD code has its dot. */
  readonly code: string
}

/** The first and the last day. */
export interface Days {
  readonly date: string
  readonly endDate: string
}

/** What the payers before this one decided for a line. */
export interface OtherPayers {
  readonly paid: Cents
  /** What the provider has agreed not to bill the patient. */
  readonly writtenOff: Cents
}

export interface ClaimLine extends Days {
  /** From 1, and unique in the claim. */
  readonly number: number
  /** The FHIR URI of the code system. */
  readonly system: string
  /** The procedure code, or the revenue code of a line that has none. */
  readonly code: string
  /** The hospital's department, in four digits. */
  readonly revenueCode?: string
  /** The National Drug Code. */
  readonly drug?: string
  readonly modifiers: readonly string[]
  /** Above zero, with at most three decimals. */
  readonly units: number
  /** Present if `units` counts minutes, as for anaesthesia. */
  readonly inMinutes?: true
  readonly charge: Cents
  /** Indexes into `Claim.diagnoses`, from 0. */
  readonly diagnoses: readonly number[]
  /** The service records of this line: its own citations, or else those of the whole claim. */
  readonly records: readonly string[]
  /** The provider's line control number (REF*6R), which an 835 returns. */
  readonly controlNumber: string
  /** Absent if the claim does not give other payers' decisions for this line. */
  readonly otherPayers?: OtherPayers
}

export interface Claim {
  /** The provider's claim number. */
  readonly number: string
  /** `information` asks for no payment: an estimate, a draft or an encounter report. */
  readonly use: 'claim' | 'replacement' | 'void' | 'information'
  /** Only in a replacement or a void: the payer's or the provider's number of the original. */
  readonly replaces?: string
  /** ISO 4217. */
  readonly currency: string
  readonly provider: Party
  readonly payer: Party
  readonly memberId: string
  readonly patient: Patient
  readonly diagnoses: readonly Diagnosis[]
  readonly lines: readonly ClaimLine[]
  /** The sum of the lines' charges. */
  readonly total: Cents
  /** What other payers have paid for this claim already. */
  readonly paidByOthers: Cents
  /** Every cited service record once, as written: `Encounter/ID`, `urn:uuid:ID` or a bare id. */
  readonly records: readonly string[]
  /** Only in a hospital's claim: its statement period, and its type of bill, such as `0131`. */
  readonly institutional?: Days & { readonly billType: string }
  /** Only in a pharmacy's claim: the reference to the prescription. */
  readonly prescription?: string
  /** The IANA time zone of the claim's dates, if the provider states it. */
  readonly timeZone?: string
}

/** What identifies the service of a line. It holds personal data. */
export interface LineKey extends Days {
  readonly person: string
  readonly code: string
  /** Only those that make it another service or a part of one, sorted. */
  readonly modifiers: readonly string[]
  /** What tells it from other services with this code and day, such as a repeat or an assistant. */
  readonly variant: string
  /** A bit for each part of the service that the line bills, whichever the side. */
  readonly parts: number
  /** A bit for each of no side, the left and the right. */
  readonly sides: number
  /** The drug or the prescription, if the claim names one. */
  readonly item: string
  /** How much of the service's fee the line has used, if it is decided. */
  readonly allowed?: Cents
  /** As in the line's decision. */
  readonly serviceFee?: Cents
}

/** A part of a charge that is not paid. */
export interface Adjustment {
  /** `PR`: the patient owes it. `CO`: the provider writes it off. Also `OA`, `PI` and `CR`. */
  readonly group: string
  /** A claim adjustment reason code (CARC). */
  readonly code: string
  readonly amount: Cents
}

export type Denial =
  | 'duplicate'
  | 'no-service-record'
  | 'not-a-member'
  | 'outside-coverage'
  | 'after-death'
  | 'not-covered'
  | 'diagnosis'
  | 'bundled'
  | 'fee-used-up'
  | 'needs-review'
  | 'denied-in-review'
  | 'reversed'

/** Why a line waits for a person at the payer. */
export interface Question {
  /** For staff. It names the modifiers. */
  readonly text: string
  /** Whether an accepted line may bill the same service. */
  readonly mayRepeat: boolean
}

/** A person's answer to a question. */
export interface Review {
  /** For the whole line. Null denies it. */
  readonly allowed: Cents | null
  /** Whether the question said that an accepted line may bill the same service. */
  readonly mayRepeat: boolean
}

/** `charge` equals `paid` plus the adjustments. */
export interface LineDecision {
  readonly number: number
  readonly charge: Cents
  readonly allowed: Cents
  readonly paid: Cents
  readonly patientShare: Cents
  readonly adjustments: readonly Adjustment[]
  /** Absent if the line is accepted. */
  readonly denial?: Denial
  /** A short sentence for the patient. It holds no code and no personal data. */
  readonly reason: string
  /** If the line bills a part of a service: the most that all parts get together. */
  readonly serviceFee?: Cents
  /** Only if the line waits for review. */
  readonly question?: Question
}

export interface Adjudication {
  /**
   * `paid`: no line is denied. `partial`: some are. `denied`: all are. `review`: a line waits for a
   * person, so this is no decision yet. `reversed`: in a preview, a void or a corrected claim.
   */
  readonly outcome: 'paid' | 'partial' | 'denied' | 'review' | 'reversed'
  readonly charge: Cents
  readonly allowed: Cents
  readonly paid: Cents
  readonly patientShare: Cents
  /** In the order of the claim's lines. */
  readonly lines: readonly LineDecision[]
}

/** What the payer knows besides the claim and the plan. */
export interface Facts {
  /** The cited records that exist, by their text in `Claim.records`, with their days if known. */
  readonly records: readonly {
    readonly reference: string
    readonly date?: string
    readonly endDate?: string
  }[]
  readonly deathDate?: string
  /** `lineKeys(claim, adjudication)` of the earlier claims. */
  readonly paidLines: readonly LineKey[]
  /** For a replacement: true if nothing says which claim it replaces, so that both may be paid. */
  readonly isOriginalUnknown?: boolean
  /** By line number. */
  readonly reviews?: Readonly<Record<number, Review>>
}

export interface RemittedLine {
  /** Empty in a ClaimResponse, which names a line by its number. */
  readonly code: string
  /** Absent if a ClaimResponse does not state it. */
  readonly charge?: Cents
  readonly paid: Cents
  readonly adjustments: readonly Adjustment[]
}

/** Amounts are negative in a reversal. */
export interface RemittedClaim {
  readonly number: string
  readonly status: 'processed' | 'denied' | 'reversed' | 'pending'
  readonly charge?: Cents
  readonly paid: Cents
  readonly patientShare: Cents
  /** Those of the whole claim, without those of its lines. */
  readonly adjustments: readonly Adjustment[]
  readonly lines: readonly RemittedLine[]
}

/** One 835 transaction set, or one ClaimResponse. */
export interface Remittance {
  readonly payer: Party
  readonly payee: Party
  readonly traceNumber: string
  readonly date: string
  /** The claims' payments less the provider adjustments. */
  readonly total: Cents
  readonly claims: readonly RemittedClaim[]
  /** A positive amount lowers the payment. */
  readonly providerAdjustments: readonly { readonly code: string; readonly amount: Cents }[]
}

export interface ClaimFile {
  readonly format: 'fhir' | 'x12'
  readonly claims: readonly Claim[]
  readonly remittances: readonly Remittance[]
  /** Faults that did not stop the reading. Each names its place. */
  readonly warnings: readonly string[]
}

/** The payer as an 835 must name it. */
export interface Payer extends Party {
  /** Nine digits. */
  readonly taxId: string
  readonly address: string
  readonly city: string
  readonly state: string
  readonly zip: string
}

/** What a ClaimResponse or an 835 says besides the decision. */
export interface Payment {
  /** The payer's own number for the claim. Letters and digits, at most 50. */
  readonly id: string
  /** When the payer decided or paid, as an ISO 8601 time. */
  readonly time: string
  /** What the payer sends, if a correction or an overpayment makes that less than the decision. */
  readonly amount?: Cents
  /** For a replacement: the decision on its original, whose payment it takes back. */
  readonly reverses?: Decided
  /** Whether the claim is voided, so that its own payment is taken back. */
  readonly isReversal?: boolean
}

export interface Decided {
  /** As in `Payment`. */
  readonly id: string
  readonly claim: Claim
  readonly adjudication: Adjudication
}
