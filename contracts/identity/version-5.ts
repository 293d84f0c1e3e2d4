/**
 * Version 5 of `identity`: an institution can spare an account from a merged one's erasure, and a
 * claim ends the appointments that staff have made. It also records who invited a member of staff.
 */
import { identityCalls } from '../../primitives/calls/identity.ts'
import type { CallArgs } from '../../primitives/calls/index.ts'
import { guardians } from '../guardians/contract.ts'
import { takeOver } from '../guardians/joining.ts'
import { call, defineContract } from '../runtime/contract.ts'
import { INVITER_CODES } from './codes.ts'
import { confirmPerson, noteInviter, recordingInviter } from './inviter-calls.ts'
import { inviters } from './inviters.ts'
import { spareMerged } from './merges/calls.ts'
import { replacements } from './persons.ts'
import { recordingReplacement } from './replacement.ts'
import { identityV4 } from './version-4.ts'

const earlierClaim = identityV4.calls['claim']!

const claim = call<CallArgs<'identity', 'claim'>, unknown>({
  ...earlierClaim,
  args: identityCalls.claim,
  apply(context, args, prepared) {
    earlierClaim.apply(context, args, prepared)
    takeOver(context, args.account)
  },
})

const enroll = recordingInviter(identityV4.calls['enroll']!)
const link = recordingReplacement(identityV4.calls['link']!)

export const identityV5 = defineContract({
  ...identityV4,
  version: 5,
  calls: { ...identityV4.calls, claim, link, spareMerged, enroll, noteInviter, confirmPerson },
  codes: { ...identityV4.codes, ...INVITER_CODES },
  indexRows: (event, reader) =>
    (event.name === 'ended' ? guardians : identityV4).indexRows!(event, reader),
  proofRights: [
    ...identityV4.proofRights!,
    { table: replacements, allows: 'anyAccount' },
    { table: inviters, allows: 'anyAccount' },
  ],
})
