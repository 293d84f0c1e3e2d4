/** Everything that one record says, as text. */
import type { JSX } from 'preact'
import { useMemo } from 'preact/hooks'
import { dateWords, numberWords, type Item, type Trend } from 'stele/summary'
import { text } from '../text/chart.ts'
import { Button } from '../ui/button.tsx'
import { download } from '../ui/download.ts'
import { Card, Note } from '../ui/page.tsx'
import { detailsOf, type Detail } from './details.ts'
import type { AttachedFile } from './files.ts'
import { Flags } from './flags.tsx'
import { OverTime } from './over-time.tsx'

const CHARACTERS_MAX = 200_000

interface Opens {
  readonly onOpen: (item: Item) => void
}

export function RecordView(
  props: Opens & { readonly item: Item; readonly trends: readonly Trend[] },
): JSX.Element {
  const { item, trends, onOpen } = props
  const { facts, narrative, files, codes, isCut } = useMemo(() => detailsOf(item), [item])
  const negation = item.flags.find(({ negates }) => negates)
  const { writer } = item.resource.descriptor
  const origin = [
    { label: text.source, words: item.resource.source.name },
    ...(writer === undefined ? [] : [{ label: text.writer, words: writer }]),
    { label: text.date, words: dateWords(item.date) || text.noDate },
  ]
  return (
    <>
      {negation && <Note tone="danger">{text.doesNotApply(negation.words)}</Note>}
      <Card>
        {item.value && item.json?.['resourceType'] === 'Observation' && (
          <p class="record-result written">{item.value}</p>
        )}
        <Flags item={item} />
        <DetailList details={[...origin, ...facts]} onOpen={onOpen} />
        {isCut && <Note tone="warning">{text.cutShort}</Note>}
        {codes.length > 0 && (
          <details>
            <summary>{text.codes}</summary>
            <DetailList details={codes} onOpen={onOpen} />
          </details>
        )}
      </Card>
      <OverTime trends={trends.filter(({ items }) => items.includes(item))} />
      {narrative && (
        <Card title={text.summary}>
          <LongText words={narrative} />
        </Card>
      )}
      {files.map((file, at) => (
        <FileCard key={at} file={file} />
      ))}
    </>
  )
}

function DetailList(props: Opens & { readonly details: readonly Detail[] }): JSX.Element {
  const { details, onOpen } = props
  return (
    <dl class="facts record-facts">
      {details.map(({ label, words, target, parts = [] }, at) => (
        <div key={at} class={parts.length > 0 ? 'record-parts' : undefined}>
          <dt>{label}</dt>
          <dd>
            {target ? (
              <button class="record-link" type="button" onClick={() => onOpen(target)}>
                {words}
              </button>
            ) : (
              <LongText words={words} />
            )}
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

function FileCard({ file }: { readonly file: AttachedFile }): JSX.Element {
  const { title, name, bytes, problem } = file
  const size = bytes && text.fileSize(numberWords(Math.ceil(bytes.length / 1000)))
  return (
    <Card title={title} lead={size}>
      {file.text === undefined ? (
        <p class="muted">{problem ?? text.fileNotShown}</p>
      ) : (
        <LongText words={file.text} />
      )}
      {bytes && (
        <div class="actions">
          <Button icon="download" onClick={() => download(name, bytes)}>
            {text.downloadFile}
          </Button>
        </div>
      )}
    </Card>
  )
}
