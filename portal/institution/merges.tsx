/** Compares two patients, merges them, and undoes a merge. */
import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import { comparePatients, findOwnPatients, listPatientMerges } from 'stele/portal'
import { mergePatients, unmergePatients } from 'stele/portal'
import type {
  ComparedPatients,
  OwnPatient,
  PatientDetails,
  PatientMerge,
  PatientPair,
} from 'stele/portal'
import { dateWords } from 'stele/summary'
import { text } from '../text/staff/patient-merges.ts'
import { Button } from '../ui/button.tsx'
import { ChangeStatus, useChange } from '../ui/change.tsx'
import { Dialog } from '../ui/dialog.tsx'
import { Choice, Field, Form } from '../ui/form.tsx'
import { formatDate } from '../ui/format.ts'
import { List, Row, Table } from '../ui/list.tsx'
import { Loaded, useLoad } from '../ui/load.tsx'
import { Card, Note, Page } from '../ui/page.tsx'
import { Empty } from '../ui/states.tsx'
import { SuggestedMerges } from './suggested-merges.tsx'
import { explainWith, useStaff } from './use-staff.ts'
import { ErasureReviews } from './erasure-reviews.tsx'

const CONTACT_FIELDS = ['sex', 'address', 'phone'] as const
const explain = explainWith(text.refused)

export default function Merges(): JSX.Element {
  const { client, at } = useStaff()
  const [from, setFrom] = useState('')
  const [into, setInto] = useState('')
  const [shown, show] = useState<ComparedPatients>()
  const [done, setDone] = useState<ComparedPatients>()
  const comparing = useChange('read')
  const list = useLoad(() => listPatientMerges(client, at), [client, done])
  const compare = (pair: PatientPair): Promise<boolean> =>
    comparing.run(() => comparePatients(client, at, pair).then(show, explain))
  const rowOf = (merge: PatientMerge): JSX.Element => {
    const title = text.pair(
      merge.from.names[0] ?? text.unnamed,
      merge.into.names[0] ?? text.unnamed,
    )
    const actions = merge.actions.map(({ action, by, timeMs }) =>
      text.action(action, by.name, formatDate(timeMs)),
    )
    const undo = (
      <Button kind="quiet" label={text.undoOf(title)} onClick={() => show(merge)}>
        {text.undo}
      </Button>
    )
    return (
      <Row
        key={merge.from.account + merge.into.account}
        title={title}
        detail={[text.states[merge.state], ...actions].join(' · ')}
        aside={merge.state !== 'separate' && undo}
      >
        {merge.keptRefusals > 0 && <Note tone="warning">{text.kept}</Note>}
      </Row>
    )
  }
  return (
    <Page title={text.title} lead={text.lead}>
      <ErasureReviews />
      <Card>
        <Picker label={text.sides.from} value={from} onChange={setFrom} />
        <Picker label={text.sides.into} value={into} onChange={setInto} />
        {from && into && (
          <Button kind="primary" busy={comparing.isPending} onClick={() => compare({ from, into })}>
            {text.compare}
          </Button>
        )}
        <ChangeStatus change={comparing} />
      </Card>
      <div role="status">{done && <Note tone="good">{text.done[done.state]}</Note>}</div>
      <SuggestedMerges lastChange={done} onCompare={compare} />
      <Card title={text.recent} lead={text.recentLead}>
        <Loaded load={list}>
          {(all) =>
            all.length === 0 ? (
              <Empty icon="inbox" title={text.none} />
            ) : (
              <List>{all.map(rowOf)}</List>
            )
          }
        </Loaded>
      </Card>
      {shown && <Confirm pair={shown} onDone={setDone} onClose={() => show(undefined)} />}
    </Page>
  )
}

function Picker(props: {
  readonly label: string
  readonly value: string
  readonly onChange: (account: string) => void
}): JSX.Element {
  const { label, value, onChange } = props
  const { client, at } = useStaff()
  const [typed, setTyped] = useState('')
  const [found, setFound] = useState<readonly OwnPatient[]>([])
  const searching = useChange('read')
  async function search(): Promise<void> {
    onChange('')
    const patients = await findOwnPatients(client, at, typed)
    setFound(patients)
    if (patients.length === 1) onChange(patients[0]!.account)
  }
  const options = found.map(({ account, name, birthDate }) => ({
    value: account,
    label: name || text.unnamed,
    hint: dateWords(birthDate),
  }))
  return (
    <Form onSubmit={() => searching.run(search)}>
      <Field
        type="search"
        label={label}
        hint={text.hint}
        value={typed}
        onInput={setTyped}
        maxLength={200}
        required
      />
      <Button icon="search" label={text.searchFor(label)} submit>
        {text.search}
      </Button>
      <ChangeStatus change={searching} pending={text.search} />
      {searching.state === 'final' && found.length === 0 && <Note>{text.nobody}</Note>}
      {found.length > 0 && <Choice label={text.which} {...{ options, value, onChange }} />}
    </Form>
  )
}

function Confirm(props: {
  readonly pair: ComparedPatients
  readonly onDone: (result: ComparedPatients) => void
  readonly onClose: () => void
}): JSX.Element {
  const { from, into, state } = props.pair
  const { client, at } = useStaff()
  const change = useChange()
  const action = state === 'separate' ? 'merge' : 'unmerge'
  async function confirm(): Promise<void> {
    const send = action === 'merge' ? mergePatients : unmergePatients
    props.onDone(await send(client, at, { from: from.account, into: into.account }).catch(explain))
    props.onClose()
  }
  const row = (label: string, of: (patient: PatientDetails) => readonly string[]): string[] => [
    label,
    of(from).join('; '),
    of(into).join('; '),
  ]
  const contactRows = (from.contact || into.contact ? CONTACT_FIELDS : []).map((field) =>
    row(text.fields[field], ({ contact }) => [contact?.[field] || text.notShown]),
  )
  const sexes = [from.contact?.sex, into.contact?.sex]
  const hasOtherSex = sexes.includes('male') && sexes.includes('female')
  const differs = (['names', 'birthDates'] as const).some(
    (field) => !from[field].some((each) => into[field].includes(each)),
  )
  return (
    <Dialog title={text.question[action]} onClose={props.onClose}>
      <Table
        label={text.compare}
        columns={[text.fields.detail, text.sides.from, text.sides.into]}
        rows={[
          row(text.fields.names, ({ names }) => names),
          row(text.fields.born, ({ birthDates }) => birthDates.map((date) => dateWords(date))),
          ...contactRows,
          row(text.fields.numbers, ({ identifiers }) => identifiers.map(({ value }) => value)),
          row(text.fields.deceased, ({ deceased }) => [deceased ? text.yes : text.no]),
        ]}
      />
      {action === 'merge' && differs && <Note tone="warning">{text.differs}</Note>}
      {action === 'merge' && hasOtherSex && <Note tone="warning">{text.otherSex}</Note>}
      <p>{text.effect[action]}</p>
      <div class="actions">
        <Button kind="primary" busy={change.isPending} onClick={() => change.run(confirm)}>
          {text.confirm[action]}
        </Button>
        <Button onClick={props.onClose}>{text.cancel}</Button>
      </div>
      <ChangeStatus change={change} />
    </Dialog>
  )
}
