/** For a contact: asks to act for a person whose hospital has attested death or incapacity. */
import type { JSX } from 'preact'
import { toHex, type Client } from 'stele'
import { completePetition, startPetition } from 'stele/family'
import type { PetitionView, WardView } from 'stele/family'
import { useNetwork, usePortal, useSession } from '../app/session.ts'
import { usePolling } from '../approvals/use-polling.ts'
import { loadGuardedWards, type GuardedWard } from '../family/guarded-wards.ts'
import { helperAccounts } from '../family/helped.ts'
import { IncompleteNote } from '../family/incomplete-note.tsx'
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

const mayTakeOver = ({ attested, isRepresentative }: WardView): boolean =>
  attested && !isRepresentative

function withOwnTakeover({ own: { client, account }, ward, petitions }: GuardedWard): Attested {
  const isOwn = ({ open, aim, approvals }: PetitionView): boolean =>
    open && aim === 'takeover' && approvals.map(toHex).includes(toHex(account.id))
  return { client, ward, petition: petitions.find(isOwn) }
}

export function ContactTakeovers(): JSX.Element {
  const session = useSession()
  const load = useLoad(() => loadGuardedWards(helperAccounts(session), mayTakeOver), [session])
  usePolling(load, POLL_MS, Boolean(load.value?.wards.length))
  return (
    <>
      {load.error !== undefined && <Problem error={load.error} onRetry={load.reload} />}
      {load.value?.isIncomplete && <IncompleteNote />}
      {load.value?.wards.map(withOwnTakeover).map((each) => (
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
