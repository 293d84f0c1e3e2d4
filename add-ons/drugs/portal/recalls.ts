/** Loads the patient's recalled medicines from each of their hospitals. Home shows them too. */
import { errorCode, listOwnRecalls, type OwnRecall } from 'stele/portal'
import { useNetwork, useSession } from '../../../portal/app/session.ts'
import { useLoad, type Load } from '../../../portal/ui/load.tsx'

export function useOwnRecalls(): Load<{
  readonly recalls: readonly (OwnRecall & { readonly place: string })[]
  /** The hospitals that did not answer. */
  readonly unread: readonly string[]
}> {
  const { institution } = useNetwork()
  const { patientAccounts } = useSession()
  return useLoad(async () => {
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
  }, [patientAccounts])
}
