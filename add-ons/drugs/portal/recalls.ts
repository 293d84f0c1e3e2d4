/** Loads the patient's recalled medicines from each of their hospitals. Home shows them too. */
import { errorCode, listOwnRecalls, type OwnRecall } from 'stele/portal'
import type { Warnings } from '../../../portal/app/add-on.ts'
import type { Network } from '../../../portal/app/network.ts'
import { useNetwork, useSession, type Session } from '../../../portal/app/session.ts'
import { text } from '../../../portal/text/home.ts'
import { useLoad, type Load } from '../../../portal/ui/load.tsx'

interface OwnRecalls {
  readonly recalls: readonly (OwnRecall & { readonly place: string })[]
  /** The hospitals that did not answer. */
  readonly unread: readonly string[]
}

async function loadOwnRecalls(
  { institution }: Network,
  { patientAccounts }: Session,
): Promise<OwnRecalls> {
  const unread: string[] = []
  const lists = patientAccounts.map(async ({ client, member }) => {
    const at = institution(member)
    try {
      const recalls = at.portal ? (await listOwnRecalls(client, at)).recalls : []
      return recalls.map((recall) => ({ ...recall, place: at.name }))
    } catch (error) {
      if (errorCode(error) !== 'FEATURE_OFF') unread.push(at.name)
      return []
    }
  })
  return { recalls: (await Promise.all(lists)).flat(), unread }
}

export function useOwnRecalls(): Load<OwnRecalls> {
  const network = useNetwork()
  const session = useSession()
  return useLoad(() => loadOwnRecalls(network, session), [session.patientAccounts])
}

export async function loadRecallWarnings(network: Network, session: Session): Promise<Warnings> {
  const { recalls, unread } = await loadOwnRecalls(network, session)
  return {
    rows: recalls.length > 0 ? [{ icon: 'pill', title: text.recalled, to: '/medicines' }] : [],
    isPartial: unread.length > 0,
  }
}
