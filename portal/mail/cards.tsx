/** What Account and Home say about e-mail. Neither offers it unless one of her hospitals sends it. */
import type { JSX } from 'preact'
import { keepMailAddress, sendsMail, type MailOverview, type MailPlace } from 'stele/portal'
import { useNetwork } from '../app/session.ts'
import { text as common } from '../text/common.ts'
import { text } from '../text/mail.ts'
import { Button } from '../ui/button.tsx'
import { ChangeStatus, useChange } from '../ui/change.tsx'
import { joinWords } from '../ui/format.ts'
import { Card, Note } from '../ui/page.tsx'
import { useMailOverview } from './overview.ts'
import './mail.css'

export interface OverviewProps {
  readonly overview: MailOverview
  readonly reload: () => void
}

const isRefused = ({ places }: MailOverview): boolean =>
  places.some(({ status }) => status?.isRefused)

export function MailCard(): JSX.Element | null {
  const { value: overview, reload } = useMailOverview()
  if (!overview?.places.some(sendsMail)) return null
  return <Summary overview={overview} reload={reload} />
}

/** Asks for an address, or for a look at one that may not reach her. */
export function MailPrompt(): JSX.Element | null {
  const { value: overview, reload } = useMailOverview()
  if (!overview?.places.some(sendsMail)) return null
  const { latest } = overview
  if (latest?.choice?.address && !latest.needsReview && !isRefused(overview)) return null
  return <Summary overview={overview} reload={reload} />
}

function Summary({ overview, reload }: OverviewProps): JSX.Element {
  const keeping = useChange()
  const { latest, places } = overview
  const address = latest?.choice?.address
  if (!address) {
    return (
      <Card title={text.suggest} lead={text.suggestLead}>
        <div class="actions">
          <Button icon="inbox" to="/account/mail">
            {text.give}
          </Button>
        </div>
      </Card>
    )
  }
  const holder = places.find(({ status }) => status === latest)!
  const keep = (): Promise<boolean> =>
    keeping.run(() => keepMailAddress(holder, address).then(reload))
  return (
    <Card title={latest.needsReview ? text.review : text.title}>
      <p class="mail-text">{text.goesTo(address)}</p>
      {latest.needsReview && <Note tone="warning">{text.reviewLead}</Note>}
      <Gaps overview={overview} reload={reload} />
      <div class="actions">
        {latest.needsReview && (
          <Button kind="primary" busy={keeping.isPending} onClick={keep}>
            {text.keep}
          </Button>
        )}
        <Button to="/account/mail">{text.manage}</Button>
        {!latest.needsReview && <Button to="/account/mail">{text.newsOffer}</Button>}
      </div>
      <ChangeStatus change={keeping} />
    </Card>
  )
}

/** Says where messages may not reach her. */
export function Gaps({ overview, reload }: OverviewProps): JSX.Element {
  const network = useNetwork()
  const names = (places: readonly MailPlace[]): string =>
    joinWords([...new Set(places.map(({ at }) => network.institution(at.member).name))])
  const silent = overview.places.filter(({ status }) => status?.delivery === 'none')
  const failed = overview.places.filter(({ error }) => error !== undefined)
  return (
    <>
      {isRefused(overview) && <Note tone="danger">{text.refused}</Note>}
      {silent.length > 0 && <Note tone="warning">{text.noMail(names(silent))}</Note>}
      {failed.length > 0 && (
        <Note tone="warning">
          <p>{text.notAt(names(failed))}</p>
          <Button onClick={reload}>{common.retry}</Button>
        </Note>
      )}
    </>
  )
}
