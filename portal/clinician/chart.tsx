/** Asks why a chart is opened, and then shows it, or why it is closed. */
import type { JSX } from 'preact'
import { useEffect, useState } from 'preact/hooks'
import { toHex } from 'stele'
import { PURPOSE_WORDS } from 'stele/portal'
import { navigate, usePath } from '../app/router.ts'
import { useNetwork, useSession } from '../app/session.ts'
import { useShown } from '../chart/held-chart.ts'
import { work } from '../resume/work.ts'
import { text as chartText } from '../text/chart/chart.ts'
import { text } from '../text/staff/clinician.ts'
import { text as newsText } from '../text/staff/news.ts'
import { Button } from '../ui/button.tsx'
import { ChangeStatus, useChange } from '../ui/change.tsx'
import { Form } from '../ui/form.tsx'
import { List, Row } from '../ui/list.tsx'
import { Loaded, useLoad } from '../ui/load.tsx'
import { Card, Note, Page } from '../ui/page.tsx'
import { Problem } from '../ui/states.tsx'
import { emergencyTarget } from './emergency.ts'
import { firstUse, NotAllowed, UseFields } from './fields.tsx'
import { openChart, readChosen, resetChart, restoreChart, type OpenChart } from './open-chart.ts'
import { PatientChart } from './patient-chart.tsx'
import { isClinician, mayBreakGlass } from './roles.ts'
import { personWords, placesOf, type RequestedPatient, type Use } from './target.ts'
import { useChartPurposes } from './purposes.ts'

type Props = OpenChart & { readonly back: string }

/** Returns the function that reads the chosen chart. */
function useReadChosen(): (use: Use) => Promise<void> {
  const reader = { network: useNetwork(), session: useSession() }
  return (use) => readChosen(reader, use)
}

export default function Chart(): JSX.Element | null {
  // This runs once, before the first drawing, which would otherwise leave the screen.
  useState(restoreChart)
  const open = openChart.use()
  const [back] = useState(usePath().replace(/\/chart$/, ''))
  useEffect(() => {
    if (open === undefined) navigate(back, { replace: true })
  }, [open])
  if (open === undefined) return null
  if (open.state === 'chosen') return <Purpose {...open} back={back} />
  if (open.state === 'linked' || open.state === 'restored') return <Opening {...open} back={back} />
  if (open.state === 'ambiguous') return <Candidates {...open} back={back} />
  return open.state === 'open' ? <Opened {...open} back={back} /> : <Closed {...open} back={back} />
}

function Patient({ target }: { readonly target: RequestedPatient }): JSX.Element {
  const places = text.recordsAt(placesOf(target.accounts))
  return (
    <List>
      <Row
        icon="person"
        title={target.note ? personWords(target.note) : places}
        detail={target.note && places}
      />
    </List>
  )
}

function Purpose(props: Props): JSX.Element {
  const load = useChartPurposes(props.target)
  return (
    <Page title={text.openTitle} lead={text.openLead} back={props.back}>
      <Card>
        <Patient target={props.target} />
        <Loaded load={load}>
          {(purposes) =>
            purposes.length === 0 ? <NotAllowed /> : <OpenForm {...props} purposes={purposes} />
          }
        </Loaded>
      </Card>
    </Page>
  )
}

function OpenForm(props: Props & { readonly purposes: readonly Use['purpose'][] }): JSX.Element {
  const { purposes, error } = props
  const read = useReadChosen()
  const [use, setUse] = useState(firstUse(purposes, props.use))
  const opening = useChange('read')
  return (
    <Form onSubmit={() => opening.run(() => read(use))}>
      <UseFields use={use} purposes={purposes} onChange={setUse} />
      {error !== undefined && !opening.isPending && <Problem error={error} />}
      <ChangeStatus change={opening} pending={text.opening} />
      <Button kind="primary" submit busy={opening.isPending}>
        {text.open}
      </Button>
    </Form>
  )
}

/** Reads a chart whose purpose is known. It names nobody before the ledger has decided. */
function Opening({ target, use, back }: Props): JSX.Element {
  const read = useReadChosen()
  const reading = useLoad(() => read(use!), [target])
  return (
    <Page title={text.chart} back={back}>
      <Loaded load={reading} label={text.opening}>
        {() => null}
      </Loaded>
    </Page>
  )
}

function Candidates({ target, use, candidates, back }: Props): JSX.Element {
  return (
    <Page title={text.whichOfLink} back={back}>
      <Card title={text.resultFor(target.link!.number)}>
        <Note tone="danger">{text.severalOfLink}</Note>
        <List>
          {candidates!.map(({ account, person }) => (
            <Row
              key={toHex(account.subject)}
              icon="person"
              title={person ? personWords(person) : text.nameUnread}
              detail={text.recordsAt(account.source.name)}
              onClick={() =>
                resetChart({ target: { ...target, accounts: [account] }, use, state: 'linked' })
              }
            />
          ))}
        </List>
      </Card>
    </Page>
  )
}

function Opened(props: Props): JSX.Element {
  const { target, use, ended = [], isChanged, isUnfollowed, news, back } = props
  const chart = useShown(props.chart!)
  const read = useReadChosen()
  const refreshing = useChange('read')
  const actions = (
    <>
      <Button
        busy={refreshing.isPending || chart.isLoading === true}
        onClick={() => refreshing.run(() => read(use!))}
      >
        {chartText.refresh}
      </Button>
      <Button kind="quiet" onClick={() => resetChart()}>
        {text.closeChart}
      </Button>
    </>
  )
  const notices = (
    <div role="status" class="status stack">
      {ended.length > 0 && <Note tone="warning">{text.endedAt(placesOf(ended))}</Note>}
      {isChanged && <Note>{text.changed}</Note>}
      {news === 'unknown' && <Note tone="warning">{newsText.unknown}</Note>}
      {isUnfollowed && <Note tone="warning">{text.notFollowing}</Note>}
    </div>
  )
  return (
    <PatientChart
      hasApps
      {...{ target, chart, back, actions, notices }}
      news={
        typeof news === 'object'
          ? { found: news, purpose: use!.purpose, isStale: isChanged === true }
          : undefined
      }
    >
      <ChangeStatus change={refreshing} pending={chartText.refreshing} />
      {target.link && work.get().drafts.length > 0 && <Note>{text.draftWaits}</Note>}
      <p class="muted">
        {target.link && `${text.openedByLink(target.link.number)} `}
        {text.openedFor(PURPOSE_WORDS[use!.purpose])}{' '}
        {target.hits ? text.onlyHits : text.mayBePartial}
      </p>
    </PatientChart>
  )
}

function Closed({ target, state, use, back }: Props): JSX.Element {
  const isRefused = state === 'refused'
  const session = useSession()
  return (
    <Page title={isRefused ? text.refusedTitle : text.endedTitle} back={back}>
      <Card>
        <Patient target={target} />
        <Note tone="warning">{isRefused ? text.refused : text.ended}</Note>
        {isClinician(session) && (
          <div class="actions">
            <Button kind="primary" to="/ask">
              {text.ask}
            </Button>
            <Button onClick={() => resetChart({ target, use, state: 'chosen' })}>
              {text.tryAgain}
            </Button>
            {mayBreakGlass(session) && (
              <Button
                icon="emergency"
                to="/break-glass"
                onClick={() => emergencyTarget.set(target)}
              >
                {text.emergencyAccess}
              </Button>
            )}
          </div>
        )}
      </Card>
    </Page>
  )
}
