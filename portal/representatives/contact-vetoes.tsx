/** For a contact: stops an appointment by staff, which the patient may be too ill to veto. */
import type { JSX } from 'preact'
import { toHex, type Client } from 'stele'
import { stopPetition, type PetitionView } from 'stele/family'
import { getFamilyNames, listRepresentatives } from 'stele/portal'
import { useNetwork, useSession } from '../app/session.ts'
import { usePolling } from '../approvals/use-polling.ts'
import { loadGuardedWards, type GuardedWard } from '../family/guarded-wards.ts'
import { helperAccounts } from '../family/helped.ts'
import { IncompleteNote } from '../family/incomplete-note.tsx'
import { explainContactRefusal } from '../family/locked-veto.tsx'
import { text as recovery } from '../text/recovery.ts'
import { text } from '../text/representatives.ts'
import { Button } from '../ui/button.tsx'
import { ChangeStatus, useChange } from '../ui/change.tsx'
import { formatMoment } from '../ui/format.ts'
import { useLoad } from '../ui/load.tsx'
import { Card } from '../ui/page.tsx'
import { Problem } from '../ui/states.tsx'

const POLL_MS = 10_000

interface Nomination {
  /** Signs as the contact. */
  readonly client: Client
  readonly member: number
  readonly petition: PetitionView
}

function listNominations({ own, ward, petitions }: GuardedWard): Nomination[] {
  const asked = petitions.filter(({ open, appointment }) => open && appointment !== null)
  return asked.map((petition) => ({ client: own.client, member: ward.member, petition }))
}

export function ContactVetoes(): JSX.Element {
  const session = useSession()
  const load = useLoad(
    () => loadGuardedWards(session.ward ? [] : helperAccounts(session)),
    [session],
  )
  usePolling(load, POLL_MS, Boolean(load.value?.wards.length))
  // Most patients are nobody's contact, and Home reports an outage to them already.
  const helpsSomebody = session.wallet.wards.list().length > 0
  const stopping = useChange()
  const stop = ({ client, petition }: Nomination): Promise<boolean> =>
    stopping.run(() =>
      stopPetition(client, petition.id).catch(explainContactRefusal).finally(load.reload),
    )
  return (
    <>
      {helpsSomebody && load.error !== undefined && (
        <Problem error={load.error} onRetry={load.reload} />
      )}
      {stopping.state !== 'idle' && (
        <ChangeStatus change={stopping}>{recovery.hasStopped}</ChangeStatus>
      )}
      {helpsSomebody && load.value?.isIncomplete && <IncompleteNote />}
      {load.value?.wards.flatMap(listNominations).map((each) => (
        <NominationCard key={toHex(each.petition.id)} {...each}>
          <Button kind="danger" busy={stopping.isPending} onClick={() => stop(each)}>
            {recovery.stop}
          </Button>
        </NominationCard>
      ))}
    </>
  )
}

/** Only the names come from the hospital, so it cannot prevent the veto. */
function NominationCard(props: Nomination & { readonly children: JSX.Element }): JSX.Element {
  const {
    client,
    member,
    petition: { subject, appointment, readyMs },
  } = props
  const at = useNetwork().institution(member)
  const names = useLoad(async () => {
    const [{ patient }, listed] = await Promise.all([
      getFamilyNames(client, at, subject),
      listRepresentatives(client, at, toHex(subject)),
    ])
    const nominee = listed.find(({ account }) => account === toHex(appointment!.representative))
    return { patient: patient?.name, nominee: nominee?.name }
  }, [client])
  const { patient = text.personYouHelp, nominee = text.someone } = names.value ?? {}
  return (
    <Card title={text.asksFor(nominee, patient)} lead={text.mayStop(at.name)} tone="warning">
      {names.error !== undefined && <p class="muted">{text.unread(at.name)}</p>}
      {readyMs !== null && <p>{recovery.takesEffect(formatMoment(readyMs))}</p>}
      {props.children}
    </Card>
  )
}
