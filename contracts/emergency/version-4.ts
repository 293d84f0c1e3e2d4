/** Version 4 of `emergency`: the switch for reading in an outage, and the review of its break-glass. */
import { EMERGENCY_LIMITS, emergencyCalls } from '../../primitives/calls/emergency.ts'
import { emergencyEvents } from '../../primitives/calls/emergency.ts'
import type { CallArgs } from '../../primitives/calls/index.ts'
import { localEmergencyId, outageSwitchBytes } from '../../primitives/calls/outages.ts'
import type { SignatureItem } from '../../primitives/signature.ts'
import { accounts } from '../identity/accounts.ts'
import { takesPart } from '../membership/members.ts'
import { members } from '../membership/tables.ts'
import { call, defineContract, pass, refuserOf } from '../runtime/contract.ts'
import type { Reader } from '../runtime/table.ts'
import { OUTAGE_REPORT_CODES, OUTAGE_EMERGENCY_CODES } from './codes.ts'
import { isKeyOf, isSignedWithin, mayReport } from './outages.ts'
import { readSignatures, rowOfLocal } from './outages.ts'
import { emergencies, outageSwitches, unreviewed } from './tables.ts'
import { emergencyV3 } from './version-3.ts'

const codes = { ...OUTAGE_REPORT_CODES, ...OUTAGE_EMERGENCY_CODES }
const refuse = refuserOf(codes)

const approvalOf = (
  reader: Reader,
  member: number,
  { change, signature }: CallArgs<'emergency', 'switchOutageReads'>,
): SignatureItem => ({
  publicKey: reader.get(members, member)!.governanceKey,
  message: outageSwitchBytes(change),
  signature,
})

const switchOutageReads = call({
  args: emergencyCalls.switchOutageReads,
  proofs: (reader, { member }, args) => [approvalOf(reader, member, args)],
  check(context, args) {
    const { kind, member } = context.caller
    const isApproved =
      kind === 'institution' &&
      takesPart(context, member) &&
      context.verified(approvalOf(context, member, args))
    if (!isApproved) return refuse('OUTAGE_SWITCH_UNSIGNED')
    const before = context.get(outageSwitches, member)?.revision ?? 0
    return args.change.revision === before + 1 ? pass(undefined) : refuse('OUTAGE_SWITCH_CHANGED')
  },
  apply(context, { change }) {
    context.put(outageSwitches, [context.caller.member], change)
  },
})

/** It leaves the clinician's newest emergency as it is, so the report opens nothing. */
const reportOutageEmergency = call<CallArgs<'emergency', 'reportOutageEmergency'>, Uint8Array>({
  args: emergencyCalls.reportOutageEmergency,
  proofs: (_reader, { chainId }, { read }) => readSignatures(chainId, read),
  check(context, { read, emergency: { sinceMs, full } }) {
    const { body } = read
    const isValid =
      mayReport(context, read) &&
      body.capacity === 'emergency' &&
      context.get(accounts, body.reader)!.kind === 'clinician' &&
      context.get(accounts, body.subject)!.kind === 'patient' &&
      sinceMs < 2n ** 53n &&
      isSignedWithin(body, sinceMs, sinceMs + EMERGENCY_LIMITS.accessMs)
    if (!isValid) return refuse('OUTAGE_REPORT_INVALID')
    // Otherwise the operator key could use up a clinician's emergencies, and have her reviewed.
    if (!isKeyOf(context.get(accounts, body.reader)!, body.signer))
      return refuse('OUTAGE_KEY_UNKNOWN')
    const first = localEmergencyId(body, { sinceMs })
    const known = context.get(emergencies, first)
    // A review covers only what was reported by then, so a second step after it needs its own.
    const needsNewReview = full && known?.full === false && known.reviews.length > 0
    const id = needsNewReview ? localEmergencyId(body, { sinceMs: sinceMs + 1n }) : first
    const row = context.get(emergencies, id)
    return row === undefined || (full && !row.full) ? pass(id) : refuse('OUTAGE_REPORTED')
  },
  apply(context, { read: { body }, emergency: local }, emergency) {
    const known = context.get(emergencies, emergency)
    const { timeMs } = context.block
    // The node's clock may be ahead. Clients know such an emergency by its start before its block.
    const sinceMs = local.sinceMs < timeMs ? local.sinceMs : timeMs - 1n
    const row = known ?? rowOfLocal(body, { ...local, sinceMs }, timeMs)
    const { subject, clinician, until, reviewDueMs } = row
    const parties = { emergency, subject, clinician }
    context.put(emergencies, [emergency], { ...row, full: local.full })
    if (known === undefined) {
      // A full list blocks the clinician already. The officers get the notice all the same.
      const waiting = context.get(unreviewed, clinician) ?? []
      if (waiting.length < EMERGENCY_LIMITS.unreviewedMax)
        context.put(unreviewed, [clinician], [...waiting, { emergency, dueMs: reviewDueMs }])
      context.emit('declared', emergencyEvents.declared, { ...parties, until, reviewDueMs })
    }
    if (local.full) context.emit('extended', emergencyEvents.extended, parties)
  },
})

export const emergencyV4 = defineContract({
  ...emergencyV3,
  version: 4,
  codes: { ...emergencyV3.codes, ...codes },
  calls: { ...emergencyV3.calls, switchOutageReads, reportOutageEmergency },
  proofRights: [...emergencyV3.proofRights!, { table: outageSwitches, allows: 'anyAccount' }],
})
