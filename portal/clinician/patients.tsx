/** A clinician's first screen: the box, her recent charts, and the people who share with her by name. */
import type { JSX } from 'preact'
import { useEffect, useState } from 'preact/hooks'
import { listPatients, toHex } from 'stele'
import type { ListedPatient } from 'stele'
import { markPatients, type NewsStatus } from 'stele/portal'
import { dayWords, foldedWords, joined } from 'stele/summary'
import { useNetwork, useSession } from '../app/session.ts'
import { withPlaceNames } from '../chart/sources.ts'
import { text } from '../text/staff/clinician.ts'
import { text as newsText } from '../text/staff/news.ts'
import { Button } from '../ui/button.tsx'
import { Field } from '../ui/form.tsx'
import { List, Row } from '../ui/list.tsx'
import { Loaded, useLoad } from '../ui/load.tsx'
import { Card, Note, Page } from '../ui/page.tsx'
import { Empty } from '../ui/states.tsx'
import { ownOpenings } from './chart-news.ts'
import { EarlierAccount } from './earlier-account.tsx'
import { FindBox } from './find-box.tsx'
import { NewsMark } from './news-mark.tsx'
import { choosePatient } from './open-chart.ts'
import { RecentCharts } from './recent-charts.tsx'
import { bornWords, idsOf, placesOf } from './target.ts'
import { isClinician } from './roles.ts'

const PAGE = 50
/** A list up to this length is read at a glance, and needs no filter. */
const SHORT_LIST = 10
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
  const hasAnswer = list.value !== undefined || list.error !== undefined
  return (
    <Page title={text.patients} lead={text.patientsLead}>
      <EarlierAccount />
      {session.purposes?.length === 0 && <Note tone="warning">{text.notAllowed}</Note>}
      {isClinician(session) && <FindBox />}
      {isClinician(session) && hasAnswer && <RecentCharts except={list.value?.patients ?? []} />}
      <Loaded load={list}>
        {({ patients, unreadable }) => (
          <>
            {unreadable > 0 && <Note tone="warning">{text.unreadable(unreadable)}</Note>}
            <Card title={text.ownList}>
              {patients.length > 0 ? (
                <MarkedList patients={patients} />
              ) : (
                <Empty icon="people" title={text.noPatients}>
                  {isClinician(session) && <Button to="/ask">{text.ask}</Button>}
                </Empty>
              )}
            </Card>
          </>
        )}
      </Loaded>
      {isClinician(session) && <p class="muted">{text.notListed}</p>}
    </Page>
  )
}

/** Marks the patients who have news, and checks again a while after each answer. */
function MarkedList({ patients }: { readonly patients: readonly ListedPatient[] }): JSX.Element {
  const network = useNetwork()
  const staff = useSession().staff!
  const check = useLoad(
    async (signal): Promise<Marks> => {
      const openings = await ownOpenings(network, staff, signal)
      const statuses = await markPatients(staff.client, openings, patients, { signal })
      return new Map(patients.map((patient, at) => [idsOf(patient), statuses[at]!]))
    },
    [staff, patients.map(idsOf).join(' ')],
  )
  const hasFailed = check.error !== undefined
  const [isUnsure, setUnsure] = useState(false)
  useEffect(() => {
    if (!hasFailed && check.value === undefined) return undefined
    const timer = setTimeout(check.reload, RELOAD_MS)
    return () => clearTimeout(timer)
  }, [check.value, hasFailed])
  // A retry clears the error at once, and the warning must stay until it has succeeded.
  useEffect(() => setUnsure(false), [check.value])
  useEffect(() => setUnsure((before) => before || hasFailed), [hasFailed])
  return (
    <>
      <div role="status" class="status">
        {isUnsure && <Note tone="warning">{newsText.marksFailed}</Note>}
      </div>
      <PatientList patients={patients} marks={check.value} />
      {!isUnsure && check.value === undefined && <p class="muted">{newsText.marksPending}</p>}
    </>
  )
}

/** By `idsOf`. */
type Marks = ReadonlyMap<string, NewsStatus>

/** Without it, choosing a patient opens the chart. */
type Choosing = { readonly onChoose?: ((patient: ListedPatient) => void) | undefined }

export function PatientList(
  props: Choosing & {
    readonly patients: readonly ListedPatient[]
    readonly marks?: Marks | undefined
  },
): JSX.Element {
  const { patients, marks, onChoose } = props
  const [query, setQuery] = useState('')
  const [shown, setShown] = useState(PAGE)
  const words = foldedWords(query)
  const matching = patients.filter(({ name, birthDate }) => {
    const own = foldedWords(`${name} ${birthDate} ${bornWords(birthDate)}`)
    return words.every((word) => own.some((each) => each.startsWith(word)))
  })
  // A mark on a later page would go unseen, so a long list has the patients with news first.
  const hasNews = (patient: ListedPatient): number => Number(marks?.get(idsOf(patient)) === 'news')
  if (patients.length > PAGE) matching.sort((a, b) => hasNews(b) - hasNews(a))
  return (
    <>
      {(patients.length > SHORT_LIST || query !== '') && (
        <Field type="search" label={text.filter} value={query} onInput={setQuery} />
      )}
      {matching.length === 0 && <Empty icon="search" title={text.noMatch} />}
      <List>
        {matching.slice(0, shown).map((patient) => (
          <PatientRow
            key={toHex(patient.accounts[0]!.subject)}
            {...patient}
            status={marks?.get(idsOf(patient))}
            onChoose={onChoose}
          />
        ))}
      </List>
      {matching.length > shown && (
        <Button onClick={() => setShown(shown + PAGE)}>{text.showMore}</Button>
      )}
      <p class="muted">{text.unverified}</p>
    </>
  )
}

function PatientRow(
  props: ListedPatient & Choosing & { readonly status: NewsStatus | undefined },
): JSX.Element {
  const { onChoose, status, ...patient } = props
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
      title={
        <>
          <bdi>{name || text.noName}</bdi> <NewsMark status={status} />
        </>
      }
      detail={joined(detail, ' · ')}
      onClick={() =>
        onChoose
          ? onChoose(patient)
          : choosePatient('/patients', { accounts, note: { name, birthDate } })
      }
    />
  )
}
