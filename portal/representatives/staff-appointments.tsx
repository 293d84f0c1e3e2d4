/** Shows a patient whom her hospitals' staff have appointed for her, or are about to, and on what proof. */
import type { JSX } from 'preact'
import { toHex } from 'stele'
import { listRepresentatives, type ListedRepresentative } from 'stele/portal'
import { useNetwork, useSession, type OwnAccount } from '../app/session.ts'
import { text } from '../text/representatives.ts'
import { List, Row } from '../ui/list.tsx'
import { useLoad, type Load } from '../ui/load.tsx'
import { Card, Facts, Note } from '../ui/page.tsx'
import { appointmentFacts } from './facts.ts'
import type { FamilyView } from 'stele/family'

function useStaffAppointments({
  client,
  account,
  member,
}: OwnAccount): Load<ListedRepresentative[]> {
  const at = useNetwork().institution(member)
  return useLoad(
    async () => (at.portal === undefined ? [] : listRepresentatives(client, at, toHex(account.id))),
    [client],
  )
}

/** Who the people in her open requests are. The veto beside them works even if this fails. */
export function Nominees({ family }: { readonly family: FamilyView }): JSX.Element {
  const own = useSession().patientAccounts.find(
    ({ account }) => toHex(account.id) === toHex(family.subject),
  )
  const asked = family.petitions.flatMap(({ open, appointment }) =>
    open && appointment ? [appointment.representative] : [],
  )
  return (
    <>
      {own && asked.map((account) => <Nominee key={toHex(account)} own={own} account={account} />)}
    </>
  )
}

function Nominee(props: {
  readonly own: OwnAccount
  readonly account: Uint8Array
}): JSX.Element | null {
  const hospital = useNetwork().institution(props.own.member).name
  const list = useStaffAppointments(props.own)
  if (list.error !== undefined) return <p class="muted">{text.unread(hospital)}</p>
  const found = list.value?.find(({ account }) => account === toHex(props.account))
  if (found === undefined) return null
  return (
    <>
      <p class="row-title">{text.asked(found.name ?? text.someone)}</p>
      <Facts items={appointmentFacts(found.level, found.grounds)} />
    </>
  )
}

export function StaffAppointments(): JSX.Element {
  return (
    <>
      {useSession().patientAccounts.map((own) => (
        <AtHospital key={own.relation} own={own} />
      ))}
    </>
  )
}

function AtHospital({ own }: { readonly own: OwnAccount }): JSX.Element | null {
  const hospital = useNetwork().institution(own.member).name
  const list = useStaffAppointments(own)
  if (list.error !== undefined) return <Note tone="warning">{text.unread(hospital)}</Note>
  const appointed = list.value?.filter(({ byStaff, state }) => byStaff && state !== 'asked') ?? []
  if (appointed.length === 0) return null
  return (
    <Card title={text.appointedBy(hospital)} lead={text.appointedLead}>
      <List>
        {appointed.map(({ account, name = text.someone, grounds, level }) => (
          <Row key={account} avatar={name} title={name}>
            <Facts items={appointmentFacts(grounds?.level ?? level, grounds)} />
          </Row>
        ))}
      </List>
    </Card>
  )
}
