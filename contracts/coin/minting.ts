/** A confirmer's calls: open an account, and confirm money that was paid outside the ledger. */
import { u32Bytes } from '../../primitives/bytes.ts'
import { COIN_LIMITS, coinAccountId, coinCalls } from '../../primitives/calls/coin.ts'
import { paymentId, POOL } from '../../primitives/calls/coin.ts'
import type { SettingsOf } from '../../primitives/calls/features.ts'
import { keyIdToPublicKey } from '../../primitives/signature.ts'
import { divideBig } from '../anonymization/kernel/arithmetic/whole.ts'
import { settingsOf } from '../features/tables.ts'
import { accounts } from '../identity/accounts.ts'
import { call, pass } from '../runtime/contract.ts'
import type { CheckContext, Checked } from '../runtime/contract.ts'
import { refuse } from './codes.ts'
import { accountOfMember, isAmount } from './move-coins.ts'
import { addMonths, monthAt } from './months.ts'
import { record, repeatFault, supplyOf, type Move } from './movements.ts'
import { fees, sold } from './tables.ts'

/** The settings, if the caller is an institution on this list of them. */
export function settingsFor(
  context: CheckContext,
  list: 'confirmers' | 'approvers',
): Checked<SettingsOf<'coin'>> {
  const settings = settingsOf(context, 'coin')
  if (settings === undefined) return refuse('FEATURE_OFF')
  const { kind, member } = context.caller
  const isListed = kind === 'institution' && settings[list].includes(member)
  return isListed ? pass(settings) : refuse('COIN_CALLER_INVALID')
}

const canMint = (context: CheckContext, amount: bigint): boolean =>
  supplyOf(context).minted + amount <= COIN_LIMITS.mintedMax

export const open = call({
  args: coinCalls.open,
  check(context, { signKey, sealKey }) {
    const found = settingsFor(context, 'confirmers')
    if ('code' in found) return found
    if (keyIdToPublicKey(signKey) === undefined) return refuse('COIN_KEY_INVALID')
    const id = coinAccountId(signKey, sealKey)
    return context.get(accounts, id) === undefined ? pass(id) : refuse('COIN_DONE_ALREADY')
  },
  apply(context, { signKey, sealKey }, id) {
    const { height } = context.block
    context.put(accounts, [id], {
      kind: 'coin',
      member: context.caller.member,
      suspended: false,
      createdHeight: height,
      signKeys: [{ key: signKey, from: height + 1n }],
      sealKeys: [{ key: sealKey, from: height + 1n }],
    })
  },
})

function isInWindow(month: number, timeMs: bigint): boolean {
  const now = monthAt(timeMs)
  const { monthsBack, monthsAhead } = COIN_LIMITS
  const isMonth = month % 100 >= 1 && month % 100 <= 12
  return isMonth && month >= addMonths(now, -monthsBack) && month <= addMonths(now, monthsAhead)
}

export const confirmFee = call({
  args: coinCalls.confirmFee,
  check(context, { account, month }) {
    const found = settingsFor(context, 'confirmers')
    if ('code' in found) return found
    if (context.get(accounts, account)?.kind !== 'coin') return refuse('COIN_ACCOUNT_INVALID')
    if (!isInWindow(month, context.block.timeMs)) return refuse('COIN_MONTH_INVALID')
    if (context.get(fees, account, month) !== undefined) return refuse('COIN_DONE_ALREADY')
    const { coinsPerMonth } = found.prepared
    return canMint(context, BigInt(coinsPerMonth)) ? found : refuse('COIN_SUPPLY_FULL')
  },
  apply(context, { account, month }, { coinsPerMonth, poolPercent }) {
    context.put(fees, [account, month], context.caller.member)
    const shared = divideBig(BigInt(coinsPerMonth) * BigInt(poolPercent), 100n)
    // The reference is the month, so that a statement can show it.
    const reference = new Uint8Array(32)
    reference.set(u32Bytes(month))
    const fee = { reason: 'fee', from: null, reference } as const
    record(context, { ...fee, to: account, amount: BigInt(coinsPerMonth) - shared })
    if (shared > 0n) record(context, { ...fee, to: POOL, amount: shared })
  },
})

/** What the caller will have minted this month with `amount` more. Undefined above its cap. */
function mintedWith(
  context: CheckContext,
  { purchasesPerMonth }: SettingsOf<'coin'>,
  amount: bigint,
): { readonly month: number; readonly total: bigint } | undefined {
  const month = monthAt(context.block.timeMs)
  const total = (context.get(sold, context.caller.account, month) ?? 0n) + amount
  return total > BigInt(purchasesPerMonth) ? undefined : { month, total }
}

/** A fee counts in the month of its confirmation, so confirming earlier months gains nothing. */
export const confirmCappedFee = call({
  args: coinCalls.confirmFee,
  check(context, args) {
    const checked = confirmFee.check(context, args) as Checked<SettingsOf<'coin'>>
    if ('code' in checked) return checked
    const settings = checked.prepared
    const minted = mintedWith(context, settings, BigInt(settings.coinsPerMonth))
    return minted === undefined ? refuse('COIN_PURCHASE_LIMIT') : pass({ settings, ...minted })
  },
  apply(context, args, { settings, month, total }) {
    context.put(sold, [context.caller.account, month], total)
    confirmFee.apply(context, args, settings)
  },
})

export const confirmPurchase = call({
  args: coinCalls.confirmPurchase,
  check(context, { buyer, amount, reference }) {
    const found = settingsFor(context, 'confirmers')
    if ('code' in found) return found
    const to = accountOfMember(context, buyer)
    if (to === undefined) return refuse('COIN_ACCOUNT_INVALID')
    if (!isAmount(amount)) return refuse('COIN_AMOUNT_INVALID')
    const id = paymentId(context.caller.account, reference)
    const move: Move = { reason: 'purchase', from: null, to, amount, reference }
    const code = repeatFault(context, id, move)
    if (code !== undefined) return { code }
    const minted = mintedWith(context, found.prepared, amount)
    if (minted === undefined) return refuse('COIN_PURCHASE_LIMIT')
    return canMint(context, amount) ? pass({ id, move, ...minted }) : refuse('COIN_SUPPLY_FULL')
  },
  apply(context, _args, { id, move, month, total }) {
    context.put(sold, [context.caller.account, month], total)
    record(context, move, id)
  },
})
