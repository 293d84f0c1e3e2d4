/** Why a piece of mail work failed, in terms that are safe to log and to show. */
import type { MailFailureCause } from '../../client/portal/mail-terms.ts'

export interface Failure {
  /**
   * What is at fault: the whole `destination`, only this `item`, or its `address`, for which the
   * server says that it has no mailbox.
   */
  readonly of: 'destination' | 'item' | 'address'
  /** The cause as error codes, without any text, so that it may be logged. */
  readonly reason: string
  /** The server answered with a 5xx reply, so an early retry would get the same answer. */
  readonly isPermanent?: boolean
  /** The session broke off without a reply to the message, so the server may have accepted it. */
  readonly mayBeSent?: boolean
}

export interface SmtpFailure extends Failure {
  readonly cause: MailFailureCause
}

/** A wait that is multiplied by `factor` after each further failure, up to `maxMs`. */
export interface Backoff {
  readonly firstMs: number
  readonly factor: number
  readonly maxMs: number
}

/** Returns the wait after so many failures in a row, of which there is at least one. */
export const backoffMs = ({ firstMs, factor, maxMs }: Backoff, failures: number): number =>
  Math.min(firstMs * factor ** (failures - 1), maxMs)
