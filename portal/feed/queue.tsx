/** The messages that are acknowledged, and still on their way into the charts. */
import type { JSX } from 'preact'
import type { FeedGap, FeedQueueStatus } from 'stele/portal'
import { text } from '../text/staff/feed.ts'
import { formatMoment, formatNumber, joinWords } from '../ui/format.ts'
import { Card, Facts, Note } from '../ui/page.tsx'

const words = text.queue

/** Shows nothing at an institution that queues no messages. */
export function Queue(status: FeedQueueStatus): JSX.Element | null {
  const { isUsed, isRecovered, queued, oldestAtMs, isFull, waitsFor, gap } = status
  if (gap) return <Gap {...gap} />
  if (!isUsed && queued === 0) return null
  const facts = [
    [words.waiting, formatNumber(queued)],
    [words.oldest, oldestAtMs === undefined ? text.none : formatMoment(oldestAtMs)],
  ] as const
  return (
    <Card title={words.title} lead={words.lead}>
      {isRecovered ? <Facts items={facts} /> : <Note tone="warning">{words.recovering}</Note>}
      {isFull && <Note tone="warning">{words.full}</Note>}
      {isRecovered && waitsFor && <Note tone="warning">{words.waitsFor(waitsFor)}</Note>}
    </Card>
  )
}

function Gap({ lost, found, isTailUnknown, silent }: FeedGap): JSX.Element {
  const facts = [
    [words.missing, isTailUnknown ? words.atLeast(lost) : formatNumber(lost)],
    [words.waiting, formatNumber(found)],
    [words.silent, joinWords(silent.map(({ name }) => name)) || text.none],
  ] as const
  return (
    <Card title={words.title} lead={words.lead}>
      <Note tone="danger">{words.gap}</Note>
      <Facts items={facts} />
    </Card>
  )
}
