/** The parts that the patient's form and the staff's form share. */
import type { ComponentChildren, JSX } from 'preact'
import { DOCUMENT_LIMITS as LIMITS, type AddedDocument } from 'stele/portal'
import { text } from '../text/writing.ts'
import { Button } from '../ui/button.tsx'
import { Field, FileField } from '../ui/form.tsx'
import { List, Row } from '../ui/list.tsx'
import { Note } from '../ui/page.tsx'
import { isTyped, type DocumentDraft } from './drafts.ts'
import './writing.css'

export function DocumentFields(props: {
  readonly draft: DocumentDraft
  /** What is typed while a save is under way would be lost. */
  readonly isLocked: boolean
  readonly onChange: (change: Partial<DocumentDraft>) => void
  readonly children?: ComponentChildren
}): JSX.Element {
  const { draft, onChange } = props
  const { files } = draft
  return (
    <fieldset class="stack document-fields" disabled={props.isLocked} onChange={clearPicker}>
      <Field
        label={text.title}
        required
        maxLength={LIMITS.titleMax}
        value={draft.title}
        onInput={(title) => onChange({ title })}
      />
      {props.children}
      {!isTyped(draft) && (
        <Field
          label={text.date}
          type="date"
          value={draft.date}
          onInput={(date) => onChange({ date })}
        />
      )}
      <FileField
        label={text.files}
        hint={text.filesHint(LIMITS.filesMax, LIMITS.bytesMax / 1e6)}
        multiple
        onChange={(more) => onChange({ files: [...files, ...more] })}
      />
      {files.length > 0 && (
        <List>
          {files.map(({ name }, at) => (
            <Row
              key={at}
              title={<span class="written">{name}</span>}
              aside={
                <Button
                  kind="quiet"
                  label={text.removeFile(name)}
                  onClick={() => onChange({ files: files.toSpliced(at, 1) })}
                >
                  {text.remove}
                </Button>
              }
            />
          ))}
        </List>
      )}
    </fieldset>
  )
}

/** A phone's camera gives one page at a time, often under the same name. */
function clearPicker({ target }: Event): void {
  if (target instanceof HTMLInputElement && target.type === 'file') target.value = ''
}

export function Saved({ added }: { readonly added: AddedDocument }): JSX.Element {
  return (
    <div role="alert">
      <Note tone="good">
        <p>{text.saved}</p>
        {added.isSensitive && <p>{text.savedSensitive}</p>}
      </Note>
    </div>
  )
}
