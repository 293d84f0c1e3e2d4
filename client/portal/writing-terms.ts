/** What a document or a report of a wrong record holds, and their limits. */

export const DOCUMENT_LIMITS = {
  titleMax: 200,
  textMax: 100_000,
  filesMax: 20,
  /** All files of one document. */
  bytesMax: 50_000_000,
  /** What a patient may add at one institution in 365 days. */
  patientDocumentsMax: 100,
  patientBytesMax: 200_000_000,
} as const

/** Licensed clinicians add the first three, the records office a `scan`, and a patient her `own`. */
export const DOCUMENT_KINDS = ['note', 'letter', 'scan', 'own'] as const
export type DocumentKind = (typeof DOCUMENT_KINDS)[number]

export interface NewDocument {
  /** Random, such as a UUID. The same id with the same content is stored once. */
  readonly id: string
  /** An account of the institution, in hex. */
  readonly patient: string
  readonly kind: DocumentKind
  readonly title: string
  /** The date on the document, as YYYY-MM-DD. A note or a letter cannot be backdated. */
  readonly date?: string
  /** Only for a note or a letter. */
  readonly text?: string
  readonly files?: readonly Uint8Array[]
}

/** In hex. */
export interface RecordAddress {
  readonly subject: string
  readonly record: string
}

export interface AddedDocument extends RecordAddress {
  /** Its content, or a file that the labeller cannot read, puts it above level N. */
  readonly isSensitive: boolean
}

export interface NamedPatient {
  /** In hex. */
  readonly account: string
  readonly name: string
  readonly birthDate: string
  readonly numbers: readonly string[]
}

export const MISTAKES = ['entered-in-error', 'wrong-patient'] as const
export const REPORT_REASONS = ['incorrect', 'outdated', 'not-mine', 'duplicate'] as const
export const REPORT_OUTCOMES = ['accepted', 'declined'] as const

export const REPORT_LIMITS = {
  aboutMax: 300,
  messageMax: 2_000,
  /** For one account. */
  openMax: 20,
  keptMax: 100,
  /** After the answer. A report without one stays. */
  keptDays: 365,
  listedMax: 50,
} as const

export interface NewReport extends RecordAddress {
  /** As for a document. */
  readonly id: string
  /** What the patient calls the record. Staff get none of its content. */
  readonly about: string
  readonly reason: (typeof REPORT_REASONS)[number]
  readonly message: string
  /** For privacy officers only. A sensitive record or sensitive words make it so too. */
  readonly isPrivate: boolean
}

export interface ReportAnswer {
  readonly outcome: (typeof REPORT_OUTCOMES)[number]
  readonly message: string
}

export interface RecordReport extends NewReport {
  readonly timeMs: number
  readonly answer?: ReportAnswer & { readonly by: string; readonly timeMs: number }
}

export interface ReceivedReports {
  /** Those that wait, oldest first, and then the latest answered. */
  readonly items: readonly (RecordReport & { readonly patient: NamedPatient })[]
  /** More are waiting for the caller. */
  readonly hasMore: boolean
}
