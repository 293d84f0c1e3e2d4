/** `stele coin institution`: what an institution does with its own account. */
import { Option, type Command } from 'commander'
import * as coins from '../client/index.ts'
import { openDesk } from '../../../cli/support/command-options.ts'
import { institutionOptions } from '../../../cli/support/options/network-options.ts'
import { addHolderCommands, amountOf, commandsOf, done, memberOf } from './holder.ts'
import { referenceOption, type Holder } from './holder.ts'

const HELP = `
Examples:
  stele coin institution confirm-fee ADDRESS --as city-hospital
  stele coin institution statement --csv --as lakeside-clinic`

const institution: Holder = {
  usage: (line) => `stele coin institution ${line} --as city-hospital`,
  options: institutionOptions,
  async open(options) {
    const opened = await openDesk(options as Parameters<typeof openDesk>[0])
    return { client: opened.client, close: () => opened.close() }
  },
}

type Referenced = { readonly reference: string }

export function registerInstitution(coin: Command): void {
  const parent = coin
    .command('institution')
    .description("confirm fees and purchases, and use the institution's own coins")
    .addHelpText('after', HELP)
  const add = commandsOf(parent, institution)
  add(
    'confirm-fee <address>',
    "as a confirmer: credit a month's coins for a fee, and open the account if it is new",
    'confirm-fee ADDRESS',
  ).run<{ month?: string }>(
    async (client, [address = ''], { month = new Date().toISOString().slice(0, 7) }) =>
      done(await coins.confirmFee(client, { address, month }), `confirmed the fee for ${month}`),
    new Option('--month <YYYY-MM>', 'that the fee is for (default: this month, in UTC)'),
  )
  add('open <address>', 'as a confirmer: open a coin account with no fee', 'open ADDRESS').run(
    async (client, [address = '']) =>
      done(await coins.openCoinAccount(client, address), 'opened the account'),
  )
  add(
    'confirm-purchase <member> <amount>',
    'as a confirmer: credit the coins that an institution has paid for',
    'confirm-purchase north-university 50000 --reference wire-88',
  ).run<Referenced>(async (client, [member, amount], { reference }) => {
    const purchase = { buyer: await memberOf(client, member), amount: amountOf(amount), reference }
    return done(await coins.confirmPurchase(client, purchase), `credited ${amount} coins`)
  }, referenceOption())
  add(
    'pay-from-pool <address> <provider> <amount>',
    "as an approver: have the pool pay a provider's bill for a coin account",
    'pay-from-pool ADDRESS lakeside-clinic 1500 --reference bill-18',
  ).run<Referenced>(async (client, [address = '', member, amount], { reference }) => {
    const cost = { address, provider: await memberOf(client, member), amount: amountOf(amount) }
    return done(await coins.payFromPool(client, { ...cost, reference }), `paid ${amount} coins`)
  }, referenceOption())
  add(
    'burn <amount>',
    'destroy coins that the institution has redeemed outside the ledger',
    'burn 20000 --reference payout-4',
  ).run<Referenced>(async (client, [amount], { reference }) => {
    const burnt = await coins.burnCoins(client, { amount: amountOf(amount), reference })
    return done(burnt, `burned ${amount} coins`)
  }, referenceOption())
  addHolderCommands(parent, institution)
}
