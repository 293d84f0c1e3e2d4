/** Loads the patients who have named the user as a contact, with their petitions. */
import { getFamily, listWards, type PetitionView, type WardView } from 'stele/family'
import type { OwnAccount } from '../app/session.ts'

export interface GuardedWard {
  /** The user's account that the patient has named. */
  readonly own: OwnAccount
  readonly ward: WardView
  readonly petitions: readonly PetitionView[]
}

export interface GuardedWards {
  readonly wards: readonly GuardedWard[]
  /** A part of the audit archive could not be read, so a patient or a petition may be missing. */
  readonly isIncomplete: boolean
}

/** `isWanted` leaves out patients before their petitions are read. */
export async function loadGuardedWards(
  accounts: readonly OwnAccount[],
  isWanted: (ward: WardView) => boolean = () => true,
): Promise<GuardedWards> {
  let isIncomplete = false
  const onIncomplete = (): void => {
    isIncomplete = true
  }
  async function withPetitions(own: OwnAccount, ward: WardView): Promise<GuardedWard> {
    const { petitions, incomplete } = await getFamily(own.client, { subject: ward.subject })
    if (incomplete) onIncomplete()
    return { own, ward, petitions }
  }
  const lists = accounts.map(async (own) => {
    const listed = await listWards(own.client, { onIncomplete })
    const guarded = listed.filter((ward) => ward.isGuardian && isWanted(ward))
    return Promise.all(guarded.map((ward) => withPetitions(own, ward)))
  })
  const wards = (await Promise.all(lists)).flat()
  return { wards, isIncomplete }
}
