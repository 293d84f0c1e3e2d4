/** Shows the link and QR code that put the wallet on another device. */
import type { JSX } from 'preact'
import { useEffect, useState } from 'preact/hooks'
import { offerWallet, portalLink } from 'stele/portal'
import { useNetwork, useSession } from '../app/session.ts'
import { text } from '../text/account-screens.ts'
import { Button } from '../ui/button.tsx'
import { ChangeStatus, useChange } from '../ui/change.tsx'
import { Loaded, useLoad } from '../ui/load.tsx'
import { Card, Note, Page } from '../ui/page.tsx'
import { QrCode } from '../ui/qr-code.tsx'
import { UserError } from '../ui/states.tsx'
import { Confirmed } from './unlock.tsx'
import { currentVault } from './vault.ts'
import './account.css'

export default function AddDevice(): JSX.Element {
  return (
    <Page title={text.addDevice} back="/account">
      <Confirmed>
        <Offer />
      </Confirmed>
    </Page>
  )
}

function Offer(): JSX.Element {
  const network = useNetwork()
  const { patientAccounts, actingAccounts, staff } = useSession()
  const offer = useLoad(async () => {
    const accounts = [...patientAccounts, ...actingAccounts, ...(staff ? [staff] : [])].filter(
      (each) => !each.suspended,
    )
    const own = accounts.find(({ member }) => member === network.settings.member) ?? accounts[0]
    if (own === undefined) throw new UserError(text.noHospital)
    const { member, client } = own
    const { token, validMs } = await offerWallet(
      client,
      network.institution(member),
      currentVault()!.keyring,
    )
    return { link: portalLink(location.origin, { kind: 'device', member, token }), validMs }
  }, [])
  return (
    <Loaded load={offer}>
      {(made) => <Link key={made.link} {...made} onRenew={offer.reload} />}
    </Loaded>
  )
}

function Link(props: {
  readonly link: string
  readonly validMs: number
  readonly onRenew: () => void
}): JSX.Element {
  const { link, validMs, onRenew } = props
  const [isOver, setOver] = useState(false)
  const copying = useChange()
  useEffect(() => {
    const timer = setTimeout(() => setOver(true), validMs)
    return () => clearTimeout(timer)
  }, [validMs])
  if (isOver) return <Button onClick={onRenew}>{text.newLink}</Button>
  return (
    <Card title={text.scan} lead={text.scanLead(validMs / 60_000)}>
      <div class="device-code">
        <QrCode text={link} label={text.qrLabel} />
      </div>
      <p class="device-link">{link}</p>
      <Button onClick={() => copying.run(() => navigator.clipboard.writeText(link))}>
        {text.copyLink}
      </Button>
      <ChangeStatus change={copying}>{text.copied}</ChangeStatus>
      <Note tone="warning">{text.linkWarning}</Note>
    </Card>
  )
}
