/** The reviews that this institution has recorded, newest first, each with its note. */
import type { JSX } from 'preact'
import { useEffect, useRef, useState } from 'preact/hooks'
import { toHex } from 'stele'
import { listPastReviews, type PastReview } from 'stele/emergency'
import { errorCode, getReviewNote } from 'stele/portal'
import { text } from '../text/staff/reviews.ts'
import { Button } from '../ui/button.tsx'
import { formatMoment } from '../ui/format.ts'
import { List, Row } from '../ui/list.tsx'
import { Loaded, useLoad } from '../ui/load.tsx'
import { Badge, Card, Facts, Note } from '../ui/page.tsx'
import { ReviewDialog } from './review-dialog.tsx'
import { Patient } from './review-patient.tsx'
import { useStaff } from './use-staff.ts'

const PAGE_ROWS = 10

export function PastReviews(props: {
  /** The list and its notes are loaded again when this changes. */
  readonly revision: number
  readonly onOpen: (emergency: PastReview) => void
}): JSX.Element {
  const { revision, onOpen } = props
  const { client } = useStaff()
  const [limit, setLimit] = useState(PAGE_ROWS)
  const past = useLoad((signal) => listPastReviews(client, { limit, signal }), [client])
  useReload(past.reload, [limit, revision])
  return (
    <Card title={text.past}>
      <Loaded load={past}>
        {({ emergencies, hasMore, gaps, stale }) => (
          <>
            {(stale || gaps.length > 0) && <Note tone="warning">{text.incomplete}</Note>}
            {emergencies.length === 0 && <p class="muted">{text.noPast}</p>}
            <List>
              {emergencies.toReversed().map((each) => (
                <Past key={toHex(each.id)} emergency={each} revision={revision} onOpen={onOpen} />
              ))}
            </List>
            {hasMore && <Button onClick={() => setLimit(limit + PAGE_ROWS)}>{text.more}</Button>}
          </>
        )}
      </Loaded>
    </Card>
  )
}

/** Reloads when `inputs` change. Unlike an input of `useLoad`, this keeps the old value in view. */
function useReload(reload: () => void, inputs: readonly unknown[]): void {
  const isFirst = useRef(true)
  useEffect(() => {
    if (!isFirst.current) reload()
    isFirst.current = false
  }, inputs)
}

function Past(props: {
  readonly emergency: PastReview
  readonly revision: number
  readonly onOpen: (emergency: PastReview) => void
}): JSX.Element {
  const { emergency, revision, onOpen } = props
  const { id, subject, sinceMs, review, clinicianName, reviewerName } = emergency
  const { client, at } = useStaff()
  const [isWriting, setWriting] = useState(false)
  const note = useLoad(
    (signal) =>
      getReviewNote(client, at, id, { signal }).catch((error: unknown) => {
        if (errorCode(error) !== 'GATEWAY_FORBIDDEN') throw error
        return 'closed' as const
      }),
    [client],
  )
  useReload(note.reload, [revision])
  const isOwn = toHex(review.reviewer) === toHex(client.signer().id)
  const tone = review.outcome === 'justified' ? 'good' : 'danger'
  const written = (
    <Loaded load={note}>
      {(value) => {
        if (value === 'closed') return text.noteClosed
        if (value === null) return text.noNote
        return (
          <>
            <p class="written">{value.text}</p>
            <p class="muted">{text.signed(reviewerName, formatMoment(value.timeMs))}</p>
          </>
        )
      }}
    </Loaded>
  )
  function close(): void {
    setWriting(false)
    note.reload()
  }
  return (
    <Row
      icon="emergency"
      title={clinicianName}
      aside={<Badge tone={tone}>{text.outcomes[review.outcome]}</Badge>}
    >
      <Facts
        items={[
          [text.patient, <Patient key="patient" account={toHex(subject)} />],
          [text.used, formatMoment(sinceMs)],
          [text.reviewedBy, text.signed(reviewerName, formatMoment(review.timeMs))],
          [text.note, written],
        ]}
      />
      <div class="actions">
        <Button icon="eye" onClick={() => onOpen(emergency)}>
          {text.seeReads}
        </Button>
        {isOwn && note.value === null && (
          <Button onClick={() => setWriting(true)}>{text.addNote}</Button>
        )}
      </div>
      {isWriting && <ReviewDialog emergency={emergency} onClose={close} />}
    </Row>
  )
}
