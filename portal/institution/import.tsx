/** Imports a file: choose it, read the preview, confirm, and see the result. */
import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import { previewImport, runImport, UPLOAD_BYTES_MAX } from 'stele/portal'
import { dateWords } from 'stele/summary'
import type { ImportChoices, ImportPreview, ImportStatus, Upload } from 'stele/portal'
import { text } from '../text/staff/import.ts'
import { Button } from '../ui/button.tsx'
import { ChangeStatus, useChange } from '../ui/change.tsx'
import { Check, Choice, FileField, Form } from '../ui/form.tsx'
import { formatNumber } from '../ui/format.ts'
import { Loaded, useLoad } from '../ui/load.tsx'
import { Card, Facts, Note, Page } from '../ui/page.tsx'
import { UserError } from '../ui/states.tsx'
import { Preview, Warnings } from './import-preview.tsx'
import { explainWith, useStaff } from './use-staff.ts'
import './institution.css'

type Result = Awaited<ReturnType<typeof runImport>>

export default function Import(): JSX.Element {
  const { client, at } = useStaff()
  const [file, setFile] = useState<File>()
  const [result, setResult] = useState<Result>()
  const [isImporting, setImporting] = useState(false)
  const checked = useLoad(async () => {
    if (file === undefined) return null
    if (file.size > UPLOAD_BYTES_MAX) throw new UserError(text.tooLarge)
    const upload = { name: file.name, bytes: new Uint8Array(await file.arrayBuffer()) }
    const preview = await previewImport(client, at, upload).catch(explainWith(text.unreadable))
    return { upload, preview }
  }, [file])
  const finish = (done: Result): void => {
    setResult(done)
    setFile(undefined)
  }

  if (result !== undefined) return <Finished result={result} onAgain={() => setResult(undefined)} />
  return (
    <Page title={text.title} lead={text.lead}>
      <div hidden={isImporting}>
        <Card>
          <FileField label={text.file} hint={text.fileHint} onChange={([one]) => setFile(one)} />
        </Card>
      </div>
      {file && (
        <Loaded load={checked} label={text.checking}>
          {(found) =>
            found && (
              <>
                <Preview preview={found.preview} />
                <Confirm {...found} onBusy={setImporting} onDone={finish} />
              </>
            )
          }
        </Loaded>
      )}
    </Page>
  )
}

function Confirm(props: {
  readonly upload: Upload
  readonly preview: ImportPreview
  readonly onBusy: (isBusy: boolean) => void
  readonly onDone: (result: Result) => void
}): JSX.Element {
  const { upload, preview, onBusy, onDone } = props
  const { candidates, withoutAccount } = preview
  const { client, at } = useStaff()
  const [enrol, setEnrol] = useState(true)
  /** Null stands for a new account. */
  const [account, setAccount] = useState<string | null>()
  const [progress, onProgress] = useState<ImportStatus>()
  const change = useChange()
  if (preview.patients.some(({ match }) => match === 'mismatch'))
    return <Note tone="danger">{text.mismatch}</Note>

  const submit = (): Promise<boolean> =>
    change.run(async () => {
      if (candidates.length > 0 && account === undefined) throw new UserError(text.chooseWhere)
      const choices: ImportChoices = account ? { account } : { enrol }
      onBusy(true)
      const result = await runImport(client, at, upload, { ...choices, onProgress })
        .catch(explainWith(text.failed))
        .finally(() => onBusy(false))
      onDone(result)
    })
  const owners = [
    ...candidates.map((each) => ({
      value: each.account,
      label: text.existing(each.name, dateWords(each.birthDate)),
    })),
    ...(withoutAccount > 0 ? [{ value: null, label: text.someoneNew }] : []),
  ]
  return (
    <Card>
      <Form onSubmit={submit}>
        {candidates.length > 0 && (
          <Choice<string | null>
            label={text.where}
            hint={text.whereHint}
            options={owners}
            value={account}
            onChange={setAccount}
          />
        )}
        {candidates.length === 0 && withoutAccount > 0 && (
          <Check
            label={text.enrol(withoutAccount)}
            hint={text.enrolHint}
            checked={enrol}
            onChange={setEnrol}
          />
        )}
        <Button kind="primary" icon="upload" submit busy={change.isPending}>
          {text.confirm(preview.records)}
        </Button>
        {change.isPending && (
          <progress
            class="import-progress"
            aria-label={text.importing}
            max={preview.records}
            value={progress?.stored ?? 0}
          />
        )}
        <ChangeStatus
          change={change}
          pending={progress ? text.progress(progress.stored, preview.records) : text.importing}
        />
      </Form>
    </Card>
  )
}

function Finished(props: { readonly result: Result; readonly onAgain: () => void }): JSX.Element {
  const { result, onAgain } = props
  const facts = (['alreadyStored', 'enrolled', 'leftOut', 'skippedPatients'] as const)
    .filter((key) => result[key] > 0)
    .map((key) => [text[key], formatNumber(result[key])] as const)
  return (
    <Page title={text.done}>
      <Card>
        <Note tone="good">{text.stored(result.stored)}</Note>
        {facts.length > 0 && <Facts items={facts} />}
      </Card>
      <Warnings warnings={result.warnings} />
      <div class="actions">
        <Button kind="primary" onClick={onAgain}>
          {text.another}
        </Button>
        {result.enrolled > 0 && <Button to="/invite">{text.invite}</Button>}
      </div>
    </Page>
  )
}
