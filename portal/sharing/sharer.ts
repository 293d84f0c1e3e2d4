/** The patient whose chart is open, as the SDK's sharing functions take her. */
import { useMemo } from 'preact/hooks'
import { listSharing, type Sharer, type Sharing } from 'stele/portal'
import { useNetwork, useSession } from '../app/session.ts'
import { joinWords } from '../ui/format.ts'
import { useLoad, type Load } from '../ui/load.tsx'

export function useSharer(): Sharer {
  const { client } = useNetwork()
  const { wallet, patientAccounts, ward } = useSession()
  return useMemo(
    () => ({
      client,
      wallet,
      relations: patientAccounts.map(({ relation }) => relation),
      ...(ward && { wards: patientAccounts }),
    }),
    [client, wallet, patientAccounts],
  )
}

/** For listing and stopping, which must reach her suspended accounts too. */
export function useSharerWithSuspended(): Sharer {
  const sharer = useSharer()
  const { suspendedRelations } = useSession()
  return useMemo(
    () => ({ ...sharer, relations: [...sharer.relations, ...suspendedRelations] }),
    [sharer, suspendedRelations],
  )
}

export function useSharing(): Load<Sharing> {
  const sharer = useSharerWithSuspended()
  return useLoad((signal) => listSharing(sharer, signal), [sharer])
}

/** Names hospitals by their member numbers. */
export function usePlaces(): (members: readonly number[]) => string {
  const { institution } = useNetwork()
  return (members) => joinWords([...new Set(members)].map((member) => institution(member).name))
}
