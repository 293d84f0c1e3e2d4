/** Finds the patient who gets a pack, and shows who she is. */
import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import { errorCode, findDrugPatients, type DrugPatient } from 'stele/portal'
import { dateWords } from 'stele/summary'
import { useStaff } from '../../../../portal/institution/use-staff.ts'
import { text } from '../../../../portal/text/add-ons/pharmacy.ts'
import { Button } from '../../../../portal/ui/button.tsx'
import { Field, Form } from '../../../../portal/ui/form.tsx'
import { List, Row } from '../../../../portal/ui/list.tsx'
import { Loaded, useLoad } from '../../../../portal/ui/load.tsx'
import { Card, Note } from '../../../../portal/ui/page.tsx'
import { UserError } from '../../../../portal/ui/states.tsx'

export const nameOf = ({ name }: DrugPatient): string => name || text.noName

const bornOf = ({ birthDate }: DrugPatient): string => dateWords(birthDate) || text.missing

export const detailsOf = (patient: DrugPatient): string =>
  [text.born(bornOf(patient)), ...patient.numbers, patient.deceased && text.deceased]
    .filter(Boolean)
    .join(' · ')

function explained(error: unknown): never {
  const isNoPharmacy = errorCode(error) === 'DRUG_ROLE_INVALID'
  throw isNoPharmacy ? new UserError(text.notReady['no pharmacy'].join(' ')) : error
}

export function FindPatient(props: {
  readonly onChoose: (patient: DrugPatient) => void
}): JSX.Element {
  const { client, at } = useStaff()
  const [typed, setTyped] = useState('')
  const [born, setBorn] = useState('')
  const [asked, setAsked] = useState<{ patient: string; born?: string }>()
  const found = useLoad(
    async () => asked && (await findDrugPatients(client, at, asked).catch(explained)).patients,
    [asked],
  )
  const submit = (): void =>
    setAsked(typed.trim() === '' ? undefined : { patient: typed, ...(born && { born }) })
  const show = (patients: readonly DrugPatient[]): JSX.Element =>
    patients.length === 0 ? (
      <Note tone="warning">{asked?.born ? text.nobodyBorn : text.nobody}</Note>
    ) : (
      <>
        <p>{text.choose}</p>
        <List>
          {patients.map((patient) => (
            <Row
              key={patient.account}
              avatar={nameOf(patient)}
              title={nameOf(patient)}
              detail={detailsOf(patient)}
              onClick={() => props.onChoose(patient)}
            />
          ))}
        </List>
      </>
    )
  return (
    <Card title={text.who}>
      <Form onSubmit={submit}>
        <Field label={text.findLabel} value={typed} onInput={setTyped} maxLength={200} required />
        <Field
          type="date"
          label={text.birthDate}
          hint={text.birthDateHint}
          value={born}
          onInput={setBorn}
        />
        <div class="actions">
          <Button kind="primary" icon="search" submit>
            {text.find}
          </Button>
        </div>
      </Form>
      <div aria-live="polite" class="stack tight">
        {asked && <Loaded load={found}>{(patients) => patients && show(patients)}</Loaded>}
      </div>
    </Card>
  )
}

export function ChosenPatient(props: {
  readonly patient: DrugPatient
  readonly onChange: () => void
}): JSX.Element {
  const { patient, onChange } = props
  return (
    <Card title={nameOf(patient)} actions={<Button onClick={onChange}>{text.otherPatient}</Button>}>
      <p>
        {text.born(bornOf(patient))}
        <br />
        {text.number}: {patient.numbers.join(', ') || text.missing}
      </p>
      {patient.deceased && <Note tone="danger">{text.deceasedWarning}</Note>}
    </Card>
  )
}
