/** Opens the link from a person's first device. */
import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import { errorCode, takeWallet, type PortalLink, type WalletCopy } from 'stele/portal'
import { usePortal } from '../app/session.ts'
import { text } from '../text/account-screens.ts'
import { Button } from '../ui/button.tsx'
import { ChangeStatus, useChange } from '../ui/change.tsx'
import { Card, Note, Page } from '../ui/page.tsx'
import { UserError } from '../ui/states.tsx'
import { useLink } from './link.ts'
import { LockFirst, Restore } from './restore.tsx'

export default function NewDevice(): JSX.Element {
  const link = useLink('device')
  return (
    <Page title={text.newDevice} back="/">
      {link ? <Take key={link.token} link={link} /> : <Note>{text.deviceLinkEnded}</Note>}
    </Page>
  )
}

/** It waits for a tap, so that an app that previews the link does not use it up. */
function Take({ link }: { readonly link: PortalLink }): JSX.Element {
  const { network, session } = usePortal()
  const [copy, setCopy] = useState<WalletCopy>()
  const taking = useChange()
  const take = (): Promise<boolean> =>
    taking.run(async () => {
      const at = network.institution(link.member)
      const found = await takeWallet(network.client, at, link.token).catch((error: unknown) => {
        throw errorCode(error) === 'WALLET_COPY_UNKNOWN'
          ? new UserError(text.deviceLinkEnded)
          : error
      })
      setCopy(found)
    })
  if (copy !== undefined) return <Restore copy={copy} />
  if (session !== undefined) return <LockFirst />
  return (
    <Card>
      <p>{text.ownLinkOnly}</p>
      <Button kind="primary" busy={taking.isPending} onClick={take}>
        {text.next}
      </Button>
      <ChangeStatus change={taking} pending={text.checking} />
    </Card>
  )
}
