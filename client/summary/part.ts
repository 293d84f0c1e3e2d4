/** Prepares a part of a chart for a summary that the patient hands over. */
import type { ChartResource } from '../charts/types.ts'
import { Links } from '../../clinical/links.ts'
import { entryOf, keyOf } from './items.ts'

const isPatient = ({ descriptor }: ChartResource): boolean => descriptor.resourceType === 'Patient'
const isResult = ({ descriptor }: ChartResource): boolean =>
  descriptor.resourceType === 'Observation' || descriptor.resourceType === 'DiagnosticReport'

/**
 * The `chosen` records, without results that would look valid because their withdrawn report is left
 * out. An account of which nothing was chosen gives no Patient, whose numbers tell the hospital.
 */
export function partOfChart(
  all: readonly ChartResource[],
  chosen: readonly ChartResource[],
): ChartResource[] {
  const results = new Map(all.filter(isResult).map((each) => [each, entryOf(each)]))
  const [whole, part] = [all, chosen].map(
    (list) => new Links(list.flatMap((each) => results.get(each) ?? [])),
  )
  const records = chosen.filter((each) => {
    const result = results.get(each)
    return result ? !whole!.isWithdrawn(result) || part!.isWithdrawn(result) : !isPatient(each)
  })
  const accounts = new Set(chosen.map(({ subject }) => keyOf(subject)))
  const people = all.filter((each) => isPatient(each) && accounts.has(keyOf(each.subject)))
  // A summary is useless without a name.
  const named = people[0] ? people : all.filter(isPatient).slice(0, 1)
  return [...named, ...records]
}
