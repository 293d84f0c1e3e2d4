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
}

export interface Claim {
  /** The provider's claim number. */
  readonly number: string
  /** `information` asks for no payment: an estimate, a draft or an encounter report. */
  readonly use: 'claim' | 'replacement' | 'void' | 'information'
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
  /** Only those that make it another service, sorted. */
  readonly modifiers: readonly string[]
  /** Each component on each side that the line bills, with its other modifiers. */
  readonly parts: readonly string[]
  /** The drug or the prescription, if the claim names one. */
  readonly item: string
  /** What was allowed for the line, if it is decided and bills only one component. */
  readonly allowed?: Cents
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
}

export interface Adjudication {
  /** `paid`: no line is denied. `partial`: some are. `denied`: all are. */
  readonly outcome: 'paid' | 'partial' | 'denied'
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
}
