/** Leads from a review to what was read: the patient desk's trail, narrowed to that emergency. */
import type { JSX } from 'preact'
import { toHex } from 'stele'
import {
  emergencyRequestFilter,
  getEmergencyKeeper,
  listEmergencies,
  type ListedEmergency,
} from 'stele/emergency'
import { lookUpPatients } from 'stele/portal'
import { useNetwork } from '../app/session.ts'
import { momentWords } from '../chart/printing.ts'
import { text } from '../text/staff/reviews.ts'
import { formatMoment } from '../ui/format.ts'
import { Loaded, useLoad } from '../ui/load.tsx'
import { Card, Facts, Note, Page } from '../ui/page.tsx'
import { useStaff } from './use-staff.ts'

export type ReviewedEmergency = ListedEmergency & { readonly clinicianName: string }

export function EmergencyReads(props: {
  readonly emergency: ReviewedEmergency
  readonly back: () => void
}): JSX.Element {
  const { emergency, back } = props
  const { subject, clinicianName, sinceMs, untilMs, full } = emergency
  const { client, at } = useStaff()
  const network = useNetwork()
  const load = useLoad(
    async (signal) => {
      const keeper = network.institution(await getEmergencyKeeper(client, emergency, { signal }))
      if (keeper.member !== at.member) return { absence: text.readsElsewhere(keeper.name) }
      const [{ patients }, { emergencies }, { TrailPage }] = await Promise.all([
        lookUpPatients(client, at, toHex(subject)),
        listEmergencies(client, { signal }),
        import('../desk/trail/trail-card.tsx'),
      ])
      const patient = patients.find(({ accounts }) =>
        accounts.some(({ account }) => account === toHex(subject)),
      )
      if (patient === undefined) return { absence: text.readsWithoutPatient }
      const focus = {
        sentence: text.readsOnly(clinicianName, momentWords(sinceMs)),
        widenLabel: text.wholeTrail,
        includes: emergencyRequestFilter(emergency, emergencies),
      }
      return { trail: <TrailPage patient={patient} focus={focus} close={back} /> }
    },
    [emergency],
  )
  if (load.value?.trail !== undefined) return load.value.trail
  return (
    <Page title={text.readsTitle} back={back}>
      <Card title={clinicianName}>
        <Facts
          items={[
            [text.used, formatMoment(sinceMs)],
            [text.opened, text.access(full, Date.now() < untilMs)],
          ]}
        />
      </Card>
      <Loaded load={load}>{({ absence }) => <Note>{absence}</Note>}</Loaded>
    </Page>
  )
}
