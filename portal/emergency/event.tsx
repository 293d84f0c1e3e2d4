/** The page that the notice of an emergency opens: who opened her records, what they read, and why. */
import type { JSX } from 'preact'
import { useEffect } from 'preact/hooks'
import { toHex } from 'stele'
import { listNotices } from 'stele/emergency'
import { listOwnNotices, type OwnNotice } from 'stele/portal'
import { useFeed } from '../activity/feed.ts'
import { EntryRows, FeedState } from '../activity/rows.tsx'
import { isEmergency } from '../activity/sentence.ts'
import type { Entry } from '../activity/trail.ts'
import { useSession, type Session } from '../app/session.ts'
import { HospitalContacts } from '../home/contacts.tsx'
import { markSeen, unseenNotices } from '../home/seen-notices.ts'
import { text as emergencyText } from '../text/emergency.ts'
import { text } from '../text/home-cards.ts'
import { text as homeText } from '../text/home.ts'
import { Button } from '../ui/button.tsx'
import { formatMoment } from '../ui/format.ts'
import { List, Row } from '../ui/list.tsx'
import { Loaded, useLoad } from '../ui/load.tsx'
import { Card, Note, Page } from '../ui/page.tsx'
import { clientOf } from './accounts.ts'
import { NoticeList } from './notices.tsx'

type Step = Extract<OwnNotice, { kind: `emergency.${'declared' | 'extended' | 'reviewed'}` }>

interface Listing<T = OwnNotice> {
  /** Newest first. */
  readonly notices: readonly T[]
  readonly isComplete: boolean
}

const isStep = (notice: OwnNotice): notice is Step =>
  /^emergency\.(?:declared|extended|reviewed)$/.test(notice.kind)

const emergencyOf = ({ event }: Step): string => toHex(event.emergency)

/** A representative learns who read from the trail, as far as his level allows. */
async function listWardNotices(session: Session, signal: AbortSignal): Promise<Listing> {
  const lists = await Promise.all(
    session.patientAccounts.map(async ({ client, subject }) => {
      const { notices, stale, unread } = await listNotices(client, { signal })
      const hers = notices.filter((each) => toHex(each.subject) === toHex(subject))
      return { hers, isComplete: !stale && unread.length === 0 }
    }),
  )
  const notices = lists
    .flatMap(({ hers }) => hers)
    .map((each) => ({ ...each, clinician: null, staff: [], next: null }))
    .sort((a, b) => b.timeMs - a.timeMs)
  return { notices, isComplete: lists.every(({ isComplete }) => isComplete) }
}

/** Lists the steps of the emergencies that she has not seen, or of all if she has seen each. */
async function listSteps(session: Session, signal: AbortSignal): Promise<Listing<Step>> {
  const { wallet, ward } = session
  const { notices, isComplete } = ward
    ? await listWardNotices(session, signal)
    : await listOwnNotices(clientOf(session), wallet, signal)
  const steps = notices.filter(isStep)
  const openings = steps.filter(({ kind }) => kind !== 'emergency.reviewed')
  const unseen = new Set((await unseenNotices(wallet, openings)).map(emergencyOf))
  const shown = unseen.size > 0 ? steps.filter((each) => unseen.has(emergencyOf(each))) : steps
  return { notices: shown, isComplete }
}

export default function EmergencyEvent(): JSX.Element {
  const session = useSession()
  const load = useLoad((signal) => listSteps(session, signal), [session])
  const steps = load.value?.notices
  const marking = useLoad(async () => steps && markSeen(session.wallet, steps), [steps])
  return (
    <Page title={text.event.title} back="/home">
      <Loaded load={load}>
        {(listing) => (
          <>
            <Card title={text.event.happened} tone="danger">
              <Steps {...listing} />
            </Card>
            {listing.notices.length > 0 && <Reads steps={listing.notices} />}
          </>
        )}
      </Loaded>
      {marking.error !== undefined && <Note>{text.event.unsaved}</Note>}
      <Card title={text.event.object}>
        <p>{text.event.objectHint}</p>
        <HospitalContacts />
        <Button to="/emergency">{text.event.choices}</Button>
      </Card>
    </Page>
  )
}

function Steps({ notices, isComplete }: Listing<Step>): JSX.Element {
  const { ward } = useSession()
  if (notices.length === 0 && isComplete) return <p>{text.event.none}</p>
  if (ward === undefined) return <NoticeList isEvent {...{ notices, isComplete }} />
  return (
    <>
      {!isComplete && <Note tone="warning">{emergencyText.incomplete}</Note>}
      <List>
        {notices
          .filter(({ kind }) => kind !== 'emergency.reviewed')
          .map(({ id, kind, outageAtMs, timeMs }) => (
            <Row
              key={id}
              icon="emergency"
              tone="danger"
              title={
                kind === 'emergency.declared' ? homeText.notices.emergency : text.event.extended
              }
              detail={formatMoment(outageAtMs ?? timeMs)}
            />
          ))}
      </List>
    </>
  )
}

/** The entries of her trail that belong to these emergencies. It reads back as far as the oldest. */
function Reads({ steps }: { readonly steps: readonly Step[] }): JSX.Element {
  const feed = useFeed(false)
  const { isReady, paging, trails } = feed
  const firstHeight = Math.min(...steps.map(({ height }) => height))
  const unreadHeight = Math.max(...trails.map(({ next }) => next ?? 0))
  const isBehind = unreadHeight >= firstHeight && paging.state !== 'failed'
  useEffect(() => {
    if (isReady && isBehind && !paging.isPending) void feed.readOlder()
  }, [isReady, isBehind, unreadHeight, paging.isPending])
  const belongs = (entry: Entry): boolean =>
    isEmergency(entry) &&
    steps.some(
      ({ event, height }) =>
        entry.decisions[0]!.height >= height &&
        toHex(event.clinician) === toHex(entry.decision.requester),
    )
  const entries = feed.entries.filter(belongs)
  return (
    <Card title={text.event.read}>
      <FeedState feed={feed}>
        <EntryRows entries={entries} format={formatMoment} />
        {entries.length === 0 && !isBehind && <p class="muted">{text.event.noReads}</p>}
      </FeedState>
    </Card>
  )
}
