/** The alerts that patients' devices send to a carer, as they arrive. */
import type { JSX } from 'preact'
import { useEffect, useState } from 'preact/hooks'
import { listPatients, toHex } from 'stele'
import { DeviceAlerts, errorCode, listWatchedPatients, type DeviceAlert } from 'stele/portal'
import { useNetwork, useSession } from '../../../portal/app/session.ts'
import { measures, text } from '../../../portal/text/add-ons/devices.ts'
import { formatMoment, joinWords } from '../../../portal/ui/format.ts'
import { List, Row } from '../../../portal/ui/list.tsx'
import { Loaded, useLoad } from '../../../portal/ui/load.tsx'
import { Badge, Card, Note, Page } from '../../../portal/ui/page.tsx'
import { Empty, Loading, Problem } from '../../../portal/ui/states.tsx'
import { limitText, valueText } from './shared.ts'

const words = text.alerts

export default function Alerts(): JSX.Element {
  const { settings, institution } = useNetwork()
  const { client } = useSession().staff!
  const watched = useLoad(async () => {
    const [{ patients, failed }, listed] = await Promise.all([
      listWatchedPatients(client, settings.institutions),
      listPatients(client),
    ])
    if (patients.length === 0 && failed.length === settings.institutions.length)
      throw failed[0]!.error
    const nameOf = (id: string): string | undefined =>
      listed.patients.find(({ accounts }) => accounts.some(({ subject }) => toHex(subject) === id))
        ?.name
    return {
      patients: patients.map(({ subject, member }) => ({
        subject,
        name: nameOf(toHex(subject)) || words.unnamed,
        hospital: institution(member).name,
      })),
      missing: failed.map(({ member }) => institution(member).name),
    }
  }, [])
  return (
    <Page title={words.title} lead={words.lead}>
      <Loaded load={watched}>
        {({ patients, missing }) => (
          <>
            {missing.length > 0 && (
              <Note tone="warning">{words.unreachable(joinWords(missing))}</Note>
            )}
            {patients.length === 0 && (
              <Empty icon="pulse" title={words.nobody}>
                <p class="muted">{words.nobodyHint}</p>
              </Empty>
            )}
            {patients.map(({ subject, name, hospital }) => (
              <Card key={toHex(subject)} title={name} lead={hospital}>
                <PatientAlerts subject={subject} />
              </Card>
            ))}
          </>
        )}
      </Loaded>
    </Page>
  )
}

function PatientAlerts({ subject }: { readonly subject: Uint8Array }): JSX.Element {
  const { staff, details } = useSession()
  const [alerts, setAlerts] = useState<readonly DeviceAlert[]>()
  const [error, setError] = useState<unknown>()
  const [round, setRound] = useState(0)
  useEffect(() => {
    const stop = new AbortController()
    const stated = { ...details, reason: words.reason }
    setError(undefined)
    new DeviceAlerts(staff!.client, { subject, purpose: 'TREAT', details: stated })
      .follow(setAlerts, stop.signal)
      .catch(setError)
    return () => stop.abort()
  }, [round])
  if (errorCode(error) === 'CHART_NOT_PERMITTED') return <Note>{words.ended}</Note>
  return (
    <div class="stack" aria-live="polite">
      {error !== undefined && <Problem error={error} onRetry={() => setRound(round + 1)} />}
      {alerts === undefined && error === undefined && <Loading />}
      {alerts?.length === 0 && <p class="muted">{words.none}</p>}
      {alerts !== undefined && alerts.length > 0 && (
        <List>
          {alerts.map((alert) => {
            const { id, measure, point, isSuspect } = alert
            return (
              <Row
                key={id}
                icon="alert"
                tone={isSuspect ? undefined : 'danger'}
                title={`${measures[measure][0]}: ${valueText(measure, point[2])}`}
                detail={`${formatMoment(point[1])} · ${limitText(measure, alert)}`}
              >
                {isSuspect && (
                  <p>
                    <Badge tone="warning">{words.suspect}</Badge>
                  </p>
                )}
              </Row>
            )
          })}
        </List>
      )}
    </div>
  )
}
