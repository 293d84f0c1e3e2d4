/** A copy of all records, to read and print. Its first page says what it holds and what it lacks. */
import type { ComponentChildren, JSX } from 'preact'
import { useMemo, useState } from 'preact/hooks'
import { dateWords, joined, type Item, type Json } from 'stele/summary'
import { useNetwork, useSession } from '../app/session.ts'
import { Gaps, type ShownChart } from '../chart/gaps.tsx'
import { PatientHeading } from '../chart/patient-heading.tsx'
import { momentWords, printPage, zoneWords } from '../chart/printing.ts'
import { useReading } from '../chart/reading.ts'
import { PdfReader } from '../documents/pdf.ts'
import { text as chartText } from '../text/chart/chart.ts'
import { text } from '../text/copy.ts'
import { Button } from '../ui/button.tsx'
import { Select } from '../ui/form.tsx'
import { Loaded, useLoad } from '../ui/load.tsx'
import { Card, Note, Page } from '../ui/page.tsx'
import { copyRecords, splitIntoParts, type CopiedRecord } from './contents.ts'
import { isPrintable, RecordCopy } from './copied-record.tsx'
import '../chart/chart.css'
import './copy.css'

interface Props {
  readonly chart: ShownChart
  /** Whose chart it is, if its records do not say. */
  readonly owner: string
  /** The hospitals that were asked. */
  readonly places: string
  readonly back: () => void
  /** Notes on what the maker of the copy could not read. */
  readonly children?: ComponentChildren
}

export function CopyPage({ chart, owner, places, back, children }: Props): JSX.Element {
  const { name } = useSession()
  const reading = useReading(useNetwork(), chart)
  const parts = useMemo(() => splitIntoParts(reading.withDeviceData()), [reading])
  const [chosen, choose] = useState(0)
  const copied = useLoad(
    (signal) => {
      const pdfs = new PdfReader()
      signal.addEventListener('abort', () => pdfs.close())
      return copyRecords(parts[chosen]!, pdfs).finally(() => pdfs.close())
    },
    [parts, chosen],
  )
  const items = parts.flat()
  const owners = items.flatMap(({ json }) => (json?.['resourceType'] === 'Patient' ? [json] : []))
  const partName = (at: number): string => text.part(at + 1, parts.length)
  const print = (
    <Button kind="primary" icon="print" busy={copied.value === undefined} onClick={printPage}>
      {text.print}
    </Button>
  )
  return (
    <div class="copy">
      <Page
        title={text.title}
        lead={`${text.madeBy(name, momentWords(chart.loadedMs), places)} ${zoneWords()}`}
        {...{ back, actions: print }}
      >
        <PatientHeading summary={reading.summary} fallback={owner} />
        <Gaps chart={chart} />
        {children}
        <Contents items={items} />
        {parts.length > 1 && (
          <Note>
            <p>{text.inParts(chosen + 1, parts.length)}</p>
            <div class="no-print">
              <Select
                label={text.whichPart}
                options={parts.map((_, value) => ({ value, label: partName(value) }))}
                value={chosen}
                onChange={choose}
              />
            </div>
          </Note>
        )}
        <Loaded load={copied} label={text.making}>
          {(records) => (
            <>
              <UnprintedFiles records={records} />
              <Sections {...{ records, owners }} />
              <strong>{chosen + 1 === parts.length ? text.end : text.goesOn(chosen + 2)}</strong>
            </>
          )}
        </Loaded>
      </Page>
    </div>
  )
}

function Contents({ items }: { readonly items: readonly Item[] }): JSX.Element {
  const counts = [...Map.groupBy(items, ({ kind }) => kind)].map(
    ([kind, { length }]) => `${chartText.kinds[kind]}: ${length}`,
  )
  return (
    <Card title={text.contents} lead={chartText.records(items.length)}>
      <p>{counts.join(' · ')}</p>
    </Card>
  )
}

function UnprintedFiles(props: { readonly records: readonly CopiedRecord[] }): JSX.Element | null {
  const names = props.records.flatMap(({ item, files }) =>
    files
      .filter((each) => !isPrintable(each))
      .map(({ file }) => joined([item.title, file.title ?? '', dateWords(item.date)], ' · ')),
  )
  if (names.length === 0) return null
  return (
    <Note tone="warning">
      <strong>{text.unprinted}</strong>
      {names.map((name, at) => (
        <p key={at}>{name}</p>
      ))}
    </Note>
  )
}

function Sections(props: {
  readonly records: readonly CopiedRecord[]
  readonly owners: readonly Json[]
}): JSX.Element {
  return (
    <div>
      {[...Map.groupBy(props.records, ({ item }) => item.kind)].map(([kind, records]) => (
        <section key={kind} class="copy-section">
          <h2>{chartText.kinds[kind]}</h2>
          {records.map((record) => (
            <RecordCopy key={record.item.key} record={record} owners={props.owners} />
          ))}
        </section>
      ))}
    </div>
  )
}
