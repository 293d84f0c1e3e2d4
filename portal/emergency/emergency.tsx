/** The patient's Emergency screen: decisions that wait, the choices, and what has happened. */
import type { JSX } from 'preact'
import { getFamilyEverywhere } from 'stele/family'
import { listOwnNotices } from 'stele/portal'
import { useSession } from '../app/session.ts'
import { text } from '../text/emergency.ts'
import { List, Row } from '../ui/list.tsx'
import { Loaded, useLoad } from '../ui/load.tsx'
import { Card, Note, Page } from '../ui/page.tsx'
import { Problem } from '../ui/states.tsx'
import { clientOf } from './accounts.ts'
import { Choices } from './choices.tsx'
import { Claims, Requests } from './decisions.tsx'
import { KeyReviews } from './key-review.tsx'
import { NoticeList } from './notices.tsx'
import { useNoticeWatch } from './use-notice-watch.ts'

/** A representative cannot veto, name contacts or appoint, so he gets only the card and the choices. */
export default function Emergency(): JSX.Element {
  const { ward } = useSession()
  if (ward === undefined) return <OwnEmergency />
  return (
    <Page title={text.title} lead={text.lead}>
      <Card>
        <List>
          <Row to="/emergency/card" icon="emergency" title={text.card} detail={text.cardDetail} />
        </List>
      </Card>
      {!ward.isRestricted && <Choices />}
    </Page>
  )
}

function OwnEmergency(): JSX.Element {
  const session = useSession()
  const { wallet } = session
  const client = clientOf(session)
  const families = useLoad((signal) => getFamilyEverywhere(client, wallet, { signal }), [client])
  const notices = useLoad((signal) => listOwnNotices(client, wallet, signal), [client])
  const reload = (): void => {
    families.reload()
    notices.reload()
  }
  const isLive = useNoticeWatch(client, wallet, reload)
  return (
    <Page title={text.title} lead={text.lead}>
      {!isLive && <Note tone="warning">{text.notLive}</Note>}
      {families.error !== undefined && <Problem error={families.error} onRetry={families.reload} />}
      <Requests families={families.value ?? []} onChange={reload} />
      <KeyReviews />
      <Claims notices={notices.value?.notices ?? []} onChange={reload} />
      <Card>
        <List>
          <Row to="/emergency/card" icon="emergency" title={text.card} detail={text.cardDetail} />
          <Row
            to="/emergency/contacts"
            icon="people"
            title={text.contacts}
            detail={text.contactsDetail}
          />
          <Row
            to="/emergency/helping"
            icon="heart"
            title={text.helping}
            detail={text.helpingDetail}
          />
        </List>
      </Card>
      <Choices />
      <Card title={text.notices} lead={text.noticesLead}>
        <Loaded load={notices}>{(list) => <NoticeList {...list} />}</Loaded>
      </Card>
    </Page>
  )
}
