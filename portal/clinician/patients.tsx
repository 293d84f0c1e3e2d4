/** The people who share their records with this clinician. */
import type { JSX } from 'preact'
import { useEffect, useState } from 'preact/hooks'
import { listPatients, toHex } from 'stele'
import type { ListedPatient } from 'stele'
import { dayWords, foldedWords, joined } from 'stele/summary'
import { useNetwork, useSession } from '../app/session.ts'
import { withPlaceNames } from '../chart/sources.ts'
import { text } from '../text/staff/clinician.ts'
import { Button } from '../ui/button.tsx'
import { Field } from '../ui/form.tsx'
import { List, Row } from '../ui/list.tsx'
import { Loaded, useLoad } from '../ui/load.tsx'
import { Card, Note, Page } from '../ui/page.tsx'
import { Empty } from '../ui/states.tsx'
import { EarlierAccount } from './earlier-account.tsx'
import { choosePatient } from './open-chart.ts'
import { bornWords, placesOf } from './target.ts'
import { isClinician } from './roles.ts'

const PAGE = 50
const RELOAD_MS = 10_000

export default function Patients(): JSX.Element {
  const session = useSession()
  const { client } = session.staff!
  const list = useLoad((signal) => listPatients(client, { signal }), [client])
  useEffect(() => {
    // Listing makes no audit entry. The timer starts once the last list has come.
    const timer = list.value && setTimeout(list.reload, RELOAD_MS)
    return () => clearTimeout(timer)
  }, [list.value])
  return (
    <Page title={text.patients} lead={text.patientsLead}>
      <EarlierAccount />
      {session.purposes?.length === 0 && <Note tone="warning">{text.notAllowed}</Note>}
      <Loaded load={list}>
        {({ patients, unreadable }) => (
          <>
            {unreadable > 0 && <Note tone="warning">{text.unreadable(unreadable)}</Note>}
            <Card>
              {patients.length > 0 ? (
                <PatientList patients={patients} />
              ) : (
                <Empty icon="people" title={text.noPatients}>
                  {isClinician(session) && <Button to="/ask">{text.ask}</Button>}
                </Empty>
              )}
            </Card>
          </>
        )}
      </Loaded>
      {isClinician(session) && (
        <div class="actions">
          <p class="muted">{text.notListed}</p>
          <Button to="/find">{text.find}</Button>
        </div>
      )}
    </Page>
  )
}

/** Without it, choosing a patient opens the chart. */
type Choosing = { readonly onChoose?: ((patient: ListedPatient) => void) | undefined }

export function PatientList(
  props: Choosing & { readonly patients: readonly ListedPatient[] },
): JSX.Element {
  const { patients, onChoose } = props
  const [query, setQuery] = useState('')
  const [shown, setShown] = useState(PAGE)
  const words = foldedWords(query)
  const matching = patients.filter(({ name, birthDate }) => {
    const own = foldedWords(`${name} ${birthDate} ${bornWords(birthDate)}`)
    return words.every((word) => own.some((each) => each.startsWith(word)))
  })
  return (
    <>
      <Field type="search" label={text.filter} value={query} onInput={setQuery} />
      {matching.length === 0 && <Empty icon="search" title={text.noMatch} />}
      <List>
        {matching.slice(0, shown).map((patient) => (
          <PatientRow key={toHex(patient.accounts[0]!.subject)} {...patient} onChoose={onChoose} />
        ))}
      </List>
      {matching.length > shown && (
        <Button onClick={() => setShown(shown + PAGE)}>{text.showMore}</Button>
      )}
      <p class="muted">{text.unverified}</p>
    </>
  )
}

function PatientRow({ onChoose, ...patient }: ListedPatient & Choosing): JSX.Element {
  const { name, birthDate, unconfirmed } = patient
  const accounts = withPlaceNames(useNetwork(), patient.accounts)
  // A consent ends at the first instant after its last day.
  const lastDay = Math.max(...accounts.map(({ until }) => until)) - 1
  const detail = [
    bornWords(birthDate),
    placesOf(accounts),
    text.sharedUntil(dayWords(lastDay)),
    unconfirmed > 0 ? text.unconfirmed(unconfirmed) : '',
  ]
  return (
    <Row
      avatar={name}
      title={<bdi>{name || text.noName}</bdi>}
      detail={joined(detail, ' · ')}
      onClick={() =>
        onChoose
          ? onChoose(patient)
          : choosePatient('/patients', { accounts, note: { name, birthDate } })
      }
    />
  )
}
