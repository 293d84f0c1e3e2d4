/** One held message beside the patients whom it may be about. */
import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import { decideHeldMessage, getHeldMessage } from 'stele/portal'
import type { HeldChoice, HeldMessage, HeldPerson } from 'stele/portal'
import { dateWords } from 'stele/summary'
import '../institution/institution.css'
import { explainWith, useStaff } from '../institution/use-staff.ts'
import { issuerName } from '../text/staff/clinician.ts'
import { text as common } from '../text/common.ts'
import { text } from '../text/staff/feed.ts'
import { Button } from '../ui/button.tsx'
import { ChangeStatus, useChange } from '../ui/change.tsx'
import { Dialog } from '../ui/dialog.tsx'
import { Field, Form } from '../ui/form.tsx'
import { Loaded, useLoad } from '../ui/load.tsx'
import { Badge, Card, Facts, Note, Page } from '../ui/page.tsx'
import { findDifferences } from './differences.ts'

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
              <Person who={patient} />
              {segments && (
                <details>
                  <summary>{text.asSent}</summary>
                  <pre class="policy-text">{segments}</pre>
                </details>
              )}
            </Card>
            <Card title={text.candidates} lead={candidates.length === 0 && text.noCandidates}>
              {candidates.map(({ account, ...who }) => (
                <div class="stack tight" key={account}>
                  <Person who={who} sent={patient} />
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
          {asking.who && <Person who={asking.who} sent={details.value?.patient} />}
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

/** Highlights the fields that differ from those that were `sent`. */
function Person({
  who,
  sent = who,
}: {
  readonly who: HeldPerson
  readonly sent?: HeldPerson | undefined
}): JSX.Element {
  const differs = findDifferences(who, sent)
  const numbers = who.identifiers.map(({ system, value }) =>
    system ? `${value} (${issuerName(system)})` : value,
  )
  const dates = who.birthDates.map((date) => dateWords(date))
  function show(values: readonly string[], isDifferent: boolean): JSX.Element | string {
    const words = values.join(', ') || text.none
    if (!isDifferent) return words
    return (
      <>
        <mark>{words}</mark> <Badge tone="warning">{text.differs}</Badge>
      </>
    )
  }
  return (
    <Facts
      items={[
        [text.person.name, show(who.names, differs.names)],
        [text.person.born, show(dates, differs.birthDates)],
        [text.person.numbers, show(numbers, differs.identifiers)],
      ]}
    />
  )
}
