/** Loads the patient's contacts or representatives, and makes a change to them at each hospital. */
import {
  listHelpers,
  readHospitalFamily,
  type Helper,
  type HelperRole,
  type HospitalFamily,
} from 'stele/portal'
import { useNetwork, useSession } from '../app/session.ts'
import { clientOf, requireAll } from '../emergency/accounts.ts'
import { useNoticeWatch } from '../emergency/use-notice-watch.ts'
import { useChange, type Change } from '../ui/change.tsx'
import { useLoad, type Load } from '../ui/load.tsx'

export interface Helpers {
  readonly role: HelperRole
  readonly load: Load<HospitalFamily[]>
  readonly hospitals: readonly HospitalFamily[]
  readonly people: readonly Helper[]
  readonly saving: Change
  /** A hospital that fails stops no other. */
  saveAt<T extends HospitalFamily>(
    places: readonly T[],
    step: (place: T) => Promise<unknown>,
  ): Promise<boolean>
}

export function useHelpers(role: HelperRole): Helpers {
  const network = useNetwork()
  const session = useSession()
  const saving = useChange()
  const load = useLoad(
    () =>
      Promise.all(
        session.patientAccounts.map(({ client, member }) =>
          readHospitalFamily({ client, member, at: network.institution(member) }),
        ),
      ),
    [session],
  )
  useNoticeWatch(clientOf(session), session.wallet, load.reload)
  const saveAt: Helpers['saveAt'] = (places, step) =>
    saving.run(async () => {
      const results = await Promise.allSettled(places.map(step))
      load.reload()
      requireAll(
        network,
        results.map((each, at) => ({
          member: places[at]!.member,
          error: each.status === 'rejected' ? (each.reason as unknown) : undefined,
        })),
      )
    })
  const hospitals = load.value ?? []
  return { role, load, hospitals, people: listHelpers(hospitals, role), saving, saveAt }
}
