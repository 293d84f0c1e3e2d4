/** The `emergency` contract: a clinician declares an emergency, and a privacy officer reviews it. */
import { equalBytes } from '../../primitives/bytes.ts'
import {
  EMERGENCY_LIMITS,
  emergencyCalls,
  emergencyEvents,
} from '../../primitives/calls/emergency.ts'
import type { Emergency } from '../../primitives/calls/emergency.ts'
import { decode } from '../../primitives/codec.ts'
import type { Schema } from '../../primitives/codec.ts'
import { findOutageStart } from '../../primitives/rows/outage-marks.ts'
import { activityRows } from '../access/activity.ts'
import { custodianMember } from '../charts/read.ts'
import { everyoneAround, institutionOf, noticeRows } from '../guardians/notices.ts'
import { isStandingGuardian, isSuspended, mayRepresent } from '../guardians/read.ts'
import { accounts } from '../identity/accounts.ts'
import { call, defineContract, pass } from '../runtime/contract.ts'
import type { IndexedEvent, IndexRow } from '../runtime/contract.ts'
import type { Reader } from '../runtime/table.ts'
import { EMERGENCY_CODES, refuse } from './codes.ts'
import { breakGlassFault, isBarred } from './eligibility.ts'
import { mayReview } from './reviewers.ts'
import { emergencies, newest, unreviewed } from './tables.ts'

type Parties = Pick<Emergency, 'subject' | 'clinician'>

/** It succeeds for a patient who has opted out too. Only the requests that follow are denied. */
const declare = call({
  args: emergencyCalls.declare,
  check(context, { subject }) {
    const patient = context.get(accounts, subject)
    if (patient?.kind !== 'patient') return refuse('PATIENT_UNKNOWN')
    const fault = breakGlassFault(context, custodianMember(context, patient.member))
    if (fault !== undefined) return refuse(fault)
    if (isBarred(context, context.caller.account, subject)) return refuse('BREAK_GLASS_BARRED')
    return pass(context.get(unreviewed, context.caller.account) ?? [])
  },
  apply(context, { subject }, waiting) {
    const emergency = context.transactionId
    const clinician = context.caller.account
    const sinceMs = context.block.timeMs
    const until = sinceMs + EMERGENCY_LIMITS.accessMs
    const reviewDueMs = sinceMs + EMERGENCY_LIMITS.reviewMs
    const common = { subject, clinician, until, reviewDueMs }
    context.put(emergencies, [emergency], { ...common, sinceMs, full: false, reviews: [] })
    context.put(newest, [clinician, subject], emergency)
    context.put(unreviewed, [clinician], [...waiting, { emergency, dueMs: reviewDueMs }])
    context.emit('declared', emergencyEvents.declared, { ...common, emergency })
  },
})

/** The second step. After a review it needs a new declaration, so that it is reviewed too. */
const extend = call({
  args: emergencyCalls.extend,
  check(context, { emergency }) {
    const found = context.get(emergencies, emergency)
    if (found === undefined || !equalBytes(found.clinician, context.caller.account))
      return refuse('EMERGENCY_UNKNOWN')
    const isOpen = context.block.timeMs < found.until && (found.full || found.reviews.length === 0)
    return isOpen ? pass(found) : refuse('EMERGENCY_ENDED')
  },
  apply(context, { emergency }, found) {
    const { subject, clinician } = found
    context.put(emergencies, [emergency], { ...found, full: true })
    context.emit('extended', emergencyEvents.extended, { emergency, subject, clinician })
  },
})

/** `unjustified` also ends the access. */
const review = call({
  args: emergencyCalls.review,
  check(context, { emergency }) {
    const found = context.get(emergencies, emergency)
    if (
      found === undefined ||
      !mayReview(context, found, context.caller, context.block.timeMs, context.block.protocol)
    )
      return refuse('EMERGENCY_UNKNOWN')
    const { reviews } = found
    const isDone = reviews.length === 2 || reviews[0]?.member === context.caller.member
    return isDone ? refuse('ALREADY_REVIEWED') : pass(found)
  },
  apply(context, { emergency, outcome }, found) {
    const { subject, clinician } = found
    const { account: reviewer, member } = context.caller
    const { timeMs } = context.block
    const until = outcome === 'unjustified' && timeMs < found.until ? timeMs : found.until
    const reviews = [...found.reviews, { reviewer, member, outcome, timeMs }]
    const waiting = context.get(unreviewed, clinician)!
    context.put(emergencies, [emergency], { ...found, until, reviews })
    context.put(
      unreviewed,
      [clinician],
      waiting.filter((each) => !equalBytes(each.emergency, emergency)),
    )
    const event = { emergency, subject, clinician, reviewer, outcome }
    context.emit('reviewed', emergencyEvents.reviewed, event)
  },
})

/** `whileSuspended`: also tell the family of a suspended patient, whom a thief may have chosen. */
export function emergencyRows(
  event: IndexedEvent,
  reader: Reader,
  { whileSuspended }: { readonly whileSuspended: boolean },
): IndexRow[] {
  const schema = emergencyEvents[event.name as keyof typeof emergencyEvents] as Schema<Parties>
  const { subject, clinician } = decode(schema, event.data)
  const around =
    whileSuspended || !isSuspended(reader, subject)
      ? everyoneAround(reader, subject, event.timeMs)
      : [subject, institutionOf(reader, subject)]
  const rows = noticeRows('emergency', event, [
    ...around,
    clinician,
    institutionOf(reader, clinician),
  ])
  if (event.name !== 'declared') return rows
  const outageAtMs = findOutageStart(decode(emergencyEvents.declared, event.data))
  const declared = { timeMs: Number(event.timeMs), requester: clinician, subject, outageAtMs }
  return [...rows, ...activityRows({ act: 'break-glass', ...declared }, reader)]
}

export const emergency = defineContract({
  name: 'emergency',
  version: 1,
  codes: EMERGENCY_CODES,
  calls: { declare, extend, review },
  indexRows: (event, reader) => emergencyRows(event, reader, { whileSuspended: true }),
  proofRights: [
    {
      table: emergencies,
      allows(reader, id, caller, nowMs) {
        const found = reader.get(emergencies, id)
        if (found === undefined) return false
        const { subject, clinician } = found
        return (
          [subject, clinician].some((each) => equalBytes(each, caller.account)) ||
          (isStandingGuardian(reader, subject, caller.account) && !isSuspended(reader, subject)) ||
          mayRepresent(reader, subject, caller.account, nowMs) ||
          mayReview(reader, found, caller, nowMs)
        )
      },
    },
  ],
})
