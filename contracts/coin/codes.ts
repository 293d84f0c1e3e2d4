/** The result codes of the `coin` contract. */
import { FEATURE_OFF } from '../features/codes.ts'
import { refuserOf } from '../runtime/contract.ts'

/** What `transferFault` and `lockFault` return. */
export const COIN_FAULTS = {
  FEATURE_OFF,
  COIN_ACCOUNT_INVALID:
    'only an institution or an open coin account can hold coins, and payer and payee must differ',
  COIN_AMOUNT_INVALID: 'the amount must be a whole number of coins from 1 to 2^53 - 1',
  COIN_BALANCE_LOW: 'the payer has fewer coins than this; nothing was paid',
  COIN_REFERENCE_USED: 'this reference was used for a different payment; choose a new one',
  COIN_TIMEOUT_INVALID: 'the timeout of a held payment must be in the next 366 days',
} as const

export const COIN_CODES = {
  COIN_CALLER_INVALID:
    'this account may not make this call; `stele feature list` shows the confirmers and approvers',
  COIN_DONE_ALREADY: 'the very same thing was done before, so nothing changed',
  COIN_KEY_INVALID: 'the address has a signing key of an unknown algorithm',
  COIN_MONTH_INVALID: 'a fee can be confirmed for this month, the next, or one of the last twelve',
  COIN_SUPPLY_FULL: 'no more coins can be made, because 2^53 - 1 would be exceeded',
  COIN_PURCHASE_LIMIT:
    'this would exceed the coins that one confirmer may mint in a month; wait for the next month, or ask the members to raise `purchasesPerMonth`',
  COIN_ESCROW_UNKNOWN: 'this account has no held payment with this id',
  COIN_ESCROW_CLOSED: 'the held payment has ended the other way: it was released or refunded',
  COIN_NOT_DUE: 'the coins stay held until the timeout, or until the release is decided',
  COIN_FEE_UNPAID: 'the pool pays only for an account with a fee for this month or the last',
  COIN_POOL_LIMIT: "the cost is above the pool's limit for one cost, or for one account in a year",
  COIN_POOL_LOW: 'the pool has fewer coins than this cost; nothing was paid',
  COIN_REQUEST_INVALID:
    'a reward needs a live request for a release of your own data set, with no release claimed yet',
} as const

export const refuse = refuserOf({ ...COIN_FAULTS, ...COIN_CODES })
