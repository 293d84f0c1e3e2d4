/** Shows what an import would store: its patients, counts, closed records and warnings. */
import type { JSX } from 'preact'
import type { ImportPreview, PatientMatch } from 'stele/portal'
import { dateWords } from 'stele/summary'
import { text } from '../text/staff/import.ts'
import { formatNumber } from '../ui/format.ts'
import { List, Row, Table } from '../ui/list.tsx'
import { Badge, Card, Note, type Tone } from '../ui/page.tsx'

const TONES: Readonly<Record<PatientMatch, Tone>> = {
  joined: 'good',
  unclaimed: 'info',
  none: 'warning',
  unidentified: 'warning',
  several: 'danger',
  mismatch: 'danger',
}

function countRows({ counts }: ImportPreview): string[][] {
  return Object.entries(counts)
    .sort(([a], [b]) => text.kind(a).localeCompare(text.kind(b)))
    .map(([type, { R = 0, V = 0, ...open }]) => {
      const ordinary = Object.values(open).reduce((sum, each) => sum + each, 0)
      return [text.kind(type), ...[ordinary, R, V].map(formatNumber)]
    })
}

export function Preview({ preview }: { readonly preview: ImportPreview }): JSX.Element {
  const { patients, patientCount, causes, candidates } = preview
  const isSkipping = patients.some(({ match }) => match === 'several' || match === 'unidentified')
  return (
    <>
      <Card title={text.patients}>
        {patientCount === 0 && <p>{text.noPatients}</p>}
        <List>
          {patients.map(({ name, birthDate, records, match }, at) => (
            <Row
              key={at}
              title={name || text.unnamed}
              detail={text.patientDetail(dateWords(birthDate), records)}
              aside={<Badge tone={TONES[match]}>{text.matches[match]}</Badge>}
            />
          ))}
        </List>
        {patientCount > patients.length && (
          <p class="muted">{text.morePatients(patientCount - patients.length)}</p>
        )}
        {isSkipping && candidates.length === 0 && <Note tone="warning">{text.skipped}</Note>}
      </Card>
      <Card title={text.contents} lead={text.records(preview.records)}>
        <Table label={text.contents} columns={text.columns} rows={countRows(preview)} />
        {preview.refused > 0 && <Note>{text.refused(preview.refused)}</Note>}
      </Card>
      <Card title={text.closed(preview.closed)} lead={text.closedLead}>
        {causes.length > 0 && (
          <List>
            {causes.map(({ type, count, topics, finding, follows = type }, at) => (
              <Row
                key={at}
                title={[text.kind(type), ...topics.map((each) => text.topics[each] ?? each)].join(
                  ' · ',
                )}
                detail={finding ? text.found(finding) : text.follows(text.kind(follows))}
                aside={formatNumber(count)}
              />
            ))}
          </List>
        )}
      </Card>
      <Warnings warnings={preview.warnings} />
    </>
  )
}

export function Warnings({
  warnings,
}: {
  readonly warnings: readonly string[]
}): JSX.Element | null {
  if (warnings.length === 0) return null
  return (
    <Card title={text.warnings} tone="warning">
      <ul class="plain-points">
        {warnings.map((warning, at) => (
          <li key={at}>{warning}</li>
        ))}
      </ul>
    </Card>
  )
}
