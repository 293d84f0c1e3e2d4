/** The card on which a person turns the e-mail about new records on and off. */
import type { JSX } from 'preact'
import { setMailNews } from 'stele/portal'
import { useNetwork } from '../app/session.ts'
import { text } from '../text/mail.ts'
import { Button } from '../ui/button.tsx'
import { ChangeStatus, useChange } from '../ui/change.tsx'
import { Card } from '../ui/page.tsx'
import type { OverviewProps } from './cards.tsx'

export function NewsSetting({ overview, reload }: OverviewProps): JSX.Element {
  const changing = useChange()
  const { settings } = useNetwork()
  const holders = overview.places.filter(({ status }) => status?.choice?.address)
  // Another hospital's gateway may be of a release that has no such setting.
  const holder = holders.find(({ at }) => at.member === settings.member) ?? holders[0]!
  const isOn = overview.news?.isOn === true
  // The reload copies her choice to her other hospitals.
  const toggle = (): Promise<boolean> => changing.run(() => setMailNews(holder, !isOn).then(reload))
  return (
    <Card title={text.news} lead={text.newsLead}>
      <p role="status">
        <strong>{isOn ? text.newsOn : text.newsOff}</strong>
      </p>
      <div class="actions">
        <Button busy={changing.isPending} onClick={toggle}>
          {isOn ? text.turnNewsOff : text.turnNewsOn}
        </Button>
      </div>
      <ChangeStatus change={changing} />
    </Card>
  )
}
