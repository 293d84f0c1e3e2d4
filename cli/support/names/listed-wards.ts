/** Lists the people who have named the signer, and warns if some may be missing. */
import { listWalletWards } from '../../../client/actions/family/list-wallet-wards.ts'
import type { WalletWard } from '../../../client/actions/family/list-wallet-wards.ts'
import type { Person } from '../command-options.ts'
import { say } from '../output.ts'

export interface ListedWards {
  readonly wards: readonly WalletWard[]
  readonly isIncomplete: boolean
}

/** Says on standard error that a list lacks what an unreadable part of the audit archive holds. */
export function warnOfMissing(entries: 'people' | 'requests'): void {
  say(`incomplete: a part of the audit archive cannot be read, so ${entries} may be missing`)
}

export async function listWardsOrWarn({ client, wallet }: Person): Promise<ListedWards> {
  let isIncomplete = false
  const onIncomplete = (): void => {
    isIncomplete = true
  }
  const wards = await listWalletWards(client, wallet, { onIncomplete })
  if (isIncomplete) warnOfMissing('people')
  return { wards, isIncomplete }
}
