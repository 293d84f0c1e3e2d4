/** Tells the kind of a transaction from its events, or else from the contract that it called. */

/** The events that say more than their contract does. The first that a receipt has decides. */
const KINDS_BY_EVENT = {
  'access.outageRead': 'outageRead',
  'consent.granted': 'consent',
  'consent.directed': 'consent',
  'consent.revoked': 'revocation',
  'identity.enrolled': 'enrolment',
  'charts.erasureAnnounced': 'erasure',
  'charts.erasureSettled': 'erasure',
  'charts.erasureConfirmed': 'erasure',
  'charts.changed': 'records',
  'charts.round': 'records',
  'search.searched': 'search',
} as const

const KINDS_BY_CONTRACT = {
  access: 'read',
  consent: 'consentChange',
  identity: 'account',
  records: 'records',
  charts: 'custody',
  emergency: 'emergency',
  guardians: 'family',
  search: 'index',
  membership: 'membership',
  policy: 'rules',
  features: 'rules',
  anonymization: 'research',
  trials: 'trial',
  credentials: 'credential',
  coin: 'coin',
  claims: 'claim',
  drugs: 'drug',
} as const

export type TransactionKind =
  | (typeof KINDS_BY_EVENT)[keyof typeof KINDS_BY_EVENT]
  | (typeof KINDS_BY_CONTRACT)[keyof typeof KINDS_BY_CONTRACT]
  | 'failed'
  | 'unknown'

interface Outcome {
  /** A block's outline has it, but a receipt does not. */
  readonly contract?: string
  readonly code: string
  readonly events: readonly { readonly contract: string; readonly name: string }[]
}

/** The kind is `unknown` for a receipt without events, and for a contract of a later release. */
export function transactionKind({ contract: called, code, events }: Outcome): TransactionKind {
  if (code !== 'OK') return 'failed'
  const names = new Set(events.map(({ contract, name }) => `${contract}.${name}`))
  const byEvent = Object.entries(KINDS_BY_EVENT).find(([name]) => names.has(name))
  const byContract = Object.entries(KINDS_BY_CONTRACT).find(
    ([contract]) => contract === (events[0]?.contract ?? called),
  )
  return (byEvent ?? byContract)?.[1] ?? 'unknown'
}
