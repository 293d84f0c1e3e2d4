/** A patient's reports of wrong records, with the answers. */
import type { JSX } from 'preact'
import { listOwnReports, type RecordReport } from 'stele/portal'
import { useNetwork, useSession, type OwnAccount } from '../app/session.ts'
import { text as menu } from '../text/writing-menu.ts'
import { text } from '../text/writing.ts'
import { formatDate } from '../ui/format.ts'
import { List, Row } from '../ui/list.tsx'
import { Loaded, useLoad } from '../ui/load.tsx'
import { Card, Note, Page } from '../ui/page.tsx'

export default function OwnReports(): JSX.Element {
  return (
    <Page title={menu.corrections} lead={text.reportsLead}>
      {useSession().patientAccounts.map((own) => (
        <AtHospital key={own.relation} own={own} />
      ))}
    </Page>
  )
}

/** Each loads by itself, so that a hospital that is down hides no other's answers. */
function AtHospital({ own }: { readonly own: OwnAccount }): JSX.Element {
  const at = useNetwork().institution(own.member)
  const load = useLoad(async () => (at.portal ? listOwnReports(own.client, at) : []), [own])
  return (
    <Card title={at.name}>
      <Loaded load={load}>
        {(reports) =>
          reports.length === 0 ? (
            <p class="muted">{text.noReports}</p>
          ) : (
            <List>
              {reports.map((each) => (
                <ReportRow key={each.id} report={each} />
              ))}
            </List>
          )
        }
      </Loaded>
    </Card>
  )
}

export function ReportRow({ report }: { readonly report: RecordReport }): JSX.Element {
  const { about, reason, message, timeMs, answer } = report
  return (
    <Row
      title={<span class="written">{about}</span>}
      detail={`${text.reasons[reason]} · ${text.sentOn(formatDate(timeMs))}`}
    >
      <p class="written">{message}</p>
      {answer ? (
        <Note tone={answer.outcome === 'accepted' ? 'good' : 'info'}>
          <strong>{text.outcomes[answer.outcome]}</strong>
          <p>{text.answeredBy(answer.by, formatDate(answer.timeMs))}</p>
          <p class="written">{answer.message}</p>
        </Note>
      ) : (
        <p class="muted">{text.waiting}</p>
      )}
    </Row>
  )
}
