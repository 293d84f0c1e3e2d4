/** What the report says about a released table, and the table's survival curves. */
import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import { fetchStudy, readStudyTable, type ReleasedTable, type StudyStatus } from 'stele/portal'
import { text } from '../../../portal/text/staff/studies.ts'
import { Select } from '../../../portal/ui/form.tsx'
import { formatDate } from '../../../portal/ui/format.ts'
import { Table } from '../../../portal/ui/list.tsx'
import { Loaded, useLoad } from '../../../portal/ui/load.tsx'
import { Card } from '../../../portal/ui/page.tsx'
import { explained, useGateway } from './gateway.ts'
import { memberText } from './sentences.ts'
import { Survival } from './survival.tsx'
import { Disclosure } from './terms.tsx'
import { Warnings } from './warnings.tsx'

const words = text.findings

export function Analysis({ status }: { readonly status: StudyStatus }): JSX.Element {
  const { id, study, tables } = status
  const { client, at } = useGateway()
  const [chosen, setChosen] = useState<number>()
  const table = chosen ?? tables.at(-1)!.number
  const load = useLoad(
    () =>
      fetchStudy(client, at, { study: id, format: 'csv', table }).then(readStudyTable, explained),
    [id, table],
  )
  const outcomes = study.columns.filter((column) => column.kind === 'days')
  const options = tables.map(({ number, timeMs }) => ({
    value: number,
    label: text.status.table(number, formatDate(timeMs)),
  }))
  return (
    <>
      <Card title={words.title}>
        {tables.length > 1 && (
          <Select label={words.table} options={options} value={table} onChange={setChosen} />
        )}
        <Loaded load={load}>{(value) => <Findings {...value} />}</Loaded>
      </Card>
      {load.value && outcomes.length > 0 && (
        <Survival key={table} table={load.value} outcomes={outcomes} />
      )}
    </>
  )
}

function Findings({ warnings, notes, matches }: ReleasedTable): JSX.Element {
  const rows = (): (string | number)[][] =>
    matches
      .toSorted((a, b) => (b.patients ?? 0) - (a.patients ?? 0))
      .map(({ code, patients }) => [
        memberText(code),
        patients === null ? words.few : text.count.about(patients),
      ])
  return (
    <>
      <Warnings warnings={warnings} />
      {notes.map((note) => (
        <p key={note}>{note}</p>
      ))}
      {matches.length > 0 && (
        <div class="study-table">
          <Disclosure summary={words.matches}>
            {() => (
              <Table label={words.matches} columns={[words.code, words.patients]} rows={rows()} />
            )}
          </Disclosure>
        </div>
      )}
    </>
  )
}
