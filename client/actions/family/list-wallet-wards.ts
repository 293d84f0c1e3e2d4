/** Finds the people whom any account of a wallet guards or represents. */
import { equalBytes } from '../../../primitives/bytes.ts'
import { listWards } from './get-family.ts'
import type { WardOptions, WardView } from './get-family.ts'
import type { Client } from '../../create-client.ts'
import type { Wallet } from '../../wallet.ts'

export interface WalletWard extends WardView {
  /** The wallet's account that acts for the patient. */
  readonly relation: number
  /** From `wallet.wards`. */
  readonly label: string | null
}

export async function listWalletWards(
  client: Client,
  wallet: Wallet,
  options: Omit<WardOptions, 'account'> = {},
): Promise<WalletWard[]> {
  const saved = wallet.wards.list()
  const enrolled = wallet.relations.filter(({ account }) => account !== undefined)
  const lists = enrolled.map(async ({ index: relation }) => {
    const wards = await listWards(client, { ...options, account: wallet.account(relation) })
    return wards.map((ward) => {
      const label = saved.find(({ account }) => equalBytes(account, ward.subject))?.label ?? null
      return { ...ward, relation, label }
    })
  })
  return (await Promise.all(lists)).flat()
}
