/** The settings that members vote on when they switch a feature on. */
import { array, fixedBytes, struct, text, u32, where } from '../codec.ts'
import { memberId } from '../ids.ts'

const members = array(memberId, { max: 64 })
/** A compressed point of BLS12-381's group G1. */
export const g1Point = fixedBytes(48)

const credentials = struct({
  openingKey: g1Point,
  /** How many openers together can open a request. */
  threshold: u32,
  /** Each holds one share of the opening key. `key` checks what they compute with it. */
  openers: array(struct({ member: memberId, key: g1Point }), { max: 64 }),
})

const coin = struct({
  /** They take the monthly fee, and confirm it. */
  confirmers: members,
  coinsPerMonth: u32,
  /** The part of each month's coins that goes to the pool. */
  poolPercent: where(u32, (percent) => percent <= 100, 'must be at most 100'),
  /** The coins that one confirmer may mint in a month. Protocol 2 counts purchases, but no fees. */
  purchasesPerMonth: u32,
  /** They approve the costs that the pool pays. */
  approvers: members,
  poolPerCost: u32,
  /** For one account. */
  poolPerYear: u32,
  /** The most that one person gets for one release. */
  rewardPerPerson: u32,
})

const claims = struct({ payers: members })

/** A partner's GS1 company prefixes tell which GTINs, SSCCs and GLNs are its own. */
const partners = array(
  struct({
    member: memberId,
    prefixes: array(text({ max: 12, pattern: /^\d{4,12}$/ }), { max: 16 }),
  }),
  { max: 64 },
)

const drugs = struct({
  manufacturers: partners,
  wholesalers: partners,
  pharmacies: partners,
  regulators: members,
})

/** The features of protocol 2. */
export const FEATURE_SETTINGS = { credentials, coin, claims, drugs } as const

/** Archived audit entries are deleted after this many years. */
const trailDeletion = struct({
  years: where(u32, (years) => years >= 1 && years <= 150, 'must be from 1 to 150'),
})

/** What protocol 3 lets members vote on. */
export const SWITCH_SETTINGS = { ...FEATURE_SETTINGS, trailDeletion } as const

/** From protocol 5. With `emergencyOptIn`, current items open only for a patient who has said yes. */
export const RULE_SETTINGS = { emergencyOptIn: struct({}) } as const

/** All that members vote on. The order is part of the state's keys, so add at the end. */
export const VOTED_SETTINGS = { ...SWITCH_SETTINGS, ...RULE_SETTINGS } as const
