/** Finds which of the patient's records her ordinary sharing does not open. */
import { toHex } from 'stele'
import { sensitiveResources } from 'stele/portal'
import { useSession } from '../app/session.ts'
import type { ShownChart } from '../chart/gaps.tsx'
import { useLoad } from '../ui/load.tsx'

export function useClosed(chart: ShownChart | undefined): ShownChart['closed'] {
  const { patientAccounts, ward } = useSession()
  const { value, error } = useLoad(async () => {
    if (chart === undefined || chart.isLoading) return undefined
    // Nodes show such a representative no labels.
    if (ward && (ward.level !== 'V' || ward.isRestricted)) return undefined
    // The check reads every label, and a record that has not loaded may tell others of a line.
    if (chart.rest) return 'later'
    const clients = patientAccounts.map(({ client }) => client)
    const sensitive = await sensitiveResources(
      clients,
      chart.resources,
      patientAccounts.map(({ subject }) => subject),
    )
    return new Set(sensitive.map(({ record }) => toHex(record)))
  }, [chart])
  return error === undefined ? value : 'unknown'
}
