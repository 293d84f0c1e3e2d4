/** The emergencies that this clinician has open. */
import type { JSX } from 'preact'
import { toHex } from 'stele'
import type { Client } from 'stele'
import { listEmergencies } from 'stele/emergency'
import { provenStanding } from 'stele/portal'
import { navigate } from '../app/router.ts'
import type { Network } from '../app/network.ts'
import { useNetwork, useSession } from '../app/session.ts'
import { useOpenSinceMs } from '../outage/status.ts'
import { work } from '../resume/work.ts'
import { text } from '../text/staff/clinician.ts'
import { text as outageText } from '../text/staff/outage.ts'
import { formatMoment } from '../ui/format.ts'
import { List, Row } from '../ui/list.tsx'
import { Loaded, useLoad } from '../ui/load.tsx'
import { Card, Note } from '../ui/page.tsx'
import { Empty, UserError } from '../ui/states.tsx'
import { Countdown } from './countdown.tsx'
import { declaredHere, emergency, isUnjustified } from './emergency.ts'
import { isOf, type PatientAccount, type RequestedPatient } from './target.ts'

export async function accountOf(
  network: Network,
  client: Client,
  subject: Uint8Array,
): Promise<PatientAccount> {
  const standing = await provenStanding(client, subject)
  if (standing?.kind !== 'patient') throw new UserError(text.problems.PATIENT_UNKNOWN)
  return { subject, source: network.institution(standing.member) }
}

async function listOpen(network: Network, client: Client, isInOutage: boolean) {
  const { emergencies, unread } = isInOutage
    ? { emergencies: [], unread: [] }
    : await listEmergencies(client)
  const listed = emergencies.filter(
    (each) => toHex(each.clinician) === toHex(client.signer().id) && !isUnjustified(each),
  )
  const own = (isInOutage ? declaredHere.get() : listed).filter(
    ({ untilMs }) => untilMs > client.nowMs(),
  )
  const open = await Promise.all(
    own.map(async (each) => ({ ...each, ...(await accountOf(network, client, each.subject)) })),
  )
  return { open: open.toReversed(), isIncomplete: unread.length > 0 }
}

export function MyEmergencies(props: {
  readonly onReopen: (target: RequestedPatient) => void
}): JSX.Element {
  const network = useNetwork()
  const { client } = useSession().staff!
  const current = emergency.use()
  const isInOutage = useOpenSinceMs() !== undefined
  const list = useLoad(
    () => listOpen(network, client, isInOutage),
    [client, isInOutage, current === 'over'],
  )
  const isCurrent = (id: Uint8Array): boolean =>
    work.get().emergency?.ids.includes(toHex(id)) === true
  return (
    <Card title={text.mine}>
      <Loaded load={list}>
        {({ open, isIncomplete }) => (
          <>
            {isIncomplete && <Note tone="warning">{text.listIncomplete}</Note>}
            {isInOutage && <p class="muted">{outageText.ownListOnly}</p>}
            {open.length === 0 && !isInOutage && <Empty icon="shield" title={text.noneOpen} />}
            <List>
              {open.map(({ id, subject, source, sinceMs, untilMs }, at) => (
                <Row
                  key={toHex(id)}
                  title={text.patientAt(
                    declaredHere.get().find(isOf(subject))?.name ?? text.unnamed(open.length - at),
                    source.name,
                  )}
                  detail={text.declaredAt(formatMoment(sinceMs))}
                  aside={<Countdown untilMs={untilMs} />}
                  onClick={() =>
                    isCurrent(id)
                      ? navigate('/break-glass/chart')
                      : props.onReopen({ accounts: [{ subject, source }] })
                  }
                />
              ))}
            </List>
          </>
        )}
      </Loaded>
    </Card>
  )
}
