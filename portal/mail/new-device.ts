/** Tells a person's hospitals that this device has opened her wallet file. */
import { toHex, type Wallet } from 'stele'
import { reportNewDevice } from 'stele/portal'
import type { Network } from '../app/network.ts'
import { mailAccounts } from './overview.ts'

/** Returns those of the accounts, in hex, whose hospitals have not taken the report. */
export async function reportDevice(
  network: Network,
  wallet: Wallet,
  accounts: readonly string[],
): Promise<string[]> {
  const left = mailAccounts(network, wallet).map(async (account) => {
    const id = toHex(account.client.signer().id)
    return accounts.includes(id) && !(await reportNewDevice(account)) ? [id] : []
  })
  return (await Promise.all(left)).flat()
}
