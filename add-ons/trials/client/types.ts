/** What a gateway answers about clinical trials. Ids are in hex, and times are block times. */
import type { Role } from '../../../primitives/calls/attributes.ts'
import type { OutcomeChange, TrialField, TrialForm } from '../../../primitives/trial-protocol.ts'
import type { ProtocolDocument, TrialProtocol } from '../../../primitives/trial-protocol.ts'

export type { OutcomeChange, ProtocolDocument, TrialField, TrialForm, TrialProtocol }

export const isTrialResearcher = (who: { kind: string; role: Role | undefined }): boolean =>
  (who.kind === 'researcher' || who.kind === 'clinician') && who.role === 'researcher'

export interface TrialSummary {
  readonly id: string
  /** The NCT number or short name. Null, like `title`, until the sponsor has sent a protocol. */
  readonly name: string | null
  readonly title: string | null
  readonly sponsor: number
  readonly sites: readonly number[]
  readonly windowDays: number
  readonly version: number
  /** With those who withdrew. */
  readonly participants: number
  readonly withdrawn: number
  readonly entries: number
  readonly registeredMs: number
  readonly lockedMs: number | null
  /** How often results were reported. */
  readonly results: number
}

/** `isNew` is false if a repeated command changed nothing. */
export interface TrialChange {
  readonly isNew: boolean
  readonly trial: TrialSummary
}

export type Participation = 'invited' | 'enrolled' | 'consent-due' | 'withdrawn'

export interface TrialDetails extends TrialSummary {
  readonly protocol: TrialProtocol | null
  readonly versions: readonly {
    readonly version: number
    readonly timeMs: number
    readonly change: string | null
  }[]
  /** Open invitations at this site. */
  readonly invited: number
  /** This site's own participants. */
  readonly own: readonly {
    readonly number: number
    /** Null unless the caller invited the patient. */
    readonly name: string | null
    readonly state: Participation
    /** The site holds the signed consent whose hash is on the ledger. */
    readonly hasSignedConsent: boolean
  }[]
}

/** A record number, SYSTEM|VALUE or account. Whoever invited a participant may give their number. */
export type TrialPatient = string | number

export interface TrialEntry {
  readonly trial: string
  readonly patient: TrialPatient
  readonly form: string
  readonly visitMs: number
  /** A correction keeps the fields that it leaves out. An empty value clears one. */
  readonly values: Readonly<Record<string, string>>
  /** Needed for a correction. */
  readonly reason?: string
  /** The revision that the author saw, or 0 for none. The entry is refused if there is a newer one. */
  readonly after?: number
}

export interface EnteredTrialForm {
  readonly isNew: boolean
  readonly participant: number
  readonly revision: number
  /** The fields that a correction left out, and that keep their values. */
  readonly kept?: readonly string[]
  /** The site no longer has the revision before, so no field of it could be kept. */
  readonly isEarlierLost?: true
}

/** The newest revision of a form. */
export interface StoredTrialForm {
  readonly form: string
  readonly revision: number
  /** Null if the site no longer has what the ledger names. */
  readonly content: Pick<TrialEntry, 'visitMs' | 'values'> | null
}

/** Forms come only while they can be entered. `invited` stands for anyone who has not consented. */
export type ParticipantForms =
  | { readonly state: Exclude<Participation, 'enrolled'> }
  | {
      readonly state: 'enrolled'
      readonly participant: number
      readonly forms: readonly StoredTrialForm[]
    }

/** A trial as its participant sees it. */
export interface OwnTrial {
  readonly id: string
  readonly sponsor: number
  readonly state: Participation
  readonly isLocked: boolean
  /** The newest version that the site has. */
  readonly version: number
  readonly document: ProtocolDocument
  /** What each amendment since the participant's consent changes. */
  readonly changes: readonly string[]
  /** False while the site waits for the current version from the sponsor. */
  readonly isCurrent: boolean
}

export interface EntryFinding {
  /** `early`: committed before its visit. `missing`: the site did not produce it. */
  readonly kind: 'late' | 'early' | 'edited' | 'missing' | 'mismatch'
  readonly site: number
  readonly participant: number
  readonly form: string | null
  readonly revision: number
  readonly committedMs: number
  readonly visitMs?: number
  /** Of an edit. Only the sponsor and the entry's own site learn these two. */
  readonly fields?: readonly string[]
  readonly reason?: string
}

/** `changes` is null if the sponsor did not produce a document that matches the ledger. */
export interface TrialReport {
  readonly trial: TrialSummary
  readonly entries: readonly EntryFinding[]
  /** Those that changed outcomes after the first enrolment. */
  readonly amendments: readonly {
    readonly version: number
    readonly timeMs: number
    readonly participants: number
    readonly changes: readonly OutcomeChange[] | null
  }[]
  /** The newest results, compared with the version in force at the first enrolment. */
  readonly results: {
    readonly timeMs: number
    readonly comparedWith: number
    readonly changes: readonly OutcomeChange[] | null
  } | null
  /** Sites whose gateway did not answer. Their entries are listed as missing. */
  readonly silentSites: readonly number[]
}

/** The newest revision of each form. `leftOut` counts those that are missing or do not match. */
export interface TrialData {
  readonly forms: readonly {
    readonly site: number
    readonly participant: number
    readonly form: string
    readonly revision: number
    readonly visitMs: number
    readonly committedMs: number
    readonly values: Readonly<Record<string, string>>
  }[]
  readonly leftOut: number
}
