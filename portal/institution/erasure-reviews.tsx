/** Asks the records office about charts that are merged with an erased one. Without any, it shows nothing. */
import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import { decideErasureReview, listErasureReviews, type ErasureReview } from 'stele/portal'
import { dateWords } from 'stele/summary'
import { text as merges } from '../text/staff/patient-merges.ts'
import { Button } from '../ui/button.tsx'
import { ChangeStatus, useChange } from '../ui/change.tsx'
import { Dialog } from '../ui/dialog.tsx'
import { formatDate } from '../ui/format.ts'
import { List, Row } from '../ui/list.tsx'
import { useLoad } from '../ui/load.tsx'
import { Card, Note } from '../ui/page.tsx'
import { explainWith, useStaff } from './use-staff.ts'

const text = merges.erasures
const ANSWERS = ['same', 'other'] as const

interface Decision {
  readonly review: ErasureReview
  readonly answer: (typeof ANSWERS)[number]
}

function describePatient({ patient: { names, birthDates, identifiers } }: ErasureReview): string {
  const born = birthDates.map((date) => dateWords(date))
  return [names[0] ?? merges.unnamed, ...born, ...identifiers.map(({ value }) => value)].join(' · ')
}

export function ErasureReviews(): JSX.Element | null {
  const { client, at } = useStaff()
  const [asking, setAsking] = useState<Decision>()
  const [done, setDone] = useState<Decision>()
  const { value: reviews = [], error } = useLoad(
    () => listErasureReviews(client, at),
    [client, done],
  )
  if (error !== undefined) return <p class="muted">{text.unread}</p>
  if (reviews.length === 0 && done === undefined) return null
  return (
    <Card title={text.title} lead={reviews.length > 0 && text.lead} tone="warning">
      <List>
        {reviews.map((review) => (
          <Row
            key={review.id}
            title={describePatient(review)}
            detail={text.since(formatDate(review.openedMs))}
          >
            <div class="actions">
              {ANSWERS.map((answer) => (
                <Button key={answer} onClick={() => setAsking({ review, answer })}>
                  {text[answer].answer}
                </Button>
              ))}
            </div>
          </Row>
        ))}
      </List>
      <div role="status">{done && <Note tone="good">{text[done.answer].done}</Note>}</div>
      {asking && (
        <Confirm decision={asking} onDone={setDone} onClose={() => setAsking(undefined)} />
      )}
    </Card>
  )
}

function Confirm(props: {
  readonly decision: Decision
  readonly onDone: (decision: Decision) => void
  readonly onClose: () => void
}): JSX.Element {
  const { review, answer } = props.decision
  const { client, at } = useStaff()
  const change = useChange()
  const isSamePerson = answer === 'same'
  async function confirm(): Promise<void> {
    await decideErasureReview(client, at, { id: review.id, isSamePerson }).catch(
      explainWith(text.failed),
    )
    props.onDone(props.decision)
    props.onClose()
  }
  return (
    <Dialog title={text[answer].question} onClose={props.onClose}>
      <p class="row-title">{describePatient(review)}</p>
      <p>{text[answer].effect}</p>
      <div class="actions">
        <Button
          kind={isSamePerson ? 'danger' : 'primary'}
          busy={change.isPending}
          onClick={() => change.run(confirm)}
        >
          {text[answer].confirm}
        </Button>
        <Button onClick={props.onClose}>{merges.cancel}</Button>
      </div>
      <ChangeStatus change={change} />
    </Dialog>
  )
}
