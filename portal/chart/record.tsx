/** Everything that one record says. */
import type { JSX } from 'preact'
import { useMemo } from 'preact/hooks'
import { authorsOf, dateWords, isAppointment, type Item } from 'stele/summary'
import { FileCard } from '../documents/file-card.tsx'
import { NoteView } from '../documents/note-view.tsx'
import { text } from '../text/chart/chart.ts'
import { text as summaryText } from '../text/chart/summary.ts'
import { Card, Note } from '../ui/page.tsx'
import { appointmentTime } from './appointment-time.ts'
import { detailsOf, type Detail } from './details.ts'
import { Flags } from './flags.tsx'
import type { ShownChart } from './gaps.tsx'
import { TestTrend } from './history.tsx'
import { completeSinceMs, partLike } from './parts.ts'
import type { ScreenReading } from './reading.ts'
import { Earlier, NeedsWhole } from './rest.tsx'

const CHARACTERS_MAX = 200_000

interface Opens {
  readonly onOpen: (item: Item) => void
}

export function RecordView(
  props: Opens & {
    readonly item: Item
    readonly chart: ShownChart
    readonly reading: ScreenReading
  },
): JSX.Element {
  const { item, chart, reading, onOpen } = props
  const details = useMemo(() => detailsOf(item, { withoutMessage: true }), [item])
  const { facts, narrative, files, codes, isCut, citesUnloaded } = details
  const trends = reading.trends().filter(({ items }) => items.includes(item))
  const negation = item.flags.find(({ negates }) => negates)
  const { writer = '' } = item.resource.descriptor
  const authors = authorsOf(item).join(', ')
  const owners = reading
    .items()
    .flatMap(({ json }) => (json?.['resourceType'] === 'Patient' ? [json] : []))
  const date = (isAppointment(item.json) && appointmentTime(item.json)) || dateWords(item.date)
  const isMessage = item.kind === 'messages'
  const origin = [
    { label: isMessage ? text.keptAt : text.source, words: item.resource.source.name },
    { label: text.author, words: authors },
    { label: text.writer, words: writer },
    { label: text.date, words: date || text.noDate },
  ].filter(({ words }) => words)
  // A message's facts name its sender, who matters more than the hospital that keeps it.
  const listed = isMessage ? [...facts, ...origin] : [...origin, ...facts]
  // A letter matters more than the fields that describe it.
  const isLetter = item.kind === 'documents' && files.length > 0 && facts.length > 0
  const part = partLike([item])
  const sinceMs = completeSinceMs(chart, part)
  // A file may be a record of its own, so it is not called absent until the keeper has been asked.
  const loadedFiles = files.filter(
    ({ problem }) => problem !== 'elsewhere' || sinceMs === -Infinity,
  )
  const cards = (
    <>
      {loadedFiles.map((file) => (
        <FileCard key={`${item.key} ${files.indexOf(file)}`} file={file} owners={owners} />
      ))}
      {loadedFiles.length < files.length && (
        <Card key={item.key} title={text.file}>
          <Earlier isWanted name={text.file} {...{ chart, part, sinceMs }} />
        </Card>
      )}
    </>
  )
  return (
    <>
      {negation && <Note tone="danger">{text.doesNotApply(negation.words)}</Note>}
      {isLetter && (
        <>
          <Card>
            <Flags item={item} />
            <DetailList details={origin} onOpen={onOpen} />
          </Card>
          {cards}
        </>
      )}
      <Card>
        {item.value && item.json?.['resourceType'] === 'Observation' && (
          <p class="record-result written">{item.value}</p>
        )}
        {isMessage && item.value && <LongText words={item.value} />}
        {!isLetter && <Flags item={item} />}
        <DetailList details={isLetter ? facts : listed} onOpen={onOpen} />
        {isCut && <Note tone="warning">{text.cutShort}</Note>}
        {codes.length > 0 && (
          <details>
            <summary>{text.codes}</summary>
            <DetailList details={codes} onOpen={onOpen} />
          </details>
        )}
      </Card>
      {citesUnloaded && <NeedsWhole chart={chart} words={summaryText.citesUnloaded} />}
      {trends.length > 0 && (
        <TestTrend
          key={item.key}
          isWanted
          {...{ chart, trends }}
          items={trends.flatMap(({ items }) => items)}
        />
      )}
      {narrative.length > 0 && (
        <Card title={text.summary}>
          <NoteView note={narrative} />
        </Card>
      )}
      {!isLetter && cards}
    </>
  )
}

function DetailList(props: Opens & { readonly details: readonly Detail[] }): JSX.Element {
  const { details, onOpen } = props
  return (
    <dl class="facts record-facts">
      {details.map(({ label, words, target, note, parts = [] }, at) => (
        <div key={at} class={note || parts.length > 0 ? 'record-parts' : undefined}>
          <dt>{label}</dt>
          <dd>
            {target ? (
              <button class="record-link" type="button" onClick={() => onOpen(target)}>
                {words}
              </button>
            ) : (
              <LongText words={words} />
            )}
            {note && <NoteView note={note} />}
            {target && target.kind !== 'other' && <Linked item={target} />}
            {parts.length > 0 && <DetailList details={parts} onOpen={onOpen} />}
          </dd>
        </div>
      ))}
    </dl>
  )
}

/** A report's results are readable without opening each. */
function Linked({ item }: { readonly item: Item }): JSX.Element {
  return (
    <>
      {item.value && <bdi class="record-value">{item.value}</bdi>}
      <Flags item={item} />
    </>
  )
}

function LongText({ words }: { readonly words: string }): JSX.Element {
  return (
    <>
      <p class="written">{words.slice(0, CHARACTERS_MAX)}</p>
      {words.length > CHARACTERS_MAX && <Note tone="warning">{text.cutShort}</Note>}
    </>
  )
}
