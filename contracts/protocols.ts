/**
 * Protocol versions. Each is a set of contract versions that one vote activates together. The vote
 * names the `membership` contract with the protocol's number. So a node that lacks the protocol
 * still understands the vote, warns its operator, and stops before the first block that needs it.
 */
import { accessV2 } from './access/version-2.ts'
import { accessV3 } from './access/version-3.ts'
import { accessV4 } from './access/version-4.ts'
import { charts } from './charts/contract.ts'
import { chartsV2 } from './charts/version-2.ts'
import { chartsV3 } from './charts/version-3.ts'
import { chartsV4 } from './charts/version-4.ts'
import { chartsV5 } from './charts/version-5.ts'
import { claims } from './claims/contract.ts'
import { claimsV2 } from './claims/version-2.ts'
import { claimsV3 } from './claims/version-3.ts'
import { coin } from './coin/contract.ts'
import { coinV2 } from './coin/version-2.ts'
import { consentV2 } from './consent/version-2.ts'
import { consentV3 } from './consent/version-3.ts'
import { consentV4 } from './consent/version-4.ts'
import { consentV5 } from './consent/version-5.ts'
import { consentV6 } from './consent/version-6.ts'
import { credentials } from './credentials/contract.ts'
import { drugs } from './drugs/contract.ts'
import { drugsV2 } from './drugs/version-2.ts'
import { emergency } from './emergency/contract.ts'
import { emergencyV2 } from './emergency/version-2.ts'
import { emergencyV3 } from './emergency/version-3.ts'
import { emergencyV4 } from './emergency/version-4.ts'
import { features, featuresV2, featuresV3 } from './features/contract.ts'
import { guardians } from './guardians/contract.ts'
import { guardiansV2 } from './guardians/version-2.ts'
import { guardiansV3 } from './guardians/version-3.ts'
import { guardiansV4 } from './guardians/version-4.ts'
import { adoptConfirmedAccounts } from './identity/read-back-upgrade.ts'
import { identityV2 } from './identity/version-2.ts'
import { identityV3 } from './identity/version-3.ts'
import { identityV4 } from './identity/version-4.ts'
import { identityV5 } from './identity/version-5.ts'
import { identityV6 } from './identity/version-6.ts'
import { announce } from './membership/announce.ts'
import { MEMBERSHIP_V5_CODES, MEMBERSHIP_V6_CODES } from './membership/codes.ts'
import { membership } from './membership/contract.ts'
import { addresses, parameters, rosterTable } from './membership/tables.ts'
import { fifthCalls } from './membership/version-5.ts'
import { sixthCalls } from './membership/version-6.ts'
import { policy } from './policy/contract.ts'
import { recordsV2 } from './records/version-2.ts'
import type { Contract, ProofRight } from './runtime/contract.ts'
import { search } from './search/contract.ts'
import { searchV2 } from './search/version-2.ts'
import { searchV3 } from './search/version-3.ts'
import { searchV4 } from './search/version-4.ts'
import { trials } from './trials/contract.ts'
import { trialsV2 } from './trials/version-2.ts'

// The default policy is generated from the chain parameters, so they are part of its proof.
const proofRights: readonly ProofRight[] = [
  ...membership.proofRights!,
  { table: parameters, allows: 'anyAccount' },
]

const SECOND: readonly Contract[] = [
  identityV2,
  consentV2,
  recordsV2,
  accessV2,
  charts,
  policy,
  emergency,
  guardians,
  search,
  trials,
  features,
  credentials,
  coin,
  claims,
  drugs,
]

/** The versions that protocol 3 adds. */
const THIRD: readonly Contract[] = [
  accessV3,
  consentV3,
  emergencyV2,
  guardiansV2,
  chartsV2,
  coinV2,
  drugsV2,
  identityV3,
  claimsV2,
  featuresV2,
  trialsV2,
  searchV2,
]

/** The versions that protocol 4 adds. */
const FOURTH: readonly Contract[] = [chartsV3, consentV4, identityV4]

/** The versions that protocol 5 adds. */
const FIFTH: readonly Contract[] = [
  chartsV4,
  consentV5,
  emergencyV3,
  featuresV3,
  guardiansV3,
  identityV5,
  searchV3,
]

/** The versions that protocol 6 adds. */
const SIXTH: readonly Contract[] = [
  accessV4,
  chartsV5,
  claimsV3,
  consentV6,
  emergencyV4,
  guardiansV4,
  identityV6,
  searchV4,
]

/** A network may skip a protocol, so each brings the newest version of every changed contract. */
const over = (older: readonly Contract[], newer: readonly Contract[]): Contract[] => [
  ...older.filter(({ name }) => newer.every((each) => each.name !== name)),
  ...newer,
]

const third = {
  ...membership,
  version: 3,
  calls: { ...membership.calls, announce },
  proofRights: [
    ...proofRights,
    { table: rosterTable, allows: 'anyAccount' },
    { table: addresses, allows: 'anyAccount' },
  ],
  brings: over(SECOND, THIRD),
  begin: adoptConfirmedAccounts,
} satisfies Contract

const fourth = { ...third, version: 4, brings: over(third.brings, FOURTH) } satisfies Contract

const fifth = {
  ...fourth,
  version: 5,
  codes: { ...fourth.codes, ...MEMBERSHIP_V5_CODES },
  calls: { ...fourth.calls, ...fifthCalls },
  brings: over(fourth.brings, FIFTH),
} satisfies Contract

const sixth = {
  ...fifth,
  version: 6,
  codes: { ...fifth.codes, ...MEMBERSHIP_V6_CODES },
  calls: { ...fifth.calls, ...sixthCalls },
  brings: over(fifth.brings, SIXTH),
} satisfies Contract

export const PROTOCOLS: readonly Contract[] = [
  { ...membership, version: 2, proofRights, brings: SECOND },
  third,
  fourth,
  fifth,
  sixth,
]
