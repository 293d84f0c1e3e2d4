/**
 * Vouchers for the patients of a rewarded table. Nothing is stored: a code carries the gateway's
 * own MAC, and the ledger accepts the payment under its reference only once.
 */
import { createHmac, timingSafeEqual } from 'node:crypto'
import { causeOf } from '../../../client/failed-call.ts'
import { getSettings, provenRow } from '../../../client/features/index.ts'
import { parseCoinAddress } from '../../coin/client/account.ts'
import { coinError } from '../../coin/client/errors.ts'
import type { Voucher } from '../../coin/client/gateway.ts'
import { notOpen, openCoinAccount, sendCoinCall } from '../../coin/client/payments.ts'
import type { CoinOutcome } from '../../coin/client/payments.ts'
import { releases } from '../../../contracts/anonymization/tables.ts'
import { rewards } from '../../../contracts/coin/tables.ts'
import { concatBytes, fromHex, toHex } from '../../../primitives/bytes.ts'
import { coinKeys, movementRow, paymentId } from '../../../primitives/calls/coin.ts'
import { hash } from '../../../primitives/hash.ts'
import type { GatewayContext } from '../../../gateway/core/context.ts'
import { isErased } from '../../../gateway/core/erased.ts'
import { awaitLedger, readLedger } from './studies-contract.ts'
import { settleReward } from './rewards.ts'
import { offeredStudies, studyFiles, studyOf, valuesIn } from './stores.ts'

/** A code is the table's request, a serial number, and a MAC of both. */
const REQUEST_BYTES = 32
const BODY_BYTES = 48
const MAC_BYTES = 16

const macOf = (context: GatewayContext, use: string, bytes: Uint8Array): Uint8Array =>
  createHmac('sha256', context.secret(`voucher ${use}`))
    .update(bytes)
    .digest()
    .subarray(0, MAC_BYTES)

function codeOf(context: GatewayContext, request: Uint8Array, account: Uint8Array): Uint8Array {
  const body = concatBytes(request, macOf(context, 'serial', concatBytes(request, account)))
  return concatBytes(body, macOf(context, 'code', body))
}

/** What each person gets. It settles the reward if the sponsor has not. */
async function amountOf(context: GatewayContext, request: Uint8Array): Promise<bigint> {
  await settleReward(context, toHex(request))
  return awaitLedger(context, (reader) => {
    const reward = reader.get(rewards, request)
    return reward?.settled === true ? reward.each : undefined
  })
}

export async function vouchersOf(context: GatewayContext, account: Uint8Array): Promise<Voucher[]> {
  const { client } = context.institution
  const offers = (await valuesIn(offeredStudies(context))).filter((each) => studyOf(each).reward)
  if (offers.length === 0 || (await isErased(context, toHex(account)))) return []
  const vouchers: Voucher[] = []
  for (const offered of offers) {
    for (const id of offered.releases) {
      const places = await (await studyFiles(context, 'placed')).get(id)
      if (places?.[toHex(account)] === undefined) continue
      const release = await readLedger(context, (reader) => reader.get(releases, fromHex(id)))
      if (release?.state !== 'accepted') continue
      const amount = Number(await amountOf(context, release.request))
      if (amount === 0) continue
      const code = codeOf(context, release.request, account)
      const payment = paymentId(client.signer().id, hash('coin-voucher', code))
      const paid = await provenRow(client, coinKeys.movements(payment), movementRow)
      const study = studyOf(offered).title
      const timeMs = Number(release.timeMs)
      vouchers.push({ code: toHex(code), amount, study, timeMs, isRedeemed: paid !== undefined })
    }
  }
  return vouchers.toSorted((a, b) => b.timeMs - a.timeMs)
}

/** A confirmer also opens the account, so that a voucher needs no fee. */
export async function redeem(
  context: GatewayContext,
  params: { readonly code: string; readonly address: string },
): Promise<CoinOutcome> {
  const { client, member } = context.institution
  const code = fromHex(params.code)
  const mac = macOf(context, 'code', code.subarray(0, BODY_BYTES))
  if (!timingSafeEqual(mac, code.subarray(BODY_BYTES)))
    throw coinError('COIN_VOUCHER_INVALID', 'this institution did not issue the voucher')
  const to = parseCoinAddress(client.chain.id, params.address).account
  const amount = await amountOf(context, code.slice(0, REQUEST_BYTES))
  const args = { to, amount, reference: hash('coin-voucher', code) }
  try {
    return await sendCoinCall(client, 'transfer', args)
  } catch (error) {
    if (causeOf(error) !== 'COIN_ACCOUNT_INVALID') throw error
    if (!(await getSettings(client, 'coin')).confirmers.includes(member)) throw notOpen()
    await openCoinAccount(client, params.address)
    return sendCoinCall(client, 'transfer', args)
  }
}
