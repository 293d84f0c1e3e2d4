/** Follows the offers of help that this browser has made. */
import { sendOffer, type HelpOffer, type OfferState } from 'stele/portal'
import type { Vault } from '../account/vault.ts'
import type { Network } from '../app/network.ts'
import { wardLookup } from './helped.ts'

/** Stores the accounts that the offer has brought, and forgets the offer once it is decided. */
export async function followOffer(
  network: Network,
  vault: Vault,
  offer: HelpOffer,
): Promise<OfferState> {
  const { wallet, save } = vault.openWallet()
  const state = await sendOffer(network.client, wallet, offer, wardLookup(network))
  await save()
  if (state.kind !== 'waiting')
    await vault.change(({ offers = [] }) => ({
      offers: offers.filter(({ token }) => token !== offer.token),
    }))
  return state
}
