/** Collects the open requests from all the patient's hospitals, with one for each clinician. */
import { SteleError, toHex } from 'stele'
import { closeAccessRequest, listAccessRequests, type AccessRequest } from 'stele/portal'
import { useNetwork, useSession } from '../app/session.ts'
import { useLoad, type Load } from '../ui/load.tsx'

export interface OpenRequest extends AccessRequest {
  /** Closes it at every hospital that holds a request of this clinician. */
  close(declined: boolean): Promise<void>
}

export interface Inbox {
  /** Newest first. */
  readonly requests: readonly OpenRequest[]
  /** The hospitals that did not answer. */
  readonly unread: readonly number[]
}

export function useInbox(): Load<Inbox> {
  const { institution } = useNetwork()
  const { patientAccounts, ward } = useSession()
  return useLoad(
    async (signal) => {
      const unread: number[] = []
      const lists = patientAccounts.map(async ({ client, member, subject }) => {
        const at = institution(member)
        // A hospital without a portal takes no requests.
        if (at.portal === undefined || ward?.isRestricted) return []
        const listed = await listAccessRequests(client, at, signal, subject).catch(
          (error: unknown) => {
            if (!(error instanceof SteleError)) throw error
            unread.push(member)
            return []
          },
        )
        return listed.map((request) => ({
          request,
          client,
          at,
          subject,
          from: toHex(request.account),
        }))
      })
      const all = (await Promise.all(lists)).flat()
      all.sort((a, b) => b.request.timeMs - a.request.timeMs)
      const requests = [...new Set(all.map(({ from }) => from))].map((asker): OpenRequest => {
        const copies = all.filter(({ from }) => from === asker)
        const close = async (declined: boolean): Promise<void> => {
          await Promise.all(
            copies.map(({ client, at, subject, request: { id } }) =>
              closeAccessRequest(client, at, { id, declined, subject: toHex(subject) }),
            ),
          )
        }
        return { ...copies[0]!.request, close }
      })
      return { requests, unread }
    },
    [patientAccounts],
  )
}
