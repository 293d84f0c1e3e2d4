/** The rows that the `guardians` contract has from protocol 5 on. */
import { array, boolean, oneOf, optional, struct, u32, u64, variant } from '../codec.ts'
import type { Infer } from '../codec.ts'
import { accountId } from '../ids.ts'
import { APPOINTMENT_LEVELS } from './guardians.ts'

const level = oneOf(...APPOINTMENT_LEVELS)

/** The epoch of a request that was stopped. No family has it, so the request is void. */
export const STOPPED_EPOCH = 0xffff_ffff

/** A request by staff to appoint a representative. Its fields mean what those of a petition do. */
export const nominationRow = /* @__PURE__ */ (() =>
  struct({
    subject: accountId,
    aim: variant({
      appointment: struct({ representative: accountId, level, invitedBy: accountId }),
    }),
    by: oneOf('officers'),
    epoch: u32,
    needed: u32,
    approvals: array(accountId, { max: 2 }),
    startedMs: u64,
    /** Zero for an unclaimed account, where nobody could veto. */
    delayMs: u64,
    readyMs: optional(u64),
    completed: boolean,
  }))()
export type Nomination = Infer<typeof nominationRow>

/** It outlasts the appointment, because it caps the consents that the representative wrote. */
export const appointmentRow = struct({
  level,
  byStaff: boolean,
  /** Consents written up to `height` open at most `level`, or nothing if that is null. */
  caps: array(struct({ level: optional(level), height: u64 }), { max: APPOINTMENT_LEVELS.length }),
  /** When the level last fell. Zero if never. */
  loweredHeight: u64,
  /** When the level last fell, or the consents were voided. Zero if never. */
  sinceHeight: u64,
  sinceMs: u64,
})
export type Appointment = Infer<typeof appointmentRow>

/** Stands for a missing row, as of an appointment from before protocol 5. */
export const UNLIMITED: Appointment = {
  level: 'V',
  byStaff: false,
  caps: [],
  loweredHeight: 0n,
  sinceHeight: 0n,
  sinceMs: 0n,
}
