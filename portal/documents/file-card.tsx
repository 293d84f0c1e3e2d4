/** A file, open in the page if its format allows. It can always be downloaded. */
import type { JSX } from 'preact'
import { useMemo } from 'preact/hooks'
import {
  contentOf,
  namesAnother,
  noteText,
  numberWords,
  type AttachedFile,
  type Json,
} from 'stele/summary'
import { text } from '../text/chart/chart.ts'
import { text as documentText } from '../text/chart/documents.ts'
import { Button } from '../ui/button.tsx'
import { download } from '../ui/download.ts'
import { Card, Note } from '../ui/page.tsx'
import { NoteView } from './note-view.tsx'
import { blobOf, PdfPages, Picture, PICTURES } from './picture.tsx'

/** A downloaded SVG would run its scripts when opened. */
export const fileName = (format: string): string => `file.${format === 'svg' ? 'txt' : format}`

export function FileCard(props: {
  readonly file: AttachedFile
  /** The Patients of the chart that holds it. */
  readonly owners: readonly Json[]
}): JSX.Element {
  const { file, owners } = props
  const { bytes, problem } = file
  const title = file.title || text.file
  const content = useMemo(() => contentOf(file, documentText.added), [file])
  const { format, note, body } = content
  const blob = useMemo(() => bytes && PICTURES.test(format) && blobOf(bytes, format), [file])
  const size = bytes && text.fileSize(numberWords(Math.ceil(bytes.length / 1000)))
  function view(): JSX.Element {
    if (!bytes)
      return <p class="muted">{problem === 'damaged' ? text.fileDamaged : text.fileElsewhere}</p>
    if (blob) return <Picture blob={blob} alt={noteText(note ?? [], documentText.added) || title} />
    if (format === 'pdf') return <PdfPages bytes={bytes} />
    return note ? <NoteView note={note} /> : <p class="muted">{text.fileNotShown}</p>
  }
  return (
    <>
      {namesAnother(content, owners) && <Note tone="danger">{documentText.otherPerson}</Note>}
      <Card title={title} lead={size}>
        {view()}
        {bytes && (
          <div class="actions">
            <Button icon="download" onClick={() => download(fileName(format), bytes)}>
              {text.downloadFile}
            </Button>
          </div>
        )}
      </Card>
      {body && <FileCard file={body} owners={owners} />}
    </>
  )
}
