/** A privacy officer's queue of break-glass uses, the alerts and past reviews. All update themselves. */
import type { JSX } from 'preact'
import { useEffect, useState } from 'preact/hooks'
import { describeAlerts, listAlerts, toHex, watchAlerts } from 'stele'
import { listEmergencyReviews, type PendingReview, type ReviewQueue } from 'stele/emergency'
import { useNoticeWatch } from '../emergency/use-notice-watch.ts'
import { RestrictionReminder } from '../outage/reminder.tsx'
import { text } from '../text/staff/reviews.ts'
import { Button } from '../ui/button.tsx'
import { formatMoment } from '../ui/format.ts'
import { List, Row } from '../ui/list.tsx'
import { Loaded, useLoad } from '../ui/load.tsx'
import { Badge, Card, Facts, Note, Page } from '../ui/page.tsx'
import { Empty } from '../ui/states.tsx'
import { PastReviews } from './past-reviews.tsx'
import { ReviewDialog, type Outcome } from './review-dialog.tsx'
import { Patient } from './review-patient.tsx'
import { EmergencyReads, type ReviewedEmergency } from './review-reads.tsx'
import { useStaff } from './use-staff.ts'

const ALERTS_SHOWN = 100
/** The reason travels with the first read, which follows the notice of the emergency. */
const REASON_PAUSE_MS = 5_000

const clinicianOf = ({ person, clinicianName }: PendingReview): string =>
  person === null ? text.unknownClinician : clinicianName

export default function Reviews(): JSX.Element {
  const { client, kind } = useStaff()
  const queue = useLoad((signal) => listEmergencyReviews(client, { signal }), [client])
  /** Counts the notices and reviews since the page was opened. */
  const [revision, setRevision] = useState(0)
  const isLive = useNoticeWatch(client, undefined, () => {
    queue.reload()
    setRevision((count) => count + 1)
  })
  const [asking, setAsking] = useState<{ review: PendingReview; outcome: Outcome }>()
  const [done, setDone] = useState<readonly string[]>([])
  const [result, setResult] = useState<keyof typeof text.results>()
  const [opened, open] = useState<ReviewedEmergency>()
  useEffect(() => {
    const awaitsReason = queue.value?.emergencies.some(
      ({ reasonState, sinceMs, reportedMs = sinceMs }) =>
        ['no-request', 'missing'].includes(reasonState) && Date.now() - reportedMs < 60_000,
    )
    const timer = awaitsReason ? setTimeout(queue.reload, REASON_PAUSE_MS) : undefined
    return () => clearTimeout(timer)
  }, [queue.value])
  function ask(review: PendingReview, outcome: Outcome): void {
    setResult(undefined)
    setAsking({ review, outcome })
  }
  function finish({ id }: PendingReview, reached: typeof result): void {
    setAsking(undefined)
    if (reached === undefined) return
    setResult(reached)
    setDone((ids) => [...ids, toHex(id)])
    setRevision((count) => count + 1)
  }
  if (opened !== undefined)
    return <EmergencyReads emergency={opened} back={() => open(undefined)} />
  return (
    <Page title={text.title} lead={text.lead}>
      {!isLive && <Note tone="warning">{text.notLive}</Note>}
      <RestrictionReminder />
      <Card title={text.queue}>
        <div role="status" class="status">
          {result && (
            <Note tone={result === 'noteMissing' ? 'warning' : 'good'}>{text.results[result]}</Note>
          )}
        </div>
        <Loaded load={queue}>
          {({ emergencies, gaps, stale, unread }) => {
            const waiting = emergencies.filter(({ id }) => !done.includes(toHex(id)))
            return (
              <>
                {(stale || unread.length > 0 || gaps.length > 0) && (
                  <Note tone="warning">{text.incomplete}</Note>
                )}
                {waiting.length === 0 && <Empty icon="check" title={text.empty} />}
                <List>
                  {waiting.map((review) => (
                    <Pending
                      key={toHex(review.id)}
                      review={review}
                      onOpen={() => open({ ...review, clinicianName: clinicianOf(review) })}
                      onChoose={(outcome) => ask(review, outcome)}
                    />
                  ))}
                </List>
              </>
            )
          }}
        </Loaded>
      </Card>
      <Flagged reads={queue.value?.flagged ?? []} />
      <Card title={text.alerts} lead={text.alertsLead}>
        {kind === 'auditor' ? <Alerts /> : <Note>{text.alertsNeedAuditor}</Note>}
      </Card>
      <PastReviews revision={revision} onOpen={open} />
      {asking && (
        <ReviewDialog
          emergency={{ ...asking.review, clinicianName: clinicianOf(asking.review) }}
          outcome={asking.outcome}
          onClose={(reached) => finish(asking.review, reached)}
        />
      )}
    </Page>
  )
}

