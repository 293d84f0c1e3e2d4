/** A patient chooses the export of a wearable, sees what it holds, and imports it. */
import type { JSX } from 'preact'
import { useEffect, useRef, useState } from 'preact/hooks'
import type { SentPoints } from 'stele/portal'
import { text } from '../../../portal/text/add-ons/device-import.ts'
import { Button } from '../../../portal/ui/button.tsx'
import { FileField } from '../../../portal/ui/form.tsx'
import { useLoad } from '../../../portal/ui/load.tsx'
import { Card, Note } from '../../../portal/ui/page.tsx'
import { Loading, Problem } from '../../../portal/ui/states.tsx'
import type { WearableOptions } from '../interop/options.ts'
import { importFile, previewFile } from './import-job.ts'
import { Preview } from './import-preview.tsx'
import { explained, questionOf } from './import-problems.ts'
import { Settings, settingsOf } from './import-settings.tsx'
import type { HospitalAccount } from './shared.ts'
import './import.css'

interface Props extends HospitalAccount {
  /** Called when readings may have been added. */
  readonly onChange: () => void
}

/** How the work on a file ended. It is empty if nothing was tried. */
interface Outcome {
  readonly sent?: SentPoints
  readonly isStopped?: boolean
  readonly refusal?: unknown
}

export function ImportFile(props: Props): JSX.Element {
  const [file, setFile] = useState<File>()
  const [outcome, setOutcome] = useState<Outcome>()
  const end = (ended: Outcome): void => {
    setFile(undefined)
    setOutcome(ended)
  }
  return (
    <Card title={text.title} lead={text.lead}>
      {file ? (
        <ChosenFile {...props} file={file} onEnd={end} />
      ) : (
        <Chooser outcome={outcome} onChoose={setFile} />
      )}
    </Card>
  )
}

function Chooser(props: {
  readonly outcome: Outcome | undefined
  readonly onChoose: (file: File | undefined) => void
}): JSX.Element {
  const { outcome, onChoose } = props
  const start = useRef<HTMLDivElement>(null)
  // The button that had the focus is gone, so the result takes it.
  useEffect(() => outcome && start.current!.focus(), [outcome])
  return (
    <>
      <div class="stack import-step" ref={start} tabIndex={-1}>
        {outcome?.sent && (
          <Note tone="good">
            <p>{text.done(outcome.sent.points)}</p>
            {outcome.sent.leftOut > 0 && <p>{text.notYet(outcome.sent.leftOut)}</p>}
          </Note>
        )}
        {outcome?.isStopped && <Note>{text.stopped}</Note>}
        {outcome?.refusal !== undefined && <Problem error={explained(outcome.refusal)} />}
        <FileField label={text.file} hint={text.fileHint} onChange={([file]) => onChoose(file)} />
      </div>
      <details>
        <summary>{text.how}</summary>
        <ul class="import-points">
          {text.ways.map((way) => (
            <li key={way}>{way}</li>
          ))}
        </ul>
      </details>
    </>
  )
}

function ChosenFile(
  props: Props & { readonly file: File; readonly onEnd: (outcome: Outcome) => void },
): JSX.Element {
  const { file, onChange, onEnd } = props
  const [options, setOptions] = useState<WearableOptions>({})
  const [settings, setSettings] = useState<ReturnType<typeof settingsOf>>({})
  const [percent, onPercent] = useState(0)
  const [sending, setSending] = useState<AbortController>()
  const [failure, setFailure] = useState<unknown>()
  const heading = useRef<HTMLHeadingElement>(null)
  useEffect(() => heading.current!.focus(), [sending])
  useEffect(() => () => sending?.abort(), [sending])

  // Each answer of hers reads the file again, so that the preview shows what will be stored.
  const { value: preview, error } = useLoad(
    async (signal) => {
      onPercent(0)
      try {
        const report = await previewFile({ file, options, signal, onPercent })
        setSettings((before) => ({ ...before, ...settingsOf(report) }))
        return { report }
      } catch (cause) {
        const question = questionOf(cause)
        if (question === undefined) throw cause
        setSettings((before) => ({ ...before, [question.option]: undefined }))
        return { question }
      }
    },
    [options],
  )
  // If one of her answers does not fit the file, she stays here and can change it.
  const isRefused = error !== undefined && Object.keys(options).length === 0
  useEffect(() => void (isRefused && onEnd({ refusal: error })), [isRefused])

  async function store(): Promise<void> {
    const stop = new AbortController()
    setSending(stop)
    setFailure(undefined)
    onPercent(0)
    try {
      onEnd({ sent: await importFile(props, { file, options, signal: stop.signal, onPercent }) })
    } catch (cause) {
      if (stop.signal.aborted) onEnd({ isStopped: true })
      else setFailure(cause)
    }
    setSending(undefined)
    onChange()
  }

  const report = preview?.report
  return (
    <>
      <h3 class="import-step" ref={heading} tabIndex={-1}>
        {file.name}
      </h3>
      {sending ? (
        <>
          <Working label={text.importing} percent={percent} />
          <div class="actions">
            <Button onClick={() => sending.abort()}>{text.stop}</Button>
          </div>
        </>
      ) : (
        <>
          {!preview && error === undefined && <Working label={text.reading} percent={percent} />}
          {error !== undefined && <Problem error={explained(error)} />}
          <div role="status" class="status">
            {report && <p>{text.found(report.points, text.formats[report.format])}</p>}
            {preview?.question && (
              <Note tone="warning">{text.unclear(preview.question.value)}</Note>
            )}
          </div>
          {report && <Preview report={report} />}
          <Settings
            values={{ ...settings, ...options }}
            onChange={(changed) => setOptions({ ...options, ...changed })}
          />
          {failure !== undefined && <Problem error={explained(failure)} />}
          {report && report.points > 0 && <p class="muted">{text.safe}</p>}
          <div class="actions">
            {report && report.points > 0 && (
              <Button kind="primary" icon="upload" onClick={store}>
                {text.submit}
              </Button>
            )}
            <Button onClick={() => onEnd({})}>{text.cancel}</Button>
          </div>
        </>
      )}
    </>
  )
}

/** The figure stands outside the status, or a screen reader would speak each change. */
function Working(props: { readonly label: string; readonly percent: number }): JSX.Element {
  const { label, percent } = props
  return (
    <div class="stack tight">
      <Loading label={label} />
      <progress class="import-bar" aria-label={label} max={100} value={percent} />
      <p class="muted">{text.progress(percent)}</p>
    </div>
  )
}
