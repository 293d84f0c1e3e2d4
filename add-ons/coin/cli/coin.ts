/** `stele coin`: fees, payments, the shared pool and vouchers. */
import type { Command } from 'commander'
import { coinAddress, coinClient } from '../client/account.ts'
import { openNodes, mustBeOf, unlockWallet } from '../../../cli/support/command-options.ts'
import { personOptions } from '../../../cli/support/options/network-options.ts'
import type { PersonOptions } from '../../../cli/support/command-options.ts'
import { addHolderCommands, commandsOf, type Holder } from './holder.ts'
import { registerInstitution } from './institution.ts'
import { registerVouchers } from './vouchers.ts'

const HELP = `
Examples:
  stele coin address --as ana                              give it to a confirmer, with the fee
  stele coin institution confirm-fee ADDRESS --as city-hospital
  stele coin pay lakeside-clinic 500 --reference bill-17 --as ana
  stele coin statement --csv --as ana > coins.csv
  stele coin redeem --as ana                               the vouchers from studies

The members must have switched the coin on, as \`stele up --features\` does. See docs/add-ons/coin.md.`

/** No clinical account signs anything here. */
const person: Holder = {
  usage: (line) => `stele coin ${line} --as ana`,
  options: personOptions,
  async open(options) {
    const nodes = await openNodes(options as PersonOptions)
    const { wallet } = await unlockWallet(options as PersonOptions)
    mustBeOf(nodes.chain, wallet)
    return { client: coinClient(nodes, wallet), close: () => nodes.transport.close() }
  },
}

export function register(program: Command): void {
  const coin = program
    .command('coin')
    .description('pay with health coins, confirm fees and redeem vouchers')
    .addHelpText('after', HELP)
  commandsOf(coin, person)('address', 'show the address of your coin account', 'address').run(
    async (client) => {
      const address = coinAddress(client)
      return [{ address, account: client.signer().id }, address]
    },
  )
  addHolderCommands(coin, person)
  registerVouchers(coin)
  registerInstitution(coin)
}
