/** Starts the session of an unlocked wallet, and keeps the session in step with it. */
import { walletInForce } from 'stele/portal'
import { navigate } from '../app/router.ts'
import type { Portal } from '../app/session.ts'
import type { Hospital } from './upkeep.ts'
import { setCurrentVault, type Vault } from './vault.ts'

/** The accounts, keys and tag keys that the session was started with. */
let shown: string | undefined

/** Starts the session again only if the wallet has gained or lost something. */
export async function showVault({ signIn }: Portal, vault: Vault): Promise<void> {
  const enrolled = walletInForce(vault.keyring).relations.filter(
    ({ account }) => account !== undefined,
  )
  const now = enrolled
    .map(({ account, tagKey, laterSeeds = [] }) => [account, !tagKey, laterSeeds.length])
    .join()
  if (now === shown) return
  setCurrentVault(vault)
  await signIn(vault.openWallet())
  shown = now
}

export async function refresh(portal: Portal, vault: Vault): Promise<Hospital[]> {
  const hospitals = await (await import('./upkeep.ts')).upkeep(portal.network, vault)
  await showVault(portal, vault)
  return hospitals
}

export async function enter(portal: Portal, vault: Vault): Promise<void> {
  const { wallet, isCodeNew, rotating = {} } = vault.keyring
  const mayLeave = (): boolean => !/^#\/(?:join$|help$|chart$|connect\?)/.test(location.hash)
  // The account's screen says where a lost device is not shut out yet.
  if (wallet.relations.some(({ account, seed }) => account && seed in rotating) && mayLeave())
    navigate('/account')
  // Without an account there is nothing to show until an interrupted joining is finished.
  if (wallet.relations.every(({ account }) => account === undefined)) await refresh(portal, vault)
  else {
    await showVault(portal, vault)
    // A failure must not block the session. The account's screen repeats this, and shows it.
    refresh(portal, vault).catch(() => undefined)
  }
  const hasAccount = vault.keyring.wallet.relations.some(({ account }) => account !== undefined)
  if (isCodeNew && hasAccount && mayLeave()) navigate('/account/code')
}
