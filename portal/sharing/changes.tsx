/** Shows the notices with which Home leads to Sharing: what others changed, and merges. */
import type { JSX } from 'preact'
import { listOwnNotices, type OwnNotice } from 'stele/portal'
import { useSession, type Session } from '../app/session.ts'
import { clientOf } from '../emergency/accounts.ts'
import { NoticeList } from '../emergency/notices.tsx'
import { topicOf } from '../home/notice-topics.ts'
import { markSeen, unseenNotices } from '../home/seen-notices.ts'
import { text } from '../text/home-cards.ts'
import { useLoad } from '../ui/load.tsx'
import { Card, Note } from '../ui/page.tsx'

interface Listing {
  readonly notices: readonly OwnNotice[]
  readonly isComplete: boolean
}

function isAboutSharing(notice: OwnNotice): boolean {
  const topic = topicOf(notice, Date.now())
  return topic === 'changed' || topic === 'merged'
}

async function listUnseen(session: Session, signal: AbortSignal): Promise<Listing> {
  const { wallet } = session
  const { notices, isComplete } = await listOwnNotices(clientOf(session), wallet, signal)
  return { notices: await unseenNotices(wallet, notices.filter(isAboutSharing)), isComplete }
}

export function Changes(): JSX.Element | null {
  const session = useSession()
  // They are listed once, since a second listing would leave out those that are on the screen.
  const { value, error } = useLoad((signal) => listUnseen(session, signal), [])
  if (error !== undefined) return <p class="muted">{text.changes.unread}</p>
  return value && value.notices.length > 0 ? <ChangeCard {...value} /> : null
}

/** Marks its notices as seen in an effect, and so only after they have been rendered. */
function ChangeCard({ notices, isComplete }: Listing): JSX.Element {
  const { wallet } = useSession()
  const marking = useLoad(() => markSeen(wallet, notices), [notices])
  return (
    <Card title={text.changes.title} tone="warning">
      <NoticeList isEvent {...{ notices, isComplete }} />
      {marking.error !== undefined && <Note>{text.event.unsaved}</Note>}
    </Card>
  )
}
