/** One held message beside the patients whom it may be about. */
import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import { decideHeldMessage, getHeldMessage } from 'stele/portal'
import type { HeldChoice, HeldMessage, HeldPerson } from 'stele/portal'
import { dateWords } from 'stele/summary'
import '../institution/institution.css'
import { explainWith, useStaff } from '../institution/use-staff.ts'
import { text as common } from '../text/common.ts'
import { text } from '../text/feed.ts'
import { Button } from '../ui/button.tsx'
import { ChangeStatus, useChange } from '../ui/change.tsx'
import { Dialog } from '../ui/dialog.tsx'
import { Field, Form } from '../ui/form.tsx'
import { Loaded, useLoad } from '../ui/load.tsx'
import { Card, Facts, Note, Page } from '../ui/page.tsx'

export function Decide(props: { readonly held: HeldMessage; onDone(): void }): JSX.Element {
  const { held, onDone } = props
  const { client, at } = useStaff()
  const [typed, setTyped] = useState('')
  const [asking, setAsking] = useState<{ chosen: HeldChoice; who: HeldPerson | undefined }>()
  const explain = explainWith(text.refused)
  const details = useLoad(() => getHeldMessage(client, at, held.id, typed).catch(explain), [held])
  const change = useChange()
  const decide = (chosen: HeldChoice): Promise<boolean> => {
    setAsking(undefined)
    return change.run(() => decideHeldMessage(client, at, held.id, chosen).then(onDone, explain))
  }
  const button = (chosen: HeldChoice, who?: HeldPerson): JSX.Element => (
    <Button
      busy={change.isPending}
      onClick={() => setAsking({ chosen, who })}
      {...(chosen.choice === 'discard' && { kind: 'danger' })}
      {...(who && { label: `${text.choices.patient}: ${who.names.join(', ')}` })}
    >
      {text.choices[chosen.choice]}
    </Button>
  )
  return (
    <Page title={text.whose} lead={text.heading(held)} back={onDone} wide>
      {held.reason && <Note tone="warning">{text.why(held.reason)}</Note>}
      <Loaded load={details}>
        {({ patient, candidates, text: segments }) => (
          <div class="columns">
            <Card title={text.message} lead={text.messageLead}>
              <Person {...patient} />
              {segments && <pre class="policy-text">{segments}</pre>}
            </Card>
            <Card title={text.candidates} lead={candidates.length === 0 && text.noCandidates}>
              {candidates.map(({ account, ...who }) => (
                <div class="stack tight" key={account}>
                  <Person {...who} />
                  <div class="actions">{button({ choice: 'patient', account }, who)}</div>
                </div>
              ))}
              <Form onSubmit={details.reload}>
                <Field label={text.search} value={typed} onInput={setTyped} maxLength={200} />
                <Button submit>{text.find}</Button>
              </Form>
            </Card>
          </div>
        )}
      </Loaded>
      <div class="actions">
        {(['new', 'retry', 'discard'] as const).map((choice) => button({ choice }))}
      </div>
      <ChangeStatus change={change} />
      {asking && (
        <Dialog title={text.choices[asking.chosen.choice]} onClose={() => setAsking(undefined)}>
          {asking.who && <Person {...asking.who} />}
          <p>{`${text.effects[asking.chosen.choice]} ${text.recorded}`}</p>
          <div class="actions">
            <Button kind="primary" onClick={() => decide(asking.chosen)}>
              {text.confirm}
            </Button>
            <Button onClick={() => setAsking(undefined)}>{common.cancel}</Button>
          </div>
        </Dialog>
      )}
    </Page>
  )
}

function Person({ names, birthDates, identifiers }: HeldPerson): JSX.Element {
  const numbers = identifiers.map(({ system, value }) => (system ? `${value} (${system})` : value))
  const dates = birthDates.map((date) => dateWords(date))
  const item = (label: string, all: readonly string[]) =>
    [label, all.join(', ') || text.none] as const
  const { name, born, numbers: numbered } = text.person
  return <Facts items={[item(name, names), item(born, dates), item(numbered, numbers)]} />
}
