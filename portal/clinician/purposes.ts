/** The purposes that the signed-in member of staff can choose, as the policy and consents say. */
import { listAllowedPurposes, listChartPurposes, purposeCovers } from 'stele/portal'
import type { AllowedPurpose, Purpose } from 'stele/portal'
import { useSession } from '../app/session.ts'
import { useLoad, type Load } from '../ui/load.tsx'
import type { RequestedPatient } from './target.ts'

/**
 * The widest purposes, with treatment first. An emergency has its own screen, and only the
 * patient's consent can show that a reading is at her request.
 */
export function everydayPurposes(allowed: readonly AllowedPurpose[]): Purpose[] {
  const all = allowed
    .map(({ purpose }) => purpose)
    .filter((each) => !purposeCovers('ETREAT', each) && !purposeCovers('PATRQT', each))
  return all
    .filter((each) => !all.some((other) => other !== each && purposeCovers(other, each)))
    .sort((a, b) => Number(b === 'TREAT') - Number(a === 'TREAT'))
}

export function useAllowed(action: 'read' | 'search'): Load<readonly AllowedPurpose[]> {
  const { client, account } = useSession().staff!
  return useLoad(
    (signal) => listAllowedPurposes(client, { account: account.id, action }, { signal }),
    [client, action],
  )
}

/** Without a consent that fits, it gives one purpose of the policy, for the ledger to decide. */
export function useChartPurposes({ accounts }: RequestedPatient): Load<Purpose[]> {
  const { client, account } = useSession().staff!
  return useLoad(
    async (signal) => {
      const subjects = accounts.map(({ subject }) => subject)
      const fitting = await listChartPurposes(client, subjects, { signal })
      if (fitting.length > 0) return fitting
      const allowed = await listAllowedPurposes(client, { account: account.id }, { signal })
      return everydayPurposes(allowed).slice(0, 1)
    },
    [client, accounts],
  )
}
