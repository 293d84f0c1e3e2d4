/** A clinical trial's documents, which stay off the ledger, and the hashes that go on it. */
import { utf8Bytes } from './bytes.ts'
import { hash, type Domain } from './hash.ts'
import { canonicalJson } from './request.ts'

/** From the most important to the least. */
export const OUTCOME_RANKS = ['primary', 'secondary', 'other'] as const
export type OutcomeRank = (typeof OUTCOME_RANKS)[number]

export interface Outcome {
  readonly rank: OutcomeRank
  readonly measure: string
  readonly timeFrame?: string
  readonly description?: string
}

/** What a form or a field may be called. */
export const TRIAL_FORM_NAME: RegExp = /^[A-Za-z0-9][\w.-]{0,63}$/

export const FIELD_TYPES = ['number', 'integer', 'choice', 'text'] as const

export interface TrialField {
  /** The field's name in entries and in the export. */
  readonly name: string
  readonly label: string
  readonly type: (typeof FIELD_TYPES)[number]
  readonly unit?: string
  /** A fraction is text, such as `36.5`, because what is signed or hashed holds only integers. */
  readonly min?: number | string
  readonly max?: number | string
  readonly choices?: readonly string[]
  readonly optional?: boolean
}

/** A case report form, which a site fills in once for each participant. */
export interface TrialForm {
  readonly name: string
  readonly title?: string
  readonly fields: readonly TrialField[]
}

/** It has an `nct`, a `name` or both. */
export interface TrialProtocol {
  readonly nct?: string
  readonly name?: string
  readonly title: string
  /** For participants. */
  readonly summary?: string
  readonly eligibility?: string
  readonly conditions: readonly string[]
  readonly interventions: readonly string[]
  /** A year, a month or a day. */
  readonly start?: string
  readonly completion?: string
  readonly outcomes: readonly Outcome[]
  readonly forms?: readonly TrialForm[]
}

/** One version. `change` tells participants what an amendment changes. */
export interface ProtocolDocument {
  readonly salt: string
  readonly protocol: TrialProtocol
  readonly change?: string
}

export interface ResultsDocument {
  readonly salt: string
  readonly outcomes: readonly Outcome[]
}

/** Every value that is hashed this way has a secret salt, so it cannot be guessed from its hash. */
export const saltedHash = (
  domain: Extract<Domain, `trial-${string}`>,
  value: { readonly salt: string },
): Uint8Array => hash(domain, utf8Bytes(canonicalJson(value)))

export function protocolHashes(
  document: ProtocolDocument,
): Readonly<Record<'protocol' | 'primary' | 'secondary', Uint8Array>> {
  const { salt, protocol } = document
  const ofOutcomes = (isPrimary: boolean): Uint8Array => {
    const chosen = protocol.outcomes.filter(({ rank }) => (rank === 'primary') === isPrimary)
    const value = { salt, isPrimary, outcomes: chosen.map((each) => canonicalJson(each)).sort() }
    return saltedHash('trial-outcomes', value)
  }
  return {
    protocol: saltedHash('trial-document', document),
    primary: ofOutcomes(true),
    secondary: ofOutcomes(false),
  }
}

/** What commands call the trial. */
export const trialName = ({ nct, name }: TrialProtocol): string => (nct ?? name)!

export interface OutcomeChange {
  readonly kind: 'added' | 'dropped' | 'promoted' | 'demoted' | 'time-frame' | 'redefined'
  /** Absent if it was added. */
  readonly before?: Outcome
  /** Absent if it was dropped. */
  readonly after?: Outcome
}
