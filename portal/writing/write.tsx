/** Staff choose a patient of their own institution, and add a note, a letter or a scan. */
import type { JSX } from 'preact'
import { useLayoutEffect, useState } from 'preact/hooks'
import { SteleError } from 'stele'
import { DOCUMENT_LIMITS, findDocumentPatients } from 'stele/portal'
import type { AddedDocument, NamedPatient } from 'stele/portal'
import { differsFrom } from 'stele/summary'
import { useNetwork, useSession } from '../app/session.ts'
import { personWords } from '../clinician/target.ts'
import { isWorkStored, keep, kept, work } from '../resume/work.ts'
import { text as menu } from '../text/writing-menu.ts'
import { text } from '../text/staff/writing-staff.ts'
import { text as shared } from '../text/writing.ts'
import { Button } from '../ui/button.tsx'
import { ChangeStatus, useChange } from '../ui/change.tsx'
import { Field, Form, Select } from '../ui/form.tsx'
import { List, Row } from '../ui/list.tsx'
import { Card, Note, Page } from '../ui/page.tsx'
import { UserError } from '../ui/states.tsx'
import { origin, Withdraw, Withdrawn, type Writing } from './chart-actions.tsx'
import { isTyped, newDraft, saveDraft, type StaffDraft } from './drafts.ts'
import { DocumentFields, Saved } from './fields.tsx'
import { Discard, LostFiles, withoutAttached } from './kept-draft.tsx'
import { isOffice } from './roles.ts'

const drafts = kept('drafts')

type Choose = (patient: NamedPatient) => void

function explainLicence(error: unknown): never {
  const isUnlicensed = error instanceof SteleError && error.details['barred'] === 'licence'
  throw isUnlicensed ? new UserError(text.unlicensed, { cause: error }) : error
}

/** Starts with the patient of the chart that led here, or with the one before a lock. */
function startWriting(): Writing {
  const from = origin.get()
  return (from ? undefined : work.get().writing) ?? { from, patient: from?.patient }
}

export default function Write(): JSX.Element {
  const place = useNetwork().institution(useSession().staff!.member).name
  // The next visit, from the menu, must not start with this patient.
  const [start] = useState(startWriting)
  const { from } = start
  useLayoutEffect(() => {
    origin.set(undefined)
    return () => keep({ writing: undefined })
  }, [])
  const [patient, choose] = useState(start.patient)
  useLayoutEffect(() => keep({ writing: { from, patient } }), [patient])
  const isFromChart = patient !== undefined && patient.account === from?.patient?.account
  const unfinished = drafts.use().map((each) => each.patient)
  return (
    <Page
      key={patient}
      title={menu.addDocument}
      lead={text.lead(place)}
      {...(from && { back: from.path })}
    >
      {patient ? (
        <Card
          title={personWords(patient)}
          lead={patient.numbers.join(', ')}
          actions={<Button onClick={() => choose(undefined)}>{text.otherPatient}</Button>}
        >
          {from?.person && !isFromChart && differsFrom(from.person, patient) && (
            <Note tone="danger">{text.differs(personWords(from.person))}</Note>
          )}
          <Editor patient={patient} />
        </Card>
      ) : (
        <>
          {from && !from.patient && <Note>{text.elsewhere(place)}</Note>}
          <Finder onChoose={choose} />
          {unfinished.length > 0 && (
            <Card title={text.unfinished}>
              <Patients patients={unfinished} onChoose={choose} />
            </Card>
          )}
        </>
      )}
    </Page>
  )
}

function Patients(props: {
  readonly patients: readonly NamedPatient[]
  readonly onChoose: Choose
}): JSX.Element {
  return (
    <List>
      {props.patients.map((each) => (
        <Row
          key={each.account}
          icon="person"
          title={personWords(each)}
          detail={each.numbers.join(', ')}
          onClick={() => props.onChoose(each)}
        />
      ))}
    </List>
  )
}

