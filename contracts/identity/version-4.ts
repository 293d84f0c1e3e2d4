/** Version 4 of `identity`: a suspension leaves a count, and a client's new key leaves a record. */
import { defineContract } from '../runtime/contract.ts'
import { clientKeyRows, newClientKeys, reportClientKey } from './client-keys.ts'
import { countingResumptions } from './resumptions.ts'
import { unlessEnrolled } from './unclaimed.ts'
import { identityV3 } from './version-3.ts'

export const identityV4 = defineContract({
  ...identityV3,
  version: 4,
  calls: {
    ...identityV3.calls,
    enrollUnclaimed: unlessEnrolled(identityV3.calls['enrollUnclaimed']!),
    resume: countingResumptions(identityV3.calls['resume']!),
    reportClientKey,
  },
  indexRows: (event, reader) =>
    event.name === 'clientKeyReported'
      ? clientKeyRows(event, reader)
      : identityV3.indexRows!(event, reader),
  proofRights: [...identityV3.proofRights!, { table: newClientKeys, allows: 'anyAccount' }],
})
