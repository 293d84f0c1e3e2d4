/** What a device does with one kind of invitation. */
import type { Wallet } from 'stele'
import type { Network } from '../app/network.ts'
import type { Joining, Vault } from './vault.ts'

export interface Redeemed {
  readonly network: Network
  readonly vault: Vault
  readonly joining: Joining
  /** It is saved after `accept`. */
  readonly wallet: Wallet
  /** The relation that has the new keys. */
  readonly index: number
  readonly member: number
  /** Empty for a recovery. */
  readonly account: Uint8Array
}

export interface JoinKind {
  /** Adds the relation whose keys redeem the invitation. */
  addKeys(wallet: Wallet, member: number): { readonly seed: Uint8Array }
  /** Takes the account into the wallet. Each unlock repeats it until the account is checked. */
  accept(redeemed: Redeemed): Promise<void>
  /** The screen that follows, in the place of the recovery code and the usual last step. */
  readonly nextPath?: string
  /** The screen in the place of the usual last step. A new recovery code still comes first. */
  readonly lastPath?: string
}
