/** One of the researcher's studies: its progress, and its results. */
import type { JSX } from 'preact'
import { useEffect } from 'preact/hooks'
import { cancelStudy, fetchStudy, getStudyStatus, requestStudy } from 'stele/portal'
import type { FittedModel, StudyStatus } from 'stele/portal'
import { text } from '../../../portal/text/staff/studies.ts'
import { Button } from '../../../portal/ui/button.tsx'
import { ChangeStatus, useChange } from '../../../portal/ui/change.tsx'
import { download } from '../../../portal/ui/download.ts'
import { formatDate } from '../../../portal/ui/format.ts'
import { List, Row } from '../../../portal/ui/list.tsx'
import { Loaded, useLoad } from '../../../portal/ui/load.tsx'
import { Card, Note, Page, type Tone } from '../../../portal/ui/page.tsx'
import { Analysis } from './analysis.tsx'
import { explained, useGateway } from './gateway.ts'
import { Model } from './model.tsx'
import { Series } from './series.tsx'
import { Terms } from './terms.tsx'

const words = text.status
const POLL_MS = 2_000
const ENDINGS = {
  csv: '.csv',
  parquet: '.parquet',
  report: '.html',
  manifest: '.json',
  sensitivity: '.sensitivity.csv',
  patients: '.patients.csv',
  flow: '.flow.csv',
}
type FileKind = keyof typeof ENDINGS
const TABLE_FILES: readonly FileKind[] = ['csv', 'parquet', 'report', 'manifest']

function modelFileKinds({ sensitivity = [], table, flow }: FittedModel): FileKind[] {
  const kinds: FileKind[] = ['report', 'csv']
  if (sensitivity.length > 0) kinds.push('sensitivity')
  if (table) kinds.push('patients')
  if (flow) kinds.push('flow')
  return [...kinds, 'manifest']
}

export const TONES: Readonly<Record<StudyStatus['state'], Tone>> = {
  running: 'info',
  done: 'good',
  failed: 'danger',
  stopped: 'warning',
}

export function Status({
  id,
  onBack,
}: {
  readonly id: string
  readonly onBack: () => void
}): JSX.Element {
  const { client, at } = useGateway()
  const load = useLoad(() => getStudyStatus(client, at, id), [id])
  useEffect(() => {
    if (load.value?.state !== 'running') return undefined
    const timer = setTimeout(load.reload, POLL_MS)
    return () => clearTimeout(timer)
  }, [load.value, load.error])
  return (
    <Page title={load.value?.study.title ?? words.tab} tabTitle={words.tab} back={onBack}>
      <Loaded load={load}>
        {(status) => (
          <>
            <Progress status={status} onChanged={load.reload} />
            <Results status={status} />
            {status.tables.length > 0 && <Analysis status={status} />}
            <Terms study={status.study} />
          </>
        )}
      </Loaded>
    </Page>
  )
}

function Progress({
  status,
  onChanged,
}: {
  readonly status: StudyStatus
  readonly onChanged: () => void
}): JSX.Element {
  const { id, study, state, message, code, waitingFor } = status
  const { client, at } = useGateway()
  const change = useChange()
  const act = (work: () => Promise<unknown>) => () =>
    change.run(() => work().then(onChanged, explained))
  const again = act(() => requestStudy(client, at, { text: JSON.stringify(study), again: true }))
  return (
    <Card>
      <div role="status">
        <Note tone={TONES[state]}>{message}</Note>
      </div>
      {waitingFor.length > 0 && (
        <>
          <h2>{words.waiting}</h2>
          <List>
            {waitingFor.map(({ member, name, reason }) => (
              <Row key={member} icon="hospital" title={name} detail={words.waits[reason]} />
            ))}
          </List>
        </>
      )}
      <ChangeStatus change={change} />
      <div class="actions">
        {state === 'running' && (
          <Button busy={change.isPending} onClick={act(() => cancelStudy(client, at, id))}>
            {words.cancel}
          </Button>
        )}
        {state !== 'running' && code !== 'STUDY_BUDGET_SPENT' && (
          <Button busy={change.isPending} onClick={again}>
            {state === 'done' ? (study.model ? text.model : words).again : words.retry}
          </Button>
        )}
      </div>
    </Card>
  )
}

function Results({ status }: { readonly status: StudyStatus }): JSX.Element | null {
  const { id, study, tables, series, models = [] } = status
  const { client, at } = useGateway()
  const change = useChange()
  const button = (kind: FileKind, of: string, table?: number): JSX.Element => {
    const save = async (): Promise<void> => {
      const format = kind === 'parquet' ? kind : 'csv'
      const files = await fetchStudy(client, at, { study: id, format, ...(table && { table }) })
      const { name, bytes } = files.find((each) => each.name.endsWith(ENDINGS[kind]))!
      download(name, bytes)
    }
    return (
      <Button
        key={kind}
        icon="download"
        label={words.download(words.files[kind], of)}
        busy={change.isPending}
        onClick={() => change.run(save)}
      >
        {words.files[kind]}
      </Button>
    )
  }
  if (series !== undefined && series.weeks.length > 0) {
    return (
      <Card title={words.series} actions={button('csv', words.series)}>
        <ChangeStatus change={change} pending={words.downloading} />
        <Series study={study} series={series} />
      </Card>
    )
  }
  if (models.length > 0) {
    const cards = models.toReversed().map((model) => {
      const title = text.model.title(model.number, formatDate(model.timeMs))
      const files = modelFileKinds(model).map((kind) => button(kind, title, model.number))
      return (
        <Card key={model.number} title={title} lead={text.model.lead}>
          <div class="actions">{files}</div>
          <Model study={study} siteNames={status.siteNames} model={model} />
        </Card>
      )
    })
    return (
      <>
        <ChangeStatus change={change} pending={words.downloading} />
        {cards}
      </>
    )
  }
  if (tables.length === 0) return null
  return (
    <Card title={words.tables}>
      <List>
        {tables.toReversed().map(({ number, timeMs, rows, classes, smallestClass }) => {
          const title = words.table(number, formatDate(timeMs))
          return (
            <Row
              key={number}
              icon="record"
              title={title}
              detail={words.figures(rows, classes, smallestClass)}
            >
              <div class="actions">{TABLE_FILES.map((kind) => button(kind, title, number))}</div>
            </Row>
          )
        })}
      </List>
      <ChangeStatus change={change} pending={words.downloading} />
    </Card>
  )
}
