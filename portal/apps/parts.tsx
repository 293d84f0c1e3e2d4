/** What a patient's and a clinician's approval share: the list of what is asked, and the buttons. */
import type { JSX } from 'preact'
import type { Client } from 'stele'
import { denyApp, errorCode } from 'stele/portal'
import type { AppRead, AppRequest, AppWrite, PortalInstitution } from 'stele/portal'
import { capital } from '../sharing/questions.tsx'
import { text } from '../text/apps.ts'
import { typeNoun } from '../text/audit-words.ts'
import { Button } from '../ui/button.tsx'
import { ChangeStatus, useChange } from '../ui/change.tsx'
import { Check, Group } from '../ui/form.tsx'
import { joinWords } from '../ui/format.ts'
import { UserError } from '../ui/states.tsx'

export interface Asking {
  /** Signs as the person's account at the gateway's institution. */
  readonly client: Client
  readonly at: PortalInstitution
  readonly app: AppRequest
}

export function explain(error: unknown): never {
  throw errorCode(error) === 'GATEWAY_NOT_FOUND' ? new UserError(text.ended) : error
}

const readWords = ({ type, only }: AppRead): string =>
  limitedTo(only, type === '*' ? text.everything : capital(typeNoun(type)[1]))

function writeWords({ type, only, permissions }: AppWrite): string {
  const verbs = joinWords([...permissions].map((letter) => text.verbs[letter]!))
  return limitedTo(only, capital(`${verbs} ${text.written[type] ?? typeNoun(type)[1]}`))
}

function limitedTo(only: readonly string[], kind: string): string {
  const codes = only.map((each) => each.replace(/^.*\|(?=.)/, ''))
  const named = codes.map((code) => (Object.hasOwn(text.codes, code) ? text.codes[code]! : code))
  return only.length === 0 ? kind : text.only(kind, joinWords(named))
}

interface Choosing<T> {
  readonly asked: readonly T[]
  readonly kept: readonly T[]
  readonly onChange: (kept: readonly T[]) => void
}

export function Reads(props: Choosing<AppRead>): JSX.Element {
  return <Boxes {...props} title={text.asks} hint={text.asksHint} wordsFor={readWords} />
}

export function Writes(props: Choosing<AppWrite> & { readonly hint: string }): JSX.Element {
  if (props.asked.length === 0) return <p>{text.onlyReads}</p>
  return <Boxes {...props} title={text.asksToWrite} wordsFor={writeWords} />
}

/** Scopes that read alike share one box. */
function Boxes<T>(
  props: Choosing<T> & {
    readonly title: string
    readonly hint: string
    readonly wordsFor: (scope: T) => string
  },
): JSX.Element | null {
  const { asked, kept, onChange, title, hint, wordsFor } = props
  if (asked.length === 0) return null
  return (
    <Group label={title} hint={hint}>
      {[...new Set(asked.map(wordsFor))].map((label) => (
        <Check
          key={label}
          label={label}
          checked={kept.some((each) => wordsFor(each) === label)}
          onChange={(isOn) =>
            onChange(
              asked.filter((each) => (wordsFor(each) === label ? isOn : kept.includes(each))),
            )
          }
        />
      ))}
    </Group>
  )
}

type Answering = () => Promise<{ readonly url: string }>

export function Answer(props: Asking & { readonly approve: Answering }): JSX.Element {
  const { client, at, app, approve } = props
  const change = useChange()
  const busy = change.isPending || change.state === 'final'
  const send = (answer: Answering): Promise<boolean> =>
    change.run(async () => location.replace((await answer().catch(explain)).url))
  return (
    <>
      <ChangeStatus change={change} />
      <div class="actions">
        <Button kind="primary" busy={busy} onClick={() => send(approve)}>
          {text.allow}
        </Button>
        <Button busy={busy} onClick={() => send(() => denyApp(client, at, app.request))}>
          {text.deny}
        </Button>
      </div>
    </>
  )
}