function Pending(props: {
  readonly review: PendingReview
  readonly onOpen: () => void
  readonly onChoose: (outcome: Outcome) => void
}): JSX.Element {
  const { review, onOpen, onChoose } = props
  const { reasons, overdue, reviews } = review
  const reason = (
    <span class="written">{reasons.join('\n') || text.withoutReason[review.reasonState]}</span>
  )
  return (
    <Row
      icon="emergency"
      tone={overdue ? 'danger' : 'warning'}
      title={clinicianOf(review)}
      aside={overdue && <Badge tone="danger">{text.overdue}</Badge>}
    >
      <Facts
        items={[
          [text.patient, <Patient key="patient" account={toHex(review.subject)} />],
          [text.used, formatMoment(review.sinceMs)],
          [text.reason, reason],
          [text.opened, text.access(review.full, Date.now() < review.untilMs)],
          [text.due, formatMoment(review.reviewDueMs)],
        ]}
      />
      {review.reportedMs !== undefined && (
        <p class="muted">{text.duringOutage(formatMoment(review.reportedMs))}</p>
      )}
      {overdue && <p class="muted">{text.overdueHint}</p>}
      {reviews[0] && <p class="muted">{text.second(reviews[0].outcome)}</p>}
      {review.disputed && <p class="muted">{text.disputed}</p>}
      <div class="actions">
        <Button icon="eye" onClick={onOpen}>
          {text.seeReads}
        </Button>
        <Button icon="check" onClick={() => onChoose('justified')}>
          {text.outcomes.justified}
        </Button>
        <Button kind="danger" onClick={() => onChoose('unjustified')}>
          {text.outcomes.unjustified}
        </Button>
      </div>
    </Row>
  )
}

/** The reads of an outage that the ledger would have refused. Most hospitals never have one. */
function Flagged({ reads }: { readonly reads: ReviewQueue['flagged'] }): JSX.Element {
  if (reads.length === 0) return <></>
  const older = reads.length - ALERTS_SHOWN
  return (
    <Card title={text.flagged} lead={text.flaggedLead} tone="warning">
      <List>
        {reads
          .slice(-ALERTS_SHOWN)
          .toReversed()
          .map(({ requests, requesterName, subject, firstMs, lastMs }) => (
            <Row key={toHex(requests[0]!)} icon="alert" tone="warning" title={requesterName}>
              <Facts
                items={[
                  [text.patient, <Patient key="patient" account={toHex(subject)} />],
                  [
                    text.read,
                    text.reads(requests.length, formatMoment(firstMs), formatMoment(lastMs)),
                  ],
                ]}
              />
            </Row>
          ))}
      </List>
      {older > 0 && <p class="muted">{text.olderFlagged(older)}</p>}
    </Card>
  )
}

function Alerts(): JSX.Element {
  const { client } = useStaff()
  const [isLive, setLive] = useState(true)
  const list = useLoad(
    async (signal) => {
      const { alerts: all, cursor: after, stale } = await listAlerts(client, { signal })
      const { alerts } = await describeAlerts(client, all.slice(-ALERTS_SHOWN), { signal })
      const handlers = { onEvent: (): void => list.reload(), onError: () => setLive(false) }
      await watchAlerts(client, handlers, { after, signal })
      return { alerts: alerts.toReversed(), older: all.length - alerts.length, stale }
    },
    [client],
  )
  return (
    <Loaded load={list}>
      {({ alerts, older, stale }) => (
        <>
          {!isLive && <Note tone="warning">{text.notLive}</Note>}
          {stale && <Note tone="warning">{text.incomplete}</Note>}
          {alerts.length === 0 && <Empty icon="shield" title={text.noAlerts} />}
          <List>
            {alerts.map(({ sentence, timeMs, outageAtMs }, at) => (
              <Row
                key={at}
                icon="alert"
                tone="warning"
                title={sentence}
                detail={formatMoment(outageAtMs ?? timeMs)}
              />
            ))}
          </List>
          {older > 0 && <p class="muted">{text.older(older)}</p>}
        </>
      )}
    </Loaded>
  )
}
