/** For a contact: asks to act for a person whose hospital has attested death or incapacity. */
import type { JSX } from 'preact'
import { toHex, type Client } from 'stele'
import { completePetition, getFamily, listWards, startPetition } from 'stele/family'
import type { PetitionView, WardView } from 'stele/family'
import { useNetwork, usePortal, useSession, type OwnAccount } from '../app/session.ts'
import { usePolling } from '../approvals/use-polling.ts'
import { helperAccounts } from '../family/helped.ts'
import { text } from '../text/representatives.ts'
import { Button } from '../ui/button.tsx'
import { ChangeStatus, useChange } from '../ui/change.tsx'
import { formatMoment } from '../ui/format.ts'
import { useLoad } from '../ui/load.tsx'
import { Card } from '../ui/page.tsx'
import { Problem } from '../ui/states.tsx'

const POLL_MS = 5_000

interface Attested {
  readonly client: Client
  readonly ward: WardView
  /** The open takeover that this contact has approved. */
  readonly petition: PetitionView | undefined
}

async function listAttested({ client, account }: OwnAccount): Promise<Attested[]> {
  const wards = (await listWards(client)).filter(
    (each) => each.attested && each.isGuardian && !each.isRepresentative,
  )
  const isOwn = ({ open, aim, approvals }: PetitionView): boolean =>
    open && aim === 'takeover' && approvals.map(toHex).includes(toHex(account.id))
  return Promise.all(
    wards.map(async (ward) => {
      const { petitions } = await getFamily(client, { subject: ward.subject })
      return { client, ward, petition: petitions.find(isOwn) }
    }),
  )
}

export function ContactTakeovers(): JSX.Element {
  const session = useSession()
  const load = useLoad(
    async () => (await Promise.all(helperAccounts(session).map(listAttested))).flat(),
    [session],
  )
  usePolling(load, POLL_MS, Boolean(load.value?.length))
  return (
    <>
      {load.error !== undefined && <Problem error={load.error} onRetry={load.reload} />}
      {load.value?.map((each) => (
        <Takeover key={toHex(each.ward.subject)} {...each} onChange={load.reload} />
      ))}
    </>
  )
}

function Takeover({
  client,
  ward,
  petition,
  onChange,
}: Attested & { readonly onChange: () => void }): JSX.Element {
  const { subject, member } = ward
  const hospital = useNetwork().institution(member).name
  const saved = useSession()
    .wallet.wards.list()
    .find(({ account }) => toHex(account) === toHex(subject))
  const name = saved?.holder?.name ?? saved?.label ?? text.someone
  const change = useChange()
  const { session, signIn } = usePortal()
  async function complete({ id }: PetitionView): Promise<void> {
    await completePetition(client, id)
    // A session that began before he was named has no switch between people.
    await signIn(session!)
  }
  const button = (label: string, send: () => Promise<unknown>): JSX.Element => (
    <Button
      kind="primary"
      busy={change.isPending}
      onClick={() => change.run(() => send().finally(onChange))}
    >
      {label}
    </Button>
  )
  return (
    <Card title={text.request(name, hospital)} lead={text.attested}>
      {petition === undefined &&
        button(text.askToAct, () => startPetition(client, { subject, aim: 'takeover' }))}
      {petition?.state === 'collecting' && (
        <p>{text.approvals(petition.approvals.length, petition.needed)}</p>
      )}
      {petition?.state === 'waiting' && <p>{text.comeBack(formatMoment(petition.readyMs!))}</p>}
      {petition?.state === 'ready' && button(text.startActing, () => complete(petition))}
      <ChangeStatus change={change} />
    </Card>
  )
}
