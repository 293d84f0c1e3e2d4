/** One participant's forms: those that the protocol defines, and those that are stored. */
import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import { errorCode, findTrialForm, getTrialForms } from 'stele/portal'
import type { StoredTrialForm, TrialDetails, TrialPatient } from 'stele/portal'
import { useNetwork, useSession } from '../../../portal/app/session.ts'
import { text } from '../../../portal/text/add-ons/trial-site.ts'
import { Button } from '../../../portal/ui/button.tsx'
import { List, Row } from '../../../portal/ui/list.tsx'
import { Loaded, useLoad } from '../../../portal/ui/load.tsx'
import { Badge, Card, Note, Page } from '../../../portal/ui/page.tsx'
import { UserError } from '../../../portal/ui/states.tsx'
import { formatVisit } from './draft.ts'
import { EntryForm } from './entry-form.tsx'

interface Props {
  readonly trial: TrialDetails
  readonly patient: TrialPatient
  readonly reloadTrial: () => void
  readonly back: () => void
}

export function Participant({ trial, patient, reloadTrial, back }: Props): JSX.Element {
  const { institution } = useNetwork()
  const { client, member } = useSession().staff!
  /** The form that is open. It has no name yet if it is one that the protocol does not define. */
  const [editing, edit] = useState<{ name: string | undefined }>()
  /** Each return from a form reads the stored ones anew, so that no correction starts from old values. */
  const [returned, setReturned] = useState<{ saved?: string | undefined }>({})
  const load = useLoad(
    () =>
      getTrialForms(client, institution(member), { trial: trial.id, patient }).catch(
        (error: unknown) => {
          const code = errorCode(error)
          if (code === 'TRIAL_PATIENT_NOT_FOUND') throw new UserError(text.noPatient)
          throw code === 'TRIAL_REFUSED' ? new UserError(text.locked) : error
        },
      ),
    [client, trial.id, patient, returned],
  )
  const enrolled = load.value?.state === 'enrolled' ? load.value : undefined
  const number = enrolled?.participant ?? (typeof patient === 'number' ? patient : undefined)
  const known = trial.own.find((each) => each.number === number)?.name ?? undefined
  const who = [known, typeof patient === 'string' && patient, number && text.participant(number)]
  const [title, ...lead] = [...who, trial.name].filter((each) => typeof each === 'string')

  if (editing !== undefined && enrolled !== undefined) {
    const close = (saved?: string): void => {
      edit(undefined)
      setReturned({ saved })
      reloadTrial()
    }
    const shared = { trial, patient, close, who: [title, ...lead].join(' · ') }
    return <EntryForm {...shared} name={editing.name} forms={enrolled.forms} />
  }
  return (
    <Page title={title!} tabTitle={text.forms} lead={lead.join(' · ')} back={back}>
      <div role="status" class="status">
        {returned.saved && load.value && <Note tone="good">{returned.saved}</Note>}
      </div>
      <Loaded load={load}>
        {(found) =>
          found.state === 'enrolled' ? (
            <Forms trial={trial} stored={found.forms} open={(name) => edit({ name })} />
          ) : (
            <Note tone="warning">{text.noEntry[found.state]}</Note>
          )
        }
      </Loaded>
    </Page>
  )
}

function Forms(props: {
  readonly trial: TrialDetails
  readonly stored: readonly StoredTrialForm[]
  readonly open: (name?: string) => void
}): JSX.Element {
  const { trial, stored, open } = props
  const defined = (trial.protocol?.forms ?? []).map(({ name }) => name.toLowerCase())
  const names = [...new Set([...defined, ...stored.map(({ form }) => form)])]
  const rowOf = (name: string): JSX.Element => {
    const entry = stored.find(({ form }) => form === name)
    return (
      <Row
        key={name}
        title={findTrialForm(trial.protocol, name)?.title ?? name}
        detail={entry?.content && text.visitOn(formatVisit(entry.content.visitMs))}
        aside={
          entry === undefined ? (
            <Badge>{text.notEntered}</Badge>
          ) : (
            <Badge tone="good">{entry.revision === 1 ? text.entered : text.corrected}</Badge>
          )
        }
        onClick={() => open(name)}
      />
    )
  }
  return (
    <Card title={text.forms} lead={names.length > 0 ? text.formsHint : text.noForms}>
      {names.length > 0 && <List>{names.map(rowOf)}</List>}
      <div class="actions">
        <Button onClick={() => open()}>{names.length > 0 ? text.otherForm : text.newForm}</Button>
      </div>
    </Card>
  )
}