function Finder({ onChoose }: { readonly onChoose: Choose }): JSX.Element {
  const session = useSession()
  const finding = useChange('read')
  const at = useNetwork().institution(session.staff!.member)
  const [words, setWords] = useState('')
  const [birthDate, setBirthDate] = useState('')
  const [found, setFound] = useState<readonly NamedPatient[]>([])
  async function find(): Promise<void> {
    const asked = { text: words, birthDate }
    const all = await findDocumentPatients(session.staff!.client, at, asked).catch(explainLicence)
    if (all.length === 0) throw new UserError(text.nobody(at.name))
    setFound(all)
  }
  const label = isOffice(session) ? text.nameOrNumber : text.number
  return (
    <Card title={text.whichPatient}>
      <Form onSubmit={() => finding.run(find)}>
        <Field label={label} required maxLength={200} value={words} onInput={setWords} />
        <Field label={text.birthDate} type="date" value={birthDate} onInput={setBirthDate} />
        <Button submit icon="search" busy={finding.isPending}>
          {text.find}
        </Button>
        <ChangeStatus change={finding} pending={text.finding} />
      </Form>
      {finding.state === 'final' && <Patients patients={found} onChoose={onChoose} />}
    </Card>
  )
}

function Editor({ patient }: { readonly patient: NamedPatient }): JSX.Element {
  const network = useNetwork()
  const session = useSession()
  const saving = useChange()
  const [added, setAdded] = useState<AddedDocument | 'withdrawn'>()
  const isOwn = (each: StaffDraft): boolean => each.patient.account === patient.account
  const draft = drafts.use().find(isOwn) ?? {
    ...newDraft(isOffice(session) ? 'scan' : 'note'),
    patient,
    changedMs: Date.now(),
    lostFiles: [],
  }
  const others = (): StaffDraft[] => drafts.get().filter((each) => !isOwn(each))
  function change(part: Partial<StaffDraft>): void {
    const attached = (part.files ?? []).filter((file) => !draft.files.includes(file))
    const lostFiles = withoutAttached(draft.lostFiles, attached)
    drafts.set([{ ...draft, lostFiles, ...part, changedMs: Date.now() }, ...others()])
  }
  const isStored = isWorkStored.use()
  async function save(): Promise<void> {
    // A limit on the field would cut a pasted text short without a word.
    if (draft.body.length > DOCUMENT_LIMITS.textMax) throw new UserError(text.tooLong)
    if (draft.lostFiles.length > 0) throw new UserError(text.needsLostFiles)
    setAdded(await saveDraft(network, session.staff!, patient.account, draft).catch(explainLicence))
    drafts.set(drafts.get().filter((each) => each !== draft))
  }
  if (added !== undefined) {
    return (
      <>
        {added === 'withdrawn' ? <Withdrawn /> : <Saved added={added} />}
        <div class="actions">
          <Button onClick={() => setAdded(undefined)}>{shared.another}</Button>
          {added !== 'withdrawn' && (
            <Withdraw address={added} onDone={() => setAdded('withdrawn')} />
          )}
        </div>
      </>
    )
  }
  // A scan has no text, so choosing it would drop what is typed.
  const kinds = (['note', 'letter', 'scan'] as const)
    .filter((kind) => kind !== 'scan' || draft.body.trim() === '')
    .map((value) => ({ value, label: text.kinds[value] }))
  return (
    <Form onSubmit={() => saving.run(save)}>
      <DocumentFields draft={draft} isLocked={saving.isPending} onChange={change}>
        {!isOffice(session) && (
          <Select
            label={text.kind}
            options={kinds}
            value={draft.kind}
            onChange={(kind) => change({ kind })}
          />
        )}
        {isTyped(draft) && (
          <Field
            label={text.body}
            hint={text.bodyHint}
            type="multiline"
            value={draft.body}
            onInput={(body) => change({ body })}
          />
        )}
      </DocumentFields>
      <LostFiles names={draft.lostFiles} onChange={(lostFiles) => change({ lostFiles })} />
      {!isStored && <Note tone="warning">{text.notKept}</Note>}
      <ChangeStatus change={saving} pending={shared.saving} />
      <div class="actions">
        <Button kind="primary" submit busy={saving.isPending}>
          {text.saveFor(patient.name || personWords(patient))}
        </Button>
        {drafts.get().some(isOwn) && !saving.isPending && (
          <Discard onDiscard={() => drafts.set(others())} />
        )}
      </div>
    </Form>
  )
}
