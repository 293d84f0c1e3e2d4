/** What the ledger records when an account loses a signing key, so that its holder can review it. */
import { array, boolean, oneOf, optional, struct, u64 } from '../codec.ts'
import type { Infer } from '../codec.ts'
import { accountId } from '../ids.ts'

/**
 * `theft`: keys were replaced or removed while the account was suspended. `recovery` and `handover`:
 * a petition replaced the keys. `removal`: the account removed a signing key of its own.
 */
export const KEY_CHANGE_CAUSES = ['theft', 'recovery', 'handover', 'removal'] as const
export type KeyChangeCause = (typeof KEY_CHANGE_CAUSES)[number]

/** The most guardians, and the most representatives, that a patient can have. */
export const FAMILY_MAX = 8

const change = {
  cause: oneOf(...KEY_CHANGE_CAUSES),
  /** The guardians and the representatives whom the change ended. */
  guardians: array(accountId, { max: FAMILY_MAX }),
  representatives: array(accountId, { max: FAMILY_MAX }),
}

/** The newest change. Until the patient confirms, it also carries what earlier ones ended. */
export const keyChangeRow = /* @__PURE__ */ (() =>
  struct({
    ...change,
    height: u64,
    timeMs: u64,
    /** The patient has reviewed it. Other kinds of account have nothing to review. */
    confirmed: boolean,
    /** Consents written up to this height permit nothing, and neither does the implicit policy. */
    pausedUpTo: optional(u64),
  }))()
export type KeyChange = Infer<typeof keyChangeRow>

/** Both `identity` and `guardians` emit it. */
export const keysChangedEvent = struct({ subject: accountId, ...change })

/** `actor` ended an appointment. Both `identity` and `guardians` emit it. */
export const appointmentEnded = struct({
  subject: accountId,
  representative: accountId,
  actor: accountId,
  /** The representative's key may be stolen, so the consents that it signed permit nothing. */
  voidsConsents: boolean,
})
