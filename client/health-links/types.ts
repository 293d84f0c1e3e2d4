/** What the patient's device and the gateway agree on about a SMART Health Link. */

export const HEALTH_LINK_LIMITS = {
  /** Of the encrypted file. */
  lengthMax: 1_000_000,
  /** Of a file that is received or decompressed. */
  readBytesMax: 32 * 1024 * 1024,
  validMsMax: 365 * 86_400_000,
  passcodeMin: 4,
  passcodeMax: 100,
} as const

export const FHIR_JSON = 'application/fhir+json'

export interface HealthLinkState {
  readonly id: string
  /** With the account's secret key, it gives the link's key. */
  readonly salt: string
  readonly createdMs: number
  readonly untilMs: number
  readonly wrongPasscodes: number
  /** Oldest first. Nobody has checked the recipient's name. */
  readonly openings: readonly { readonly timeMs: number; readonly recipient: string }[]
  readonly ended?: 'revoked' | 'expired' | 'locked' | 'used' | 'account' | 'record'
}

export interface HealthLink extends HealthLinkState {
  /** The viewer's address, followed by `#shlink:/…`. It holds the key. */
  readonly link: string
}
