/** The names of the patient's present and former helpers, from all her hospitals. */
import { toHex } from 'stele'
import { getFamilyNames } from 'stele/portal'
import { useNetwork, useSession } from '../app/session.ts'
import { useLoad } from '../ui/load.tsx'

export type NameFinder = (account: Uint8Array) => string | undefined

/** It asks again when `news` changes. A hospital that is down must not hide a notice, only its name. */
export function useHelperNames(news: unknown): NameFinder {
  const { institution } = useNetwork()
  const { patientAccounts } = useSession()
  const { value } = useLoad(async () => {
    const answers = await Promise.allSettled(
      patientAccounts.map(({ client, member, subject }) =>
        getFamilyNames(client, institution(member), subject),
      ),
    )
    return new Map(
      answers.flatMap((each) =>
        each.status === 'fulfilled' ? Object.entries(each.value.helpers) : [],
      ),
    )
  }, [patientAccounts, news])
  return (account) => value?.get(toHex(account))
}
