/** Shows the invited person his code, until the patient has typed it. */
import type { JSX } from 'preact'
import { useEffect } from 'preact/hooks'
import { sendOffer, type HelpOffer } from 'stele/portal'
import { refresh } from '../account/enter.ts'
import { currentVault } from '../account/vault.ts'
import { usePortal, useSession } from '../app/session.ts'
import { text } from '../text/helpers.ts'
import { Button } from '../ui/button.tsx'
import { Loaded, useLoad } from '../ui/load.tsx'
import { Card, Note } from '../ui/page.tsx'
import { wardLookup } from './helped.ts'
import { followOffer } from './offers.ts'
import './family.css'

const POLL_MS = 1_500

export function OfferCard({ offer }: { readonly offer: HelpOffer }): JSX.Element {
  const portal = usePortal()
  const session = useSession()
  const { network } = portal
  const vault = currentVault()
  const state = useLoad(async () => {
    const now = vault
      ? await followOffer(network, vault, offer)
      : await sendOffer(network.client, session.wallet, offer, wardLookup(network))
    if (now.kind !== 'confirmed') return now
    if (vault) await refresh(portal, vault)
    // Also if no account is new, because the switch looks for wards when a session starts.
    await portal.signIn(vault?.openWallet() ?? session)
    return now
  }, [offer.token])
  useEffect(() => {
    if (state.value?.kind !== 'waiting') return undefined
    const timer = setTimeout(state.reload, POLL_MS)
    return () => clearTimeout(timer)
  }, [state.value, state.error])
  return (
    <Loaded load={state}>
      {(now) =>
        now.kind === 'waiting' ? (
          <Card title={text.tellCode} lead={text.tellCodeLead}>
            <p class="helper-code">{now.code}</p>
          </Card>
        ) : (
          <>
            <div role="alert">
              <Note tone={now.kind === 'confirmed' ? 'good' : 'warning'}>
                {text.offer[now.kind]}
              </Note>
            </div>
            {now.kind === 'confirmed' && (
              <Button kind="primary" to={vault?.keyring.isCodeNew ? '/account/code' : '/helping'}>
                {text.next}
              </Button>
            )}
          </>
        )
      }
    </Loaded>
  )
}
