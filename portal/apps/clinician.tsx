/** A clinician lets an application read and write under her name, and chooses its patient if it needs one. */
import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import { listPatients, toHex, type ListedPatient } from 'stele'
import { approveAppAsClinician } from 'stele/portal'
import { useNetwork } from '../app/session.ts'
import { withPlaceNames } from '../chart/sources.ts'
import { PatientList } from '../clinician/patients.tsx'
import { personWords } from '../clinician/target.ts'
import { text } from '../text/staff/apps-staff.ts'
import { Button } from '../ui/button.tsx'
import { Loaded, useLoad } from '../ui/load.tsx'
import { Card, Note } from '../ui/page.tsx'
import { UserError } from '../ui/states.tsx'
import { Answer, Reads, Writes, type Asking } from './parts.tsx'
import { keptBy } from '../app/kept-by.ts'

export function ClinicianApproval(asking: Asking): JSX.Element {
  const { client, at, app } = asking
  const [kept, setKept] = useState(app.reads)
  const [writes, setWrites] = useState(app.writes ?? [])
  const [patient, setPatient] = useState<ListedPatient>()
  // Only an open chart shows whether several accounts agree on who the patient is.
  const network = useNetwork()
  const listed = withPlaceNames(network, patient?.accounts ?? [])
  const account = keptBy(network, at.member, listed, ({ source }) => source.member)[0] ?? listed[0]
  const mustChoose = app.patient === 'wanted' && patient === undefined
  const scopes = [...kept, ...writes].map(({ scope }) => scope)
  const isConfined = scopes.some((scope) => scope.startsWith('patient/'))
  async function approve(): Promise<{ readonly url: string }> {
    if (mustChoose) throw new UserError(text.chooseFirst)
    return approveAppAsClinician(client, at, {
      request: app.request,
      scope: [...app.context, ...scopes].join(' '),
      accounts: account ? [toHex(account.subject)] : [],
    })
  }
  return (
    <>
      {mustChoose && <Picker client={client} onChoose={setPatient} />}
      {patient && (
        <Card title={personWords(patient)} lead={text.onlyAt(account!.source.name)}>
          <Button onClick={() => setPatient(undefined)}>{text.another}</Button>
        </Card>
      )}
      <Card>
        {app.patient === 'launched' && <p>{text.launched}</p>}
        <Reads asked={app.reads} kept={kept} onChange={setKept} />
        <p>{isConfined ? text.onePatient : text.allPatients}</p>
        <Writes
          asked={app.writes ?? []}
          kept={writes}
          onChange={setWrites}
          hint={text.writesHint(at.name)}
        />
      </Card>
      <Note tone="warning">{text.underYourName(at.name)}</Note>
      <Answer {...asking} approve={approve} />
    </>
  )
}

function Picker(
  props: Pick<Asking, 'client'> & { readonly onChoose: (patient: ListedPatient) => void },
): JSX.Element {
  const { client, onChoose } = props
  const list = useLoad((signal) => listPatients(client, { signal }), [client])
  return (
    <Card title={text.choose} lead={text.chooseLead}>
      <Loaded load={list}>
        {({ patients }) => <PatientList patients={patients} onChoose={onChoose} />}
      </Loaded>
    </Card>
  )
}
