/** The refusals of a custodian that is taking over charts, or has passed its own on. */
import { errorCode, SteleError } from '../primitives/error.ts'

/** Callers recognize this refusal by its text, because its code must be one that earlier releases retry. */
const WAITING = 'a succession is waiting'

export const successionWaits = (departed: number, obstacle: string): SteleError =>
  new SteleError({
    code: 'CUSTODIAN_CATCHING_UP',
    message: `${WAITING} for the patients of member ${departed}: ${obstacle}`,
    retryable: true,
  })

/** Whether the request concerns a patient who is inherited, or may be, and is not restored yet. */
export const awaitsSuccession = (error: unknown): boolean =>
  error instanceof SteleError && error.message.startsWith(WAITING)

export const custodyPassed = (successor: number): SteleError =>
  new SteleError({
    code: 'CUSTODIAN_LEAVING',
    message: `this member's charts have passed to member ${successor}; send writes and enrolments there`,
  })

export const isCustodianLeaving = (error: unknown): boolean =>
  errorCode(error) === 'CUSTODIAN_LEAVING'
