/** A patient's emergency card, for staff to print. It appears only once her trail has the entry. */
import type { JSX } from 'preact'
import { useEffect, useMemo } from 'preact/hooks'
import { fromHex } from 'stele'
import { CARD_ACCOUNTS_MAX, emergencyCardSvg } from 'stele/emergency'
import { notePrinting } from 'stele/portal'
import { useSession } from '../app/session.ts'
import { useStaff } from '../institution/use-staff.ts'
import { text as emergency } from '../text/emergency.ts'
import { text } from '../text/staff/paper-staff.ts'
import { Button } from '../ui/button.tsx'
import { Loaded, useLoad } from '../ui/load.tsx'
import { Page } from '../ui/page.tsx'
import { UserError } from '../ui/states.tsx'
import type { StepProps } from './sign.tsx'
import '../emergency/emergency.css'

export function PrintedCard({ patient, close }: StepProps): JSX.Element {
  const { client } = useStaff()
  const details = { ...useSession().details, reason: '' }
  const card = useLoad(async () => {
    const { account, name, birthDate } = patient
    const isNoted = await notePrinting(client, { subject: fromHex(account), what: 'card', details })
    if (!isNoted) throw new UserError(text.cardRefused)
    const accounts = patient.accounts
      .slice(0, CARD_ACCOUNTS_MAX)
      .map((each) => fromHex(each.account))
    const holder = name === '' ? undefined : { name, ...(birthDate !== '' && { birthDate }) }
    return emergencyCardSvg({ chain: client.chain.id, accounts }, holder)
  }, [patient.account])
  return (
    <Page title={text.cardTitle} back={close}>
      <Loaded load={card}>{(svg) => <CardImage svg={svg} />}</Loaded>
    </Page>
  )
}

function CardImage({ svg }: { readonly svg: string }): JSX.Element {
  const url = useMemo(() => URL.createObjectURL(new Blob([svg], { type: 'image/svg+xml' })), [svg])
  useEffect(() => () => URL.revokeObjectURL(url), [url])
  return (
    <>
      <img class="emergency-card" src={url} alt={text.cardImage} />
      <p class="no-print">{text.cardLead}</p>
      <Button kind="primary" icon="print" onClick={() => print()}>
        {emergency.print}
      </Button>
    </>
  )
}
