/** For a contact: approves the recovery of a person who has named them, or stops the officers. */
import type { JSX } from 'preact'
import { toHex, type Client } from 'stele'
import { fingerprintOf, getFamily, listWards, startPetition, stopPetition } from 'stele/family'
import type { PetitionView, PublicKeys, WardView } from 'stele/family'
import { listRecoveryKeys } from 'stele/portal'
import type { Network } from '../app/network.ts'
import { useNetwork, useSession, type Session } from '../app/session.ts'
import { CodeForm } from '../approvals/short-code.tsx'
import { usePolling } from '../approvals/use-polling.ts'
import { text } from '../text/recovery.ts'
import { Button } from '../ui/button.tsx'
import { ChangeStatus, useChange, type Change } from '../ui/change.tsx'
import { formatMoment } from '../ui/format.ts'
import { useLoad } from '../ui/load.tsx'
import { Card, Note } from '../ui/page.tsx'
import { Problem } from '../ui/states.tsx'
import { helperAccounts } from '../family/helped.ts'
import { IncompleteNote } from '../family/incomplete-note.tsx'
import { explainContactRefusal } from '../family/locked-veto.tsx'

const POLL_MS = 5_000
const GATEWAY_TIMEOUT_MS = 15_000

interface Request {
  /** Signs as the account that the person has named. */
  readonly client: Client
  readonly ward: WardView
  readonly name: string
  readonly keys: PublicKeys
  readonly petitions: readonly PetitionView[]
}

interface WardRequests {
  readonly requests: readonly Request[]
  readonly error: unknown
  /** The node could not read all of its archive, so an old petition may be missing. */
  readonly isIncomplete: boolean
}

/** The ledger's petitions show even if the gateway fails, so that a hospital cannot prevent a veto. */
async function loadWard(
  network: Network,
  session: Session,
  client: Client,
  ward: WardView,
): Promise<WardRequests> {
  const { subject } = ward
  const at = network.institution(ward.member)
  const limit = { signal: AbortSignal.timeout(GATEWAY_TIMEOUT_MS) }
  const [{ petitions, incomplete }, [listed]] = await Promise.all([
    getFamily(client, { subject }),
    Promise.allSettled([listRecoveryKeys(client, at, toHex(subject), limit)]),
  ])
  const told = listed.status === 'fulfilled' ? listed.value : undefined
  const open = petitions.filter((each) => each.open && each.aim === 'recovery')
  const asked = [...(told?.keys ?? []), ...open.map(({ keys }) => keys!)]
  const saved = session.wallet.wards.list().find(({ account }) => toHex(account) === toHex(subject))
  const name = saved?.label ?? told?.name ?? text.someone
  const requests = [...Map.groupBy(asked, fingerprintOf)].map(([code, [keys]]) => ({
    client,
    ward,
    name,
    keys: keys!,
    petitions: open.filter(({ fingerprint }) => fingerprint === code),
  }))
  const error: unknown = listed.status === 'rejected' ? listed.reason : undefined
  return { requests, error, isIncomplete: incomplete === true }
}

async function loadWards(
  network: Network,
  session: Session,
): Promise<{ wards: WardRequests[]; isIncomplete: boolean }> {
  let isIncomplete = false
  const onIncomplete = (): void => {
    isIncomplete = true
  }
  const own = session.ward ? [] : helperAccounts(session)
  const lists = own.map(async ({ client }) => {
    const wards = (await listWards(client, { onIncomplete })).filter(({ isGuardian }) => isGuardian)
    return Promise.all(wards.map((ward) => loadWard(network, session, client, ward)))
  })
  const wards = (await Promise.all(lists)).flat()
  return { wards, isIncomplete: isIncomplete || wards.some((each) => each.isIncomplete) }
}

export function ContactRequests(): JSX.Element {
  const network = useNetwork()
  const session = useSession()
  const wards = useLoad(() => loadWards(network, session), [session])
  usePolling(wards, POLL_MS, Boolean(wards.value?.wards.length))
  // The card goes with the request, and the outcome of a veto must stay.
  const stopping = useChange()
  // Most patients are nobody's contact, and Home reports an outage to them already.
  const helpsSomebody = session.wallet.wards.list().length > 0
  const error = wards.error ?? wards.value?.wards.find((each) => each.error !== undefined)?.error
  return (
    <>
      {helpsSomebody && error !== undefined && <Problem error={error} onRetry={wards.reload} />}
      {stopping.state !== 'idle' && (
        <ChangeStatus change={stopping}>{text.hasStopped}</ChangeStatus>
      )}
      {helpsSomebody && wards.value?.isIncomplete && <IncompleteNote />}
      {wards.value?.wards
        .flatMap(({ requests }) => requests)
        .map((request) => (
          <RequestCard
            key={toHex(request.ward.subject) + fingerprintOf(request.keys)}
            request={request}
            stopping={stopping}
            onChange={wards.reload}
          />
        ))}
    </>
  )
}

function RequestCard(props: {
  readonly request: Request
  readonly stopping: Change
  readonly onChange: () => void
}): JSX.Element {
  const { request, stopping, onChange } = props
  const { client, ward, name, keys, petitions } = request
  const hospital = useNetwork().institution(ward.member).name
  const approving = useChange()
  const byOfficers = petitions.filter(({ by }) => by === 'officers')
  const approved = petitions.find(({ approvals }) =>
    approvals.map(toHex).includes(toHex(client.signer().id)),
  )
  const readyMs = Math.min(...petitions.map((each) => each.readyMs ?? Infinity))
  const run = (change: Change, work: () => Promise<unknown>): Promise<boolean> =>
    change.run(() => work().catch(explainContactRefusal).finally(onChange))
  const approve = (): Promise<unknown> =>
    startPetition(client, { subject: ward.subject, aim: 'recovery', keys })
  const stop = (): Promise<unknown> =>
    Promise.all(byOfficers.map(({ id }) => stopPetition(client, id)))
  return (
    <Card title={text.asks(name)} lead={text.asksLead(hospital)} tone="warning">
      {approved ? (
        <Note tone="good">{`${text.approved} ${text.approvals(approved.approvals.length, approved.needed)}`}</Note>
      ) : (
        <>
          <p>
            <strong>{text.callFirst}</strong>
          </p>
          <CodeForm
            keys={keys}
            action={text.approve}
            busy={approving.isPending}
            onMatch={() => run(approving, approve)}
          />
          <ChangeStatus change={approving} />
          <p>{byOfficers.length > 0 ? text.byOfficers : text.notThem}</p>
        </>
      )}
      {readyMs < Infinity && <p>{text.takesEffect(formatMoment(readyMs))}</p>}
      {!approved && byOfficers.length > 0 && (
        <Button kind="danger" busy={stopping.isPending} onClick={() => run(stopping, stop)}>
          {text.stop}
        </Button>
      )}
    </Card>
  )
}
