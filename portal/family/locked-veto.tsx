/** Lets a contact whose account is locked stop the officers. Nodes give such an account only its notices. */
import type { JSX } from 'preact'
import { createClient, toHex, type Client } from 'stele'
import { listNotices } from 'stele/emergency'
import { stopPetition } from 'stele/family'
import { causeOf, errorCode, findOfficersRequests, type OfficersRequest } from 'stele/portal'
import type { Network } from '../app/network.ts'
import { useNetwork, type Session } from '../app/session.ts'
import { usePolling } from '../approvals/use-polling.ts'
import { text } from '../text/recovery.ts'
import { Button } from '../ui/button.tsx'
import { ChangeStatus, useChange } from '../ui/change.tsx'
import { useLoad } from '../ui/load.tsx'
import { Note } from '../ui/page.tsx'
import { Problem, UserError } from '../ui/states.tsx'
import { helperAccounts } from './helped.ts'

const POLL_MS = 5_000

type Request = OfficersRequest & { readonly client: Client }

interface Listing {
  readonly requests: Request[]
  readonly isIncomplete: boolean
}

/** One list for each locked account. */
async function loadRequests(network: Network, own: Session): Promise<Listing[]> {
  const { transport, chain } = network.client
  const working = helperAccounts(own).map(({ relation }) => relation)
  const lists = own.wallet.relations
    .filter(({ account, index }) => account !== undefined && !working.includes(index))
    .map(async ({ index }): Promise<Listing[]> => {
      const client = createClient({ transport, chain, account: own.wallet.account(index) })
      try {
        const { notices, unread } = await listNotices(client)
        const requests = findOfficersRequests(notices, client.nowMs()).map((each) => ({
          ...each,
          client,
        }))
        return [{ requests, isIncomplete: unread.length > 0 }]
      } catch (error) {
        // The account has other keys now, or is a suspended one of staff.
        if (errorCode(error) !== 'RPC_UNAUTHENTICATED') throw error
        return []
      }
    })
  return (await Promise.all(lists)).flat()
}

export function explainContactRefusal(cause: unknown): never {
  if (causeOf(cause) === 'PETITIONER_INVALID') throw new UserError(text.mayNot, { cause })
  if (causeOf(cause) === 'VETO_SPENT') throw new UserError(text.vetoSpent, { cause })
  throw cause
}

export function LockedVeto({ own }: { readonly own: Session }): JSX.Element {
  const network = useNetwork()
  const requests = useLoad(() => loadRequests(network, own), [own])
  usePolling(requests, POLL_MS, Boolean(requests.value?.length))
  const stopping = useChange()
  const nameOf = ({ subject }: Request): string =>
    own.wallet.wards.list().find(({ account }) => toHex(account) === toHex(subject))?.label ??
    text.someone
  const stop = ({ client, petition }: Request): Promise<boolean> =>
    stopping.run(() =>
      stopPetition(client, petition).catch(explainContactRefusal).finally(requests.reload),
    )
  return (
    <>
      {requests.error !== undefined && <Problem error={requests.error} onRetry={requests.reload} />}
      {stopping.state !== 'idle' && (
        <ChangeStatus change={stopping}>{text.hasStopped}</ChangeStatus>
      )}
      {requests.value?.some((each) => each.isIncomplete) && (
        <Note tone="warning">{text.incomplete}</Note>
      )}
      {requests.value
        ?.flatMap((each) => each.requests)
        .map((request) => (
          <Note key={toHex(request.petition)} tone="warning">
            <p>{text.whileLocked(nameOf(request))}</p>
            <Button kind="danger" busy={stopping.isPending} onClick={() => stop(request)}>
              {text.stop}
            </Button>
          </Note>
        ))}
    </>
  )
}
