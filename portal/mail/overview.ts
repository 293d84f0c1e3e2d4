/** Loads the e-mail address of the person who is signed in, and brings it to all her accounts. */
import { createClient, type Wallet } from 'stele'
import { errorCode, MAIL_LANGUAGES, syncMailAddress } from 'stele/portal'
import type { MailAccount, MailOverview, MailPreferences } from 'stele/portal'
import type { Network } from '../app/network.ts'
import { useNetwork, useSession } from '../app/session.ts'
import { useLoad, type Load } from '../ui/load.tsx'

export const mailPreferences = ({ settings }: Network): MailPreferences => ({
  language: MAIL_LANGUAGES.find((each) => each === document.documentElement.lang) ?? 'en',
  portal: settings.member,
})

/** The wallet's enrolled accounts, also those made for acting, without the `skipped` relations. */
export function mailAccounts(
  network: Network,
  wallet: Wallet,
  skipped: readonly number[] = [],
): MailAccount[] {
  const { transport, chain } = network.client
  return wallet.relations
    .filter(({ account, index }) => account !== undefined && !skipped.includes(index))
    .map(({ index, member }) => ({
      client: createClient({ transport, chain, account: wallet.account(index) }),
      at: network.institution(member),
    }))
}

export function useMailOverview(): Load<MailOverview> {
  const network = useNetwork()
  const { wallet, staff } = useSession()
  return useLoad(async () => {
    const accounts = mailAccounts(network, wallet, staff && [staff.relation])
    const { places, ...choices } = await syncMailAddress(accounts, mailPreferences(network))
    // A gateway of an earlier release has no such method, and sends no e-mail.
    const known = places.map((place) =>
      place.status === undefined && errorCode(place.error) === 'GATEWAY_NOT_FOUND'
        ? { ...place, error: undefined, status: { delivery: 'none' } as const }
        : place,
    )
    return { places: known, ...choices }
  }, [network, wallet])
}
