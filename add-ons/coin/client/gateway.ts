/** What an institution's gateway does with coins: vouchers for patients, and work for its staff. */
import type { Client } from '../../../client/create-client.ts'
import { callPortal, callPortalSigned, type PortalAddress } from '../../../client/gateway/call.ts'
import type { CoinOutcome } from './payments.ts'
import type { CoinStatement } from './statement.ts'

export interface Voucher {
  /** Anyone who has it can redeem it. */
  readonly code: string
  readonly amount: number
  /** The study's title, and when its table was made. */
  readonly study: string
  readonly timeMs: number
  readonly isRedeemed: boolean
}

/** `client` signs as the patient's clinical account at `at`. */
export const listVouchers = async (client: Client, at: PortalAddress): Promise<Voucher[]> =>
  (await callPortalSigned<{ items: Voucher[] }>(client, at, 'coin_vouchers', {})).items

/** No account signs it. Safe to repeat with the same address. */
export const redeemVoucher = (
  at: PortalAddress,
  params: { readonly code: string; readonly address: string },
): Promise<CoinOutcome> => callPortal(at, 'coin_redeem', params)

/** For an administrator or clerk of a confirmer. */
export const confirmFeeAsStaff = (
  client: Client,
  at: PortalAddress,
  params: { readonly address: string; readonly month: string },
): Promise<CoinOutcome> => callPortalSigned(client, at, 'coin_confirmFee', params)

/** For an administrator or clerk: the newest 1,000 lines, as the gateway has proven them. */
export const getInstitutionStatement = (
  client: Client,
  at: PortalAddress,
): Promise<CoinStatement> => callPortalSigned(client, at, 'coin_statement', {})
