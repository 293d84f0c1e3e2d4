/** The consortium's policy in Cedar, and the attributes that it declares. See README.md. */
import { defineContract } from '../runtime/contract.ts'
import { certify, decertify } from './certifying.ts'
import { POLICY_CODES } from './codes.ts'
import { certified, current, proposals, versions } from './tables.ts'
import { propose, vote, withdraw } from './voting.ts'

export const policy = defineContract({
  name: 'policy',
  version: 1,
  codes: POLICY_CODES,
  calls: { propose, vote, withdraw, certify, decertify },
  proofRights: [current, versions, proposals, certified].map((table) => ({
    table,
    allows: 'anyAccount',
  })),
})
