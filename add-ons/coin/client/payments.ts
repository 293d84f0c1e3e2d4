/** Moves coins. Every action is safe to repeat: a second one says `isNew: false`. */
import { fromHex, toHex, u32Bytes, utf8Bytes } from '../../../primitives/bytes.ts'
import { paymentId } from '../../../primitives/calls/coin.ts'
import type { CallArgs, CallName } from '../../../primitives/calls/index.ts'
import { hash } from '../../../primitives/hash.ts'
import { sendAndWait } from '../../../client/actions/wait-for-receipt.ts'
import type { Client } from '../../../client/create-client.ts'
import { causeOf } from '../../../client/failed-call.ts'
import { provenMembers, type MemberRow } from '../../../client/proven-rows.ts'
import { parseCoinAddress, secretOf } from './account.ts'
import { coinError } from './errors.ts'

export interface CoinOutcome {
  readonly isNew: boolean
}

export interface CoinAmount {
  readonly amount: number
  /** Any text that names this payment, such as a bill's number. Only its hash is sent. */
  readonly reference: string
}

export interface CoinPayment extends CoinAmount {
  /** A member's number, or a person's coin address. */
  readonly to: number | string
}

/** Resolves when the call is final. */
export async function sendCoinCall<N extends CallName<'coin'>>(
  client: Client,
  call: N,
  args: CallArgs<'coin', N>,
): Promise<CoinOutcome> {
  try {
    await sendAndWait(client, { contract: 'coin', call, args })
    return { isNew: true }
  } catch (error) {
    const result = causeOf(error)
    if (result === 'COIN_DONE_ALREADY') return { isNew: false }
    throw result === 'ACCOUNT_UNKNOWN' ? notOpen() : error
  }
}

export const notOpen = (): Error => coinError('COIN_ACCOUNT_CLOSED', 'the coin account is not open')

function termsOf(
  client: Client,
  { amount, reference }: CoinAmount,
): { amount: bigint; reference: Uint8Array } {
  if (!Number.isSafeInteger(amount) || amount < 1)
    throw coinError('COIN_INPUT_INVALID', 'the amount must be a whole number of coins, from 1')
  if (reference === '') throw coinError('COIN_INPUT_INVALID', 'the reference is empty')
  const salt = secretOf(client) ?? client.signer().id
  return { amount: BigInt(amount), reference: hash('coin-reference', salt, utf8Bytes(reference)) }
}

/** A node does not know the signature of an account that is not open. */
export const whileOpen = <T>(client: Client, reading: Promise<T>): Promise<T> =>
  reading.catch((error: unknown) => {
    throw causeOf(error) === 'RPC_UNAUTHENTICATED' && secretOf(client) ? notOpen() : error
  })

export async function provenMember(client: Client, member: number): Promise<MemberRow> {
  const found = (await whileOpen(client, provenMembers(client, [member], {}))).get(member)
  if (found !== undefined) return found
  throw coinError('COIN_INPUT_INVALID', `no member has the number ${member}`)
}

const payeeOf = async (client: Client, to: CoinPayment['to']): Promise<Uint8Array> =>
  (typeof to === 'string' ? parseCoinAddress(client.chain.id, to) : await provenMember(client, to))
    .account

/** `reference` in the result is the one that both statements show. */
export async function payCoins(
  client: Client,
  payment: CoinPayment,
): Promise<CoinOutcome & { readonly reference: string }> {
  const args = { ...termsOf(client, payment), to: await payeeOf(client, payment.to) }
  return { ...(await sendCoinCall(client, 'transfer', args)), reference: toHex(args.reference) }
}

/** Locks coins for a provider. With `salt`, the payer can show which `service` they are for. */
export async function holdCoins(
  client: Client,
  payment: CoinPayment & { readonly service: string; readonly days: number },
): Promise<CoinOutcome & { readonly escrow: string; readonly salt: string }> {
  const { id, sealKeys } = client.signer()
  const terms = termsOf(client, payment)
  const salt = hash('coin-keys', Uint8Array.of(2), terms.reference, sealKeys!.secretKey)
  const service = hash('coin-service', salt, utf8Bytes(payment.service))
  const args = { ...terms, to: await payeeOf(client, payment.to), service, days: payment.days }
  const outcome = await sendCoinCall(client, 'hold', args)
  return { ...outcome, escrow: toHex(paymentId(id, terms.reference)), salt: toHex(salt) }
}

/** The payer confirms the service, and the provider gets the coins. */
export const releaseCoins = (client: Client, escrow: string): Promise<CoinOutcome> =>
  sendCoinCall(client, 'release', { escrow: fromHex(escrow) })

/** For the provider at any time, and for the payer after the timeout. */
export const refundCoins = (client: Client, escrow: string): Promise<CoinOutcome> =>
  sendCoinCall(client, 'refund', { escrow: fromHex(escrow) })

/** For an institution that has redeemed these coins outside the ledger. */
export const burnCoins = async (client: Client, burnt: CoinAmount): Promise<CoinOutcome> =>
  sendCoinCall(client, 'burn', termsOf(client, burnt))

/** For a confirmer. */
export async function openCoinAccount(client: Client, address: string): Promise<CoinOutcome> {
  const { signKey, sealKey } = parseCoinAddress(client.chain.id, address)
  return sendCoinCall(client, 'open', { signKey, sealKey })
}

/** For a confirmer. Opens the account first if need be. `month` is written as 2026-03. */
export async function confirmFee(
  client: Client,
  { address, month }: { readonly address: string; readonly month: string },
): Promise<CoinOutcome> {
  if (!/^\d{4}-\d\d$/.test(month))
    throw coinError('COIN_INPUT_INVALID', 'the month must have the form YYYY-MM')
  const { account } = parseCoinAddress(client.chain.id, address)
  const args = { account, month: Number(month.replace('-', '')) }
  try {
    return await sendCoinCall(client, 'confirmFee', args)
  } catch (error) {
    if (causeOf(error) !== 'COIN_ACCOUNT_INVALID') throw error
    await openCoinAccount(client, address)
    return sendCoinCall(client, 'confirmFee', args)
  }
}

/** For a confirmer, which the member `buyer` has paid outside the ledger. */
export const confirmPurchase = async (
  client: Client,
  purchase: CoinAmount & { readonly buyer: number },
): Promise<CoinOutcome> =>
  sendCoinCall(client, 'confirmPurchase', { buyer: purchase.buyer, ...termsOf(client, purchase) })

/** For an approver. `reference` is the provider's bill, which no approver can then pay again. */
export async function payFromPool(
  client: Client,
  cost: CoinAmount & { readonly address: string; readonly provider: number },
): Promise<CoinOutcome> {
  const { provider, reference } = cost
  const { account } = parseCoinAddress(client.chain.id, cost.address)
  const { amount } = termsOf(client, cost)
  const bill = hash('coin-service', account, u32Bytes(provider), utf8Bytes(reference))
  return sendCoinCall(client, 'payFromPool', { account, provider, amount, cost: bill })
}
