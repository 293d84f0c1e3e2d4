/** A patient's vouchers from studies, at all their hospitals. */
import type { Command } from 'commander'
import type { PortalAddress } from '../../../client/gateway/call.ts'
import * as coins from '../client/index.ts'
import { ownAccounts, portalOptions, withPortal } from '../../../cli/support/open-portal.ts'
import type { OpenPortal, PortalOptions } from '../../../cli/support/open-portal.ts'
import { print, printJson, table } from '../../../cli/support/output.ts'
import { dayText } from '../../../cli/support/usage.ts'

type Found = coins.Voucher & { readonly at: PortalAddress }

async function vouchersAt(portal: OpenPortal): Promise<Found[]> {
  const lists = ownAccounts(portal).map(async ({ client, at }) =>
    (await coins.listVouchers(client, at)).map((each) => ({ ...each, at })),
  )
  return (await Promise.all(lists)).flat()
}

function show(found: readonly Found[], { json }: PortalOptions, none: string): void {
  const items = found.map(({ at, ...voucher }) => ({ ...voucher, member: at.member }))
  if (json === true) return printJson({ items })
  const rows = items.map(({ study, timeMs, member, amount, isRedeemed }) =>
    [study, dayText(timeMs), member, amount, isRedeemed ? 'yes' : 'no'].map(String),
  )
  print(
    rows.length > 0 ? table([['STUDY', 'DAY', 'HOSPITAL', 'COINS', 'REDEEMED'], ...rows]) : none,
  )
}

export function registerVouchers(coin: Command): void {
  const add = (name: string, description: string): Command =>
    portalOptions(coin.command(name).description(description)).addHelpText(
      'after',
      `\nExamples:\n  stele coin ${name} --as ana`,
    )
  add('vouchers', 'list your vouchers from studies that used your data').action(
    (options: PortalOptions) =>
      withPortal(options, async (portal) =>
        show(await vouchersAt(portal), options, 'you have no vouchers'),
      ),
  )
  add('redeem', 'turn your vouchers into coins; the hospital learns your coin address').action(
    (options: PortalOptions) =>
      withPortal(options, async (portal) => {
        const address = coins.coinAddress(coins.coinClient(portal.client, portal.wallet))
        const open = (await vouchersAt(portal)).filter(({ isRedeemed }) => !isRedeemed)
        for (const { at, code } of open) await coins.redeemVoucher(at, { code, address })
        const redeemed = open.map((each) => ({ ...each, isRedeemed: true }))
        show(redeemed, options, 'you have no vouchers to redeem')
      }),
  )
}
