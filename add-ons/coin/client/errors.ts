/** The codes of the SDK's and the gateway's work with coins. The contract has its own. */
import { SteleError } from '../../../primitives/error.ts'

export const COIN_ERRORS = {
  COIN_ADDRESS_INVALID:
    'The coin address has a typo, or is for another network. `stele coin address` shows it again.',
  COIN_ACCOUNT_CLOSED:
    'No confirming institution has opened this coin account yet, or it is suspended. Give one the address from `stele coin address`.',
  COIN_INPUT_INVALID: 'An amount, month, payee or reference is not valid. The message says which.',
  COIN_NODE_BEHIND: 'A node lacks a part of the statement that another has shown. Try again.',
  COIN_VOUCHER_INVALID:
    'This institution did not issue the voucher. `stele coin vouchers` lists yours.',
} as const

export const coinError = (code: keyof typeof COIN_ERRORS, message: string): SteleError =>
  new SteleError({ code, message, retryable: code === 'COIN_NODE_BEHIND' })
