/** One record of a copy, in full and as densely as stays readable. */
import type { JSX } from 'preact'
import { useMemo } from 'preact/hooks'
import { authorsOf, dateWords, joined, namesAnother, numberWords } from 'stele/summary'
import type { Item, Json } from 'stele/summary'
import type { Detail } from '../chart/details.ts'
import { Flags } from '../chart/flags.tsx'
import { fileName } from '../documents/file-card.tsx'
import { NoteView } from '../documents/note-view.tsx'
import { AllPages, blobOf, Picture, PICTURES } from '../documents/picture.tsx'
import { text as chartText } from '../text/chart/chart.ts'
import { text } from '../text/copy.ts'
import { text as documentText } from '../text/chart/documents.ts'
import { Button } from '../ui/button.tsx'
import { download } from '../ui/download.ts'
import { Note } from '../ui/page.tsx'
import type { CopiedRecord, OpenedFile } from './contents.ts'

/** Such ids only join records to each other. */
const INTERNAL_ID = /^(?:urn:|[\da-f]{8}-[\da-f]{4}-)/i

interface Owned {
  /** The Patients of the chart. */
  readonly owners: readonly Json[]
}

/** Whether paper can show all of the file. */
export function isPrintable({ content, pages }: OpenedFile): boolean {
  if (pages) return pages.every((page) => typeof page === 'object' && !page.isPartial)
  return content.note !== undefined || PICTURES.test(content.format)
}

/** The record's heading or the page's header says this already. */
function isRepeated({ label, words, target, parts = [] }: Detail, item: Item): boolean {
  if (parts.length > 0) return false
  if (label === chartText.fields.subject) return target?.json?.['resourceType'] === 'Patient'
  return label === chartText.fields.value && words === item.value
}

export function RecordCopy({ record, owners }: Owned & { record: CopiedRecord }): JSX.Element {
  const { item, facts, narrative, files, codes, isCut } = record
  const { title, type, value, date, resource, flags } = item
  const negation = flags.find(({ negates }) => negates)
  const authors = authorsOf(item).join(', ')
  const origin = [
    dateWords(date, { withTime: true }) || chartText.noDate,
    type === title ? '' : type,
    resource.source.name,
    authors && `${chartText.author}: ${authors}`,
  ]
  const numbers = codes
    .filter(({ words }) => !INTERNAL_ID.test(words))
    .map(({ label, words }) => `${label}: ${words.split(' · ')[0]}`)
  return (
    <article class="copy-record">
      <h3>
        <bdi>{title}</bdi> <Flags item={item} />
      </h3>
      {value && <p class="copy-value written">{value}</p>}
      <p class="muted">{joined(origin, ' · ')}</p>
      {negation && <strong>{chartText.doesNotApply(negation.words)}</strong>}
      <Fields details={facts.filter((each) => !isRepeated(each, item))} />
      {isCut && <Note tone="warning">{chartText.cutShort}</Note>}
      {narrative.length > 0 && <NoteView note={narrative} isWhole />}
      {files.map((opened, at) => (
        <FileCopy key={at} {...{ opened, owners }} />
      ))}
      {numbers.length > 0 && (
        <p class="copy-codes">{`${chartText.codes} — ${joined(numbers, '; ')}`}</p>
      )}
    </article>
  )
}

function Fields({ details }: { readonly details: readonly Detail[] }): JSX.Element {
  return (
    <div class="copy-fields">
      {details.map(({ label, words, target, note, parts = [] }, at) => (
        <div key={at} class={note || parts.length > 0 ? 'copy-parts' : undefined}>
          <span class="muted">{label}:</span> <bdi>{words}</bdi>
          {target?.json?.['resourceType'] === 'Observation' && (
            <>
              {' '}
              <bdi>{target.value}</bdi> <Flags item={target} />
            </>
          )}
          {note && <NoteView note={note} isWhole />}
          {parts.length > 0 && <Fields details={parts} />}
        </div>
      ))}
    </div>
  )
}

function FileCopy({ opened, owners }: Owned & { readonly opened: OpenedFile }): JSX.Element {
  const { file, content, pages } = opened
  const { bytes, problem } = file
  const { format, note } = content
  const blob = useMemo(() => bytes && PICTURES.test(format) && blobOf(bytes, format), [opened])
  const size = bytes ? chartText.fileSize(numberWords(Math.ceil(bytes.length / 1000))) : ''
  function view(): JSX.Element {
    if (blob) return <Picture blob={blob} alt={file.title || chartText.file} />
    if (pages) return <AllPages pages={pages} />
    if (note) return <NoteView note={note} isWhole />
    const absence = problem === 'damaged' ? chartText.fileDamaged : chartText.fileElsewhere
    return <Note tone="warning">{bytes ? text.notOnPaper : absence}</Note>
  }
  return (
    <div class="copy-file">
      <h4>{joined([chartText.file, file.title ?? '', size], ' · ')}</h4>
      {namesAnother(content, owners) && <Note tone="danger">{documentText.otherPerson}</Note>}
      {view()}
      {bytes && !note && (
        <Button icon="download" onClick={() => download(fileName(format), bytes)}>
          {chartText.downloadFile}
        </Button>
      )}
    </div>
  )
}
