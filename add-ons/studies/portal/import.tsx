/** Fills the form from a study file, such as one that `stele study import` wrote. */
import type { JSX } from 'preact'
import { text } from '../../../portal/text/staff/studies.ts'
import { ChangeStatus, useChange } from '../../../portal/ui/change.tsx'
import { FileField } from '../../../portal/ui/form.tsx'
import { Note } from '../../../portal/ui/page.tsx'
import { UserError } from '../../../portal/ui/states.tsx'
import type { Editing } from './builder.tsx'
import { draftOf } from './draft.ts'
import { checkStudy, explained, useGateway } from './gateway.ts'
import { readStudyText } from './study-text.ts'

const words = text.form
const FILE_BYTES_MAX = 20_000_000

export function Import({ draft, set }: Editing): JSX.Element {
  const { at } = useGateway()
  const change = useChange('read')
  const load = async (file: File): Promise<void> => {
    if (file.size > FILE_BYTES_MAX) throw new UserError(words.fileTooLarge)
    const read = readStudyText(new Uint8Array(await file.arrayBuffer()))
    if ('problem' in read) throw new UserError(read.problem)
    set(draftOf(await checkStudy(at, read.content).catch(explained)))
  }
  return (
    <>
      <FileField
        clears
        label={words.file}
        hint={words.fileHint}
        onChange={([file]) => file && change.run(() => load(file))}
      />
      <ChangeStatus change={change} pending={text.builder.reading} />
      <div role="status" class="status">
        {draft.imported && <Note tone="good">{words.loaded(draft.imported.name)}</Note>}
      </div>
    </>
  )
}
