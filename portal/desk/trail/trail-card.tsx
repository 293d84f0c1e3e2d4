/** A privacy officer reads, filters, prints and exports the trail that the patient would see. */
import type { JSX } from 'preact'
import { useMemo, useState } from 'preact/hooks'
import { groupVisits } from 'stele'
import { EntryPage } from '../../activity/entry.tsx'
import { EntryRows, NodeWarnings } from '../../activity/rows.tsx'
import type { Decision, Entry } from '../../activity/trail.ts'
import { useNetwork } from '../../app/session.ts'
import { momentWords, usePageHeader, usePrinting } from '../../chart/printing.ts'
import { useStaff } from '../../institution/use-staff.ts'
import { text as activityText } from '../../text/activity.ts'
import { text as common } from '../../text/common.ts'
import { trail as text } from '../../text/desk.ts'
import { Button } from '../../ui/button.tsx'
import { ChangeStatus } from '../../ui/change.tsx'
import { download } from '../../ui/download.ts'
import { List, Row } from '../../ui/list.tsx'
import { Loaded, useLoad } from '../../ui/load.tsx'
import { Card, Note, Page } from '../../ui/page.tsx'
import type { CardProps } from '../card.ts'
import { patientLine, patientName } from '../details-card.tsx'
import { FilterFields, filterWords } from './filter-fields.tsx'
import { fitsChange, fitsRequest, NO_FILTER, type TrailFilter } from './filter.ts'
import { useNoting, type Noting } from './noting.ts'
import { readWholeTrail, type WholeTrail } from './read.ts'
import { trailSpreadsheet } from './spreadsheet.ts'

const PAGE_ROWS = 100

export function TrailCard(props: CardProps): JSX.Element {
  return (
    <Card title={text.title} lead={text.lead}>
      <Button kind="primary" icon="eye" onClick={() => props.open(<TrailPage {...props} />)}>
        {text.open}
      </Button>
    </Card>
  )
}

/** Narrows the trail to some requests, until the officer asks for all of it. */
export interface TrailFocus {
  /** Says which requests are shown, also on a printout. */
  readonly sentence: string
  readonly widenLabel: string
  readonly includes: (request: Decision) => boolean
}

export function TrailPage(
  props: Pick<CardProps, 'patient' | 'close'> & { readonly focus?: TrailFocus },
): JSX.Element {
  const { patient, close } = props
  const [focus, setFocus] = useState(props.focus)
  const { client, at } = useStaff()
  const network = useNetwork()
  const [count, onProgress] = useState(0)
  const [filter, setFilter] = useState(NO_FILTER)
  const [entry, setEntry] = useState<Entry>()
  const load = useLoad(
    (signal) => readWholeTrail({ client, at, network, signal, onProgress }, patient),
    [patient],
  )
  const noting = useNoting(patient, load.value !== undefined)
  usePageHeader(patientLine(patient))
  if (entry !== undefined) return <EntryPage entry={entry} back={() => setEntry(undefined)} />
  return (
    <Page title={text.title} lead={text.wording(patientName(patient))} back={close}>
      {focus === undefined ? (
        <FilterFields filter={filter} onChange={setFilter} />
      ) : (
        <Note>
          <p>{focus.sentence}</p>
          <div class="actions no-print">
            <Button onClick={() => setFocus(undefined)}>{focus.widenLabel}</Button>
          </div>
        </Note>
      )}
      <Loaded load={load} label={text.reading(count)}>
        {(whole) => <Matches {...{ patient, whole, filter, focus, noting }} onOpen={setEntry} />}
      </Loaded>
    </Page>
  )
}

function Matches(props: {
  readonly patient: CardProps['patient']
  readonly whole: WholeTrail
  readonly filter: TrailFilter
  readonly focus: TrailFocus | undefined
  readonly noting: Noting
  readonly onOpen: (entry: Entry) => void
}): JSX.Element {
  const { patient, whole, filter, focus, noting, onOpen } = props
  const [rows, setRows] = useState(PAGE_ROWS)
  const shown = usePrinting() ? Infinity : rows
  const requests = useMemo(
    () => whole.requests.filter(focus?.includes ?? ((each) => fitsRequest(each, filter))),
    [whole, filter, focus],
  )
  const visits = useMemo(() => groupVisits(requests), [requests])
  const changes = focus ? [] : whole.changes.filter((each) => fitsChange(each, filter))
  const total = whole.requests.length + whole.changes.length
  return (
    <>
      <NodeWarnings feed={whole} />
      {whole.requests.some(({ hasGaps }) => hasGaps) && <Note>{activityText.gaps}</Note>}
      {whole.mayLackChanges && <Note>{text.mayLackChanges}</Note>}
      <HandOver patient={patient} trail={{ ...whole, requests, changes }} noting={noting} />
      <p role="status">
        {[text.shown(requests.length + changes.length, total), ...filterWords(filter)].join(' · ')}
      </p>
      {changes.length > 0 && (
        <Card title={text.kinds.change}>
          <List>
            {changes.map(({ timeMs, sentence }, at) => (
              <Row
                key={at}
                icon="hospital"
                title={sentence}
                detail={timeMs === undefined ? undefined : momentWords(timeMs)}
              />
            ))}
          </List>
        </Card>
      )}
      {visits.length > 0 && (
        <Card>
          <EntryRows entries={visits.slice(0, shown)} format={momentWords} onOpen={onOpen} />
        </Card>
      )}
      {visits.length > shown && (
        <Button onClick={() => setRows(rows + PAGE_ROWS)}>{text.more}</Button>
      )}
    </>
  )
}

/** Prints or exports what the filter leaves. */
function HandOver(
  props: Pick<CardProps, 'patient'> & { readonly trail: WholeTrail; readonly noting: Noting },
): JSX.Element {
  const { patient, trail } = props
  const { change, print, afterNoting } = props.noting
  const save = (): void => download(text.exportFile, trailSpreadsheet(trail, patientLine(patient)))
  return (
    <div class="actions no-print">
      <Button icon="print" busy={change.isPending} onClick={print}>
        {text.print}
      </Button>
      <Button icon="download" busy={change.isPending} onClick={() => afterNoting(save)}>
        {text.export}
      </Button>
      <ChangeStatus change={change} pending={common.loading} />
    </div>
  )
}
