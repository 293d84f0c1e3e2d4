/** Calls, rows and state keys of the `coin` contract. None names a clinical account. */
import { concatBytes, u32Bytes } from '../bytes.ts'
import { array, boolean, oneOf, optional, struct, u32, u64 } from '../codec.ts'
import type { Infer } from '../codec.ts'
import { hash } from '../hash.ts'
import { accountId, hash32, keyId, memberId } from '../ids.ts'
import { sealKey } from '../seal-key.ts'

export const COIN_LIMITS = {
  /** Of all coins ever made, so that every sum is exact as a JSON number too. */
  mintedMax: 2n ** 53n - 1n,
  /** The months for which a fee can be confirmed, counted from the present one. */
  monthsBack: 12,
  monthsAhead: 1,
  holdDaysMax: 366,
  /** Movements in one page of a statement. */
  pageSize: 16,
} as const

/** The shared pool has a balance and a statement like an account, and no keys. */
export const POOL = new Uint8Array(32)

export const coinAccountId = (signKey: Uint8Array, seal: Uint8Array): Uint8Array =>
  hash('coin-account', signKey, seal)

/** Of a movement or an escrow. The sender is part of it, so nobody else can take it first. */
export const paymentId = (sender: Uint8Array, reference: Uint8Array): Uint8Array =>
  hash('coin-payment', sender, reference)

export const rewardEscrowId = (request: Uint8Array): Uint8Array => hash('coin-reward', request)

export const MOVEMENT_REASONS = [
  'fee',
  'purchase',
  'burn',
  'payment',
  'hold',
  'release',
  'refund',
  'pool',
  'reward',
  'claim',
  'order',
] as const
export type MovementReason = (typeof MOVEMENT_REASONS)[number]

/** `from` is null for new coins, and `to` for burned ones. */
export const movementRow = /* @__PURE__ */ (() =>
  struct({
    reason: oneOf(...MOVEMENT_REASONS),
    from: optional(accountId),
    to: optional(accountId),
    amount: u64,
    reference: hash32,
    timeMs: u64,
  }))()
export type Movement = Infer<typeof movementRow>

/**
 * What a movement adds to the balances of `from` and of `to`. The three movements of an escrow all
 * name its payer and its payee, and each changes only one balance.
 */
export function changesOf({ reason, amount }: Pick<Movement, 'reason' | 'amount'>): bigint[] {
  if (reason === 'hold') return [-amount, 0n]
  if (reason === 'release') return [0n, amount]
  return reason === 'refund' ? [amount, 0n] : [-amount, amount]
}

/** The ids of movements, oldest first. */
export const pageRow = array(hash32, { max: COIN_LIMITS.pageSize })

/** An account's statement is its full `pages`, numbered from 0, and then `recent`. */
export const balanceRow = /* @__PURE__ */ (() =>
  struct({ balance: u64, pages: u32, recent: pageRow }))()
export type BalanceRow = Infer<typeof balanceRow>

/** `service` is null if a contract holds the coins under rules of its own. */
export const escrowRow = /* @__PURE__ */ (() =>
  struct({
    from: accountId,
    to: accountId,
    amount: u64,
    untilMs: u64,
    service: optional(hash32),
    state: oneOf('held', 'released', 'refunded'),
  }))()
export type Escrow = Infer<typeof escrowRow>

export const supplyRow = /* @__PURE__ */ (() => struct({ minted: u64, burned: u64 }))()

/** `each` is the cap for one person until the reward is settled, and then what each one gets. */
export const rewardRow = /* @__PURE__ */ (() =>
  struct({ sponsor: memberId, amount: u64, each: u64, settled: boolean }))()
export type Reward = Infer<typeof rewardRow>

const key = (table: number, ...parts: readonly Uint8Array[]): Uint8Array =>
  concatBytes(Uint8Array.of(15, table), ...parts)

/** For proofs. A test compares them with the contract's tables. */
export const coinKeys = {
  balances: (account: Uint8Array) => key(1, account),
  pages: (account: Uint8Array, page: number) => key(2, account, u32Bytes(page)),
  movements: (id: Uint8Array) => key(3, id),
  escrows: (id: Uint8Array) => key(4, id),
  supply: () => key(5),
  rewards: (request: Uint8Array) => key(9, request),
} as const

const amount = u64
/** Chosen by the sender, who can use each only once. */
const reference = hash32

export const coinCalls = {
  open: struct({ signKey: keyId, sealKey }),
  /** `month` is written as 202603. */
  confirmFee: struct({ account: accountId, month: u32 }),
  confirmPurchase: struct({ buyer: memberId, amount, reference }),
  transfer: struct({ to: accountId, amount, reference }),
  burn: struct({ amount, reference }),
  /** `service` and `cost` are salted commitments. */
  hold: struct({ to: accountId, amount, reference, service: hash32, days: u32 }),
  release: struct({ escrow: hash32 }),
  refund: struct({ escrow: hash32 }),
  payFromPool: struct({ account: accountId, provider: memberId, amount, cost: hash32 }),
  /** `request` is a request for a release of the `anonymization` contract. */
  offerReward: struct({ request: hash32, amount }),
  settleReward: struct({ request: hash32 }),
} as const

/** The movements in the state say everything that an event would. */
export const coinEvents = {} as const
