/** What the portal and the gateway agree on about e-mail addresses. */

export const MAIL_LANGUAGES = ['en', 'es'] as const
export type MailLanguage = (typeof MAIL_LANGUAGES)[number]

export const MAIL_ADDRESS_LENGTH_MAX = 254

/** One mailbox in ASCII. It has no name, comment, list or route, so it is safe in any header. */
const ADDRESS =
  /^(?=[^@]{1,64}@)(?!.*=\?)[\w#$&'*+/=?^{}~-]+(?:\.[\w#$&'*+/=?^{}~-]+)*@(?:[A-Za-z0-9][A-Za-z0-9-]{0,62}\.)+[A-Za-z][A-Za-z0-9-]{1,62}$/

/** Trims a typed address, and writes its domain in lower-case ASCII. Undefined if it is no address. */
export function parseMailAddress(typed: string): string | undefined {
  const [, mailbox, domain] = /^([^@]+)@([\p{L}\p{M}\p{N}.-]+)$/u.exec(typed.trim()) ?? []
  if (domain === undefined || !URL.canParse(`http://${domain}`)) return undefined
  const address = `${mailbox}@${new URL(`http://${domain}`).hostname}`
  if (address.length > MAIL_ADDRESS_LENGTH_MAX) return undefined
  return ADDRESS.test(address) ? address : undefined
}

export interface MailPreferences {
  readonly language: MailLanguage
  /** The member whose portal messages lead to. A browser keeps a wallet for one portal only. */
  readonly portal: number
}

/** A person's last choice, as one hospital knows it. Of two choices, the later one counts. */
export interface MailChoice {
  /** Null after a removal. */
  readonly address: string | null
  readonly chosenMs: number
}

/** Whether a person wants an e-mail when something is new. Of two choices, the later one counts. */
export interface MailNewsChoice {
  readonly isOn: boolean
  readonly chosenMs: number
}

export interface MailStatus {
  /** `outbox`: a development gateway shows the messages instead of sending them. */
  readonly delivery: 'smtp' | 'outbox' | 'none'
  readonly choice?: MailChoice
  /** Absent until she has chosen, which means off. */
  readonly news?: MailNewsChoice
  /** Another key made the choice, so it may be a thief's. */
  readonly needsReview?: boolean
  /** The mail server refuses messages for this account's address. */
  readonly isRefused?: boolean
  /** The address to which a code that still works was sent. */
  readonly pending?: string
}

/** One hospital's signed word that an address is confirmed. Another accepts it once, and only soon. */
export interface MailVoucher {
  readonly address: string
  readonly chosenMs: number
  readonly signature: string
}

/**
 * Why an SMTP session failed:
 *
 * - `connection`: the server cannot be reached, or is busy.
 * - `tls`: it offers no TLS, or its certificate is not trusted.
 * - `file`: a file that the settings name cannot be used.
 * - `tokenEndpoint`: the OAuth provider cannot be reached, or gave no usable answer.
 * - `tokenRefused`: the OAuth provider refuses the secret.
 * - `signIn`: the server refuses the password or the token.
 * - `refused`: the server refuses the gateway, the sender or a message.
 */
export type MailFailureCause =
  | 'connection'
  | 'tls'
  | 'file'
  | 'tokenEndpoint'
  | 'tokenRefused'
  | 'signIn'
  | 'refused'

export interface MailFailure {
  readonly cause: MailFailureCause
  /** Error codes, as in the gateway's log. */
  readonly reason: string
}

export interface Outbox {
  readonly items: readonly OutboxMessage[]
  /** Set if the gateway has an SMTP server, and its latest attempt to send failed. */
  readonly failure?: MailFailure | undefined
}

export interface OutboxMessage {
  readonly to: string
  readonly language: MailLanguage
  readonly subject: string
  readonly text: string
  readonly timeMs: number
}
