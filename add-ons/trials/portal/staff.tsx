/** The institution's trials. A site's staff work with its participants, and researchers get the report. */
import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import { getTrial, getTrialReport, isTrialResearcher, listTrials } from 'stele/portal'
import type { OutcomeChange, TrialPatient, TrialReport, TrialSummary } from 'stele/portal'
import { useNetwork, useSession } from '../../../portal/app/session.ts'
import { text as common } from '../../../portal/text/common.ts'
import { staff as text } from '../../../portal/text/add-ons/trials.ts'
import { Button } from '../../../portal/ui/button.tsx'
import { formatDate, formatMoment, joinWords } from '../../../portal/ui/format.ts'
import { List, Row } from '../../../portal/ui/list.tsx'
import { Loaded, useLoad } from '../../../portal/ui/load.tsx'
import { Badge, Card, Facts, Note, Page } from '../../../portal/ui/page.tsx'
import { Empty } from '../../../portal/ui/states.tsx'
import { Participant } from './participant.tsx'
import { Site } from './site.tsx'

export default function Trials(): JSX.Element {
  const { institution } = useNetwork()
  const staff = useSession().staff!
  const { client, member } = staff
  const load = useLoad(() => listTrials(client, institution(member)), [client])
  const [chosen, choose] = useState<TrialSummary>()
  if (chosen !== undefined) return <TrialPage trial={chosen} back={() => choose(undefined)} />
  const rowOf = (trial: TrialSummary): JSX.Element => (
    <Row
      key={trial.id}
      title={trial.title ?? text.noProtocol}
      detail={[trial.name, institution(trial.sponsor).name].filter(Boolean).join(', ')}
      aside={<Badge>{trial.lockedMs === null ? text.open : text.locked}</Badge>}
      onClick={() => choose(trial)}
    />
  )
  return (
    <Page title={text.title} lead={text.lead}>
      <Loaded load={load}>
        {(trials) =>
          trials.length === 0 ? (
            <Empty icon="pill" title={text.none}>
              <p class="muted">{isTrialResearcher(staff) ? text.noneHint : text.noneAtSite}</p>
            </Empty>
          ) : (
            <Card>
              <List>{trials.toReversed().map(rowOf)}</List>
            </Card>
          )
        }
      </Loaded>
    </Page>
  )
}

function TrialPage(props: {
  readonly trial: TrialSummary
  readonly back: () => void
}): JSX.Element {
  const { institution } = useNetwork()
  const staff = useSession().staff!
  const { client, member } = staff
  const { id, sites } = props.trial
  const load = useLoad(() => getTrial(client, institution(member), id), [client, id])
  const [patient, open] = useState<TrialPatient>()
  if (patient !== undefined && load.value !== undefined) {
    const close = (): void => {
      open(undefined)
      load.reload()
    }
    return (
      <Participant trial={load.value} patient={patient} reloadTrial={load.reload} back={close} />
    )
  }
  const trial = load.value ?? props.trial
  const facts = [
    [text.sponsor, institution(trial.sponsor).name],
    [text.sites, joinWords(trial.sites.map((site) => institution(site).name))],
    [text.registered, formatMoment(trial.registeredMs)],
    [text.version, trial.version],
    [text.enrolled, text.enrolledCount(trial.participants, trial.withdrawn)],
    [text.entries, text.entryCount(trial.entries, trial.windowDays)],
    ...(trial.lockedMs === null ? [] : [[text.locked, formatMoment(trial.lockedMs)] as const]),
  ] as const
  return (
    <Page
      title={trial.title ?? text.noProtocol}
      tabTitle={text.title}
      lead={trial.name}
      back={props.back}
    >
      {sites.includes(member) && (
        <Loaded load={load}>
          {(details) => <Site trial={details} reload={load.reload} open={open} />}
        </Loaded>
      )}
      <Card title={text.about}>
        <Facts items={facts} />
      </Card>
      {isTrialResearcher(staff) &&
        (trial.lockedMs === null ? <Note>{text.notLocked}</Note> : <Report id={id} />)}
    </Page>
  )
}

function Report({ id }: { readonly id: string }): JSX.Element {
  const { institution } = useNetwork()
  const { client, member } = useSession().staff!
  const load = useLoad(() => getTrialReport(client, institution(member), id), [client, id])
  const show = ({ trial, entries, amendments, results, silentSites }: TrialReport): JSX.Element => (
    <>
      {silentSites.length > 0 && (
        <Note tone="warning">
          <p>{text.silent(joinWords(silentSites.map((site) => institution(site).name)))}</p>
          <Button onClick={load.reload}>{common.retry}</Button>
        </Note>
      )}
      <Card
        title={text.results}
        lead={results && text.comparedWith(results.comparedWith, trial.results)}
      >
        {results === null ? <p>{text.noResults}</p> : <Changes changes={results.changes} />}
      </Card>
      <Card title={text.amendments}>
        {amendments.length === 0 && <p>{text.nothing}</p>}
        {amendments.map(({ version, timeMs, participants, changes }) => (
          <div key={version} class="stack tight">
            <h3>{text.amendment(version, formatDate(timeMs), participants)}</h3>
            <Changes changes={changes} />
          </div>
        ))}
      </Card>
      <Card title={text.entryFindings}>
        {entries.length === 0 ? (
          <p>{text.nothing}</p>
        ) : (
          <List>
            {entries.map((each, at) => (
              <Row
                key={at}
                title={text.entry(each)}
                detail={text.entryDetail(each, institution(each.site).name, formatMoment)}
                aside={<Badge tone="warning">{text.findings[each.kind]}</Badge>}
              />
            ))}
          </List>
        )}
      </Card>
    </>
  )
  return (
    <Loaded load={load} label={text.checking}>
      {show}
    </Loaded>
  )
}

function Changes({ changes }: { readonly changes: readonly OutcomeChange[] | null }): JSX.Element {
  if (changes === null) return <Note tone="danger">{text.withheld}</Note>
  if (changes.length === 0) return <p>{text.nothing}</p>
  return (
    <List>
      {changes.map((change, at) => (
        <Row
          key={at}
          title={(change.before ?? change.after)!.measure}
          detail={text.changeDetail(change)}
          aside={<Badge tone="warning">{text.changes[change.kind]}</Badge>}
        />
      ))}
    </List>
  )
}
