/** The public page that opens a SMART Health Link. It has no session, and stores nothing. */
import type { JSX } from 'preact'
import { useEffect, useState } from 'preact/hooks'
import { SteleError } from 'stele'
import {
  decryptHealthFile,
  HEALTH_LINK_LIMITS,
  openHealthLink,
  parseHealthLink,
} from 'stele/portal'
import type { HealthLinkPayload } from 'stele/portal'
import { loadUnits, lookUp, resourceOf, type ReadOptions } from 'stele/summary'
import { printPage } from '../chart/printing.ts'
import { text } from '../text/link-viewer.ts'
import { Button } from '../ui/button.tsx'
import { ChangeStatus, useChange } from '../ui/change.tsx'
import { download } from '../ui/download.ts'
import { Field, FileField, Form } from '../ui/form.tsx'
import { GuideLink } from '../ui/guide-link.tsx'
import { Card, Note, Page } from '../ui/page.tsx'
import { UserError } from '../ui/states.tsx'
import { BundleView } from './bundle-view.tsx'

type Opened = { readonly files: readonly Uint8Array[]; readonly options: ReadOptions }

function wordsFor(error: unknown): string | undefined {
  if (!(error instanceof SteleError)) return undefined
  const left = error.details['remainingAttempts']
  return typeof left === 'number' ? text.wrongPasscode(left) : lookUp(text.problems, error.code)
}

function read(written: string): { link?: HealthLinkPayload; problem?: string | undefined } {
  try {
    return written === '' ? {} : { link: parseHealthLink(written) }
  } catch (error) {
    return { problem: wordsFor(error) ?? text.problems.HEALTH_LINK_INVALID }
  }
}

export function Viewer(): JSX.Element {
  const [arrival, setArrival] = useState({ round: 0, written: location.hash.slice(1) })
  useEffect(() => {
    // The fragment holds the key, so it does not stay in the address bar.
    history.replaceState(null, '', '#')
    const take = (): void =>
      setArrival({ round: arrival.round + 1, written: location.hash.slice(1) })
    addEventListener('hashchange', take)
    return () => removeEventListener('hashchange', take)
  }, [arrival])
  return (
    <div class="main">
      <main>
        <Opening key={arrival.round} given={arrival.written} />
      </main>
      <GuideLink guide="docs/patients/any-doctor.md" />
    </div>
  )
}

/** Nothing is fetched until the reader has seen the host, and asks. */
function Opening({ given }: { readonly given: string }): JSX.Element {
  const [written, setWritten] = useState(given)
  const [recipient, setRecipient] = useState('')
  const [passcode, setPasscode] = useState('')
  const [copy, setCopy] = useState<File>()
  const [opened, setOpened] = useState<Opened>()
  const opening = useChange('read')
  const { link, problem } = read(written)
  async function open(payload: HealthLinkPayload): Promise<void> {
    try {
      const options = { nowMs: Date.now(), convert: await loadUnits() }
      const local = await copy?.slice(0, HEALTH_LINK_LIMITS.readBytesMax).text()
      const files =
        local === undefined
          ? await openHealthLink(payload, { recipient, passcode })
          : [await decryptHealthFile(payload, local)]
      setOpened({ files, options })
    } catch (error) {
      const words = wordsFor(error)
      throw words ? new UserError(words) : error
    }
  }
  if (opened) return <Files {...opened} />
  return (
    <Page title={text.title} lead={text.lead}>
      <Card>
        <Form onSubmit={() => link && opening.run(() => open(link))}>
          <Field
            label={text.link}
            hint={link?.label}
            value={written}
            onInput={setWritten}
            error={problem}
            required
          />
          {link && !copy && <p class="written">{text.from(new URL(link.url).host)}</p>}
          {!copy && (
            <Field
              label={text.recipient}
              hint={text.recipientHint}
              value={recipient}
              onInput={(name) => setRecipient(name.trimStart())}
              maxLength={100}
              required
            />
          )}
          {link?.needsPasscode && !copy && (
            <Field
              label={text.passcode}
              hint={text.passcodeHint}
              value={passcode}
              onInput={setPasscode}
              required
            />
          )}
          <details>
            <summary>{text.haveCopy}</summary>
            <FileField label={text.copy} onChange={([file]) => setCopy(file)} />
          </details>
          <ChangeStatus change={opening} pending={text.opening} />
          <Button kind="primary" submit busy={opening.isPending}>
            {text.open}
          </Button>
        </Form>
      </Card>
    </Page>
  )
}

/** Each file stands alone, because two may be about different people. */
function Files({ files, options }: Opened): JSX.Element {
  const printing = (
    <Button icon="print" onClick={printPage}>
      {text.print}
    </Button>
  )
  return (
    <Page title={text.summary} actions={printing} wide>
      <Note>{files.length > 0 ? text.supplied : text.empty}</Note>
      {files.map((bytes, at) => {
        const resource = resourceOf(bytes)
        const bundle =
          resource?.['resourceType'] === 'Bundle' ? resource : { entry: [{ resource }] }
        return (
          <div class="stack" key={at}>
            {resource ? (
              <BundleView bundle={bundle} options={options} />
            ) : (
              <Note tone="warning">{text.unknownFile}</Note>
            )}
            <div class="actions">
              <Button icon="download" onClick={() => download('patient-summary.json', bytes)}>
                {text.download}
              </Button>
            </div>
          </div>
        )
      })}
    </Page>
  )
}
