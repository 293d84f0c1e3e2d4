/** Version 3 of `identity`. */
import { keyChangeNotices } from '../guardians/key-changes.ts'
import { defineContract } from '../runtime/contract.ts'
import { approveReadBack, endCarryOver, guardReadBack, withdrawReadBack } from './read-back.ts'
import { auditorCalls, withdrawn } from './auditors.ts'
import { LINK_CODES, MERGE_CODES, READ_BACK_CODES } from './codes.ts'
import { linkCalls } from './links.ts'
import { recordingRemoval, recordingTheft } from './lost-keys.ts'
import { awaitingAgreement, mergeNotices, mergingCalls } from './merges/calls.ts'
import { persons } from './persons.ts'
import { identityV2 } from './version-2.ts'

export const identityV3 = defineContract({
  ...identityV2,
  version: 3,
  codes: {
    ...identityV2.codes,
    ...READ_BACK_CODES,
    ...LINK_CODES,
    ...MERGE_CODES,
  },
  calls: {
    ...identityV2.calls,
    setGroup: guardReadBack(identityV2.calls['setGroup']!),
    approveReadBack,
    withdrawReadBack,
    endCarryOver,
    ...linkCalls,
    ...auditorCalls,
    ...mergingCalls,
    claim: awaitingAgreement(identityV2.calls['claim']!),
    resume: recordingTheft(identityV2.calls['resume']!),
    removeKey: recordingRemoval(identityV2.calls['removeKey']!),
  },
  indexRows(event, reader) {
    if (event.name === 'mergeChanged') return mergeNotices(event, reader)
    return event.name === 'keysChanged' ? keyChangeNotices(event, reader) : []
  },
  proofRights: [
    ...identityV2.proofRights!,
    { table: persons, allows: 'anyAccount' },
    { table: withdrawn, allows: 'anyAccount' },
  ],
})
