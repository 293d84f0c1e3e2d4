/** The patient's open requests, each to decline or to accept into the sharing steps. */
import type { JSX } from 'preact'
import { startWith } from '../sharing/draft.ts'
import { namedPerson } from '../sharing/names.ts'
import { usePlaces } from '../sharing/sharer.ts'
import { text as common } from '../text/common.ts'
import { text } from '../text/requests.ts'
import { periodName } from '../text/sharing-steps.ts'
import { Button } from '../ui/button.tsx'
import { ChangeStatus, useChange } from '../ui/change.tsx'
import { formatMoment } from '../ui/format.ts'
import { Loaded } from '../ui/load.tsx'
import { Card, Facts, Note, Page } from '../ui/page.tsx'
import { Empty } from '../ui/states.tsx'
import { useInbox, type OpenRequest } from './inbox.ts'

export default function Requests(): JSX.Element {
  const inbox = useInbox()
  const places = usePlaces()
  return (
    <Page title={text.title} lead={text.lead} back="/home">
      <Loaded load={inbox}>
        {({ requests, unread }) => (
          <>
            {unread.length > 0 && (
              <Note tone="warning">
                <p>{text.unread(places(unread))}</p>
                <Button onClick={inbox.reload}>{common.retry}</Button>
              </Note>
            )}
            {requests.length + unread.length === 0 && <Empty icon="inbox" title={text.none} />}
            {requests.map((request) => (
              <RequestCard key={request.id} request={request} />
            ))}
          </>
        )}
      </Loaded>
    </Page>
  )
}

function RequestCard({ request }: { readonly request: OpenRequest }): JSX.Element {
  const { account, asker, purpose, days, message, identifier, timeMs, close } = request
  const named = namedPerson(asker)
  const declining = useChange()
  const written = (words: string): JSX.Element => <span class="written">{words}</span>
  const accept = (): void =>
    startWith({
      ...named,
      grantee: { account },
      purpose,
      request: { days, close: () => close(false) },
    })
  const facts = [
    [text.why, text.purposes[purpose]],
    [text.howLong, periodName(days)],
    [text.asked, formatMoment(timeMs)],
    [text.lookedFor, written(identifier.value)],
    ...(message === '' ? [] : [[text.message, written(message)] as const]),
  ] as const
  return (
    <Card title={named.name} lead={named.detail}>
      {declining.state !== 'final' && (
        <>
          <Facts items={facts} />
          <p class="muted">{text.caution}</p>
          <div class="actions">
            <Button
              kind="primary"
              to="/sharing/new"
              label={text.acceptFor(named.name)}
              onClick={accept}
            >
              {text.accept}
            </Button>
            <Button
              busy={declining.isPending}
              label={text.declineFor(named.name)}
              onClick={() => declining.run(() => close(true))}
            >
              {text.decline}
            </Button>
          </div>
        </>
      )}
      <ChangeStatus change={declining}>{text.declined}</ChangeStatus>
    </Card>
  )
}
