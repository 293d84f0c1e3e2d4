/** Prepares a part of a chart for a summary that the patient hands over. */
import type { ChartResource } from '../charts/types.ts'
import { summaryKindOf } from '../../clinical/lasting-devices.ts'
import { textsAt } from '../../clinical/json.ts'
import { Links } from '../../clinical/links.ts'
import { text } from '../../clinical/words/words.ts'
import { toHex } from '../../primitives/bytes.ts'
import { summarizeChart } from './chart.ts'
import { entryOf, keyOf } from './items.ts'

const isPatient = ({ descriptor }: ChartResource): boolean => descriptor.resourceType === 'Patient'
const isResult = ({ descriptor }: ChartResource): boolean =>
  descriptor.resourceType === 'Observation' || descriptor.resourceType === 'DiagnosticReport'

/** The records that the heading rests on, except a code status that a newer one contradicts. */
function headingRecords(resources: readonly ChartResource[], nowMs: number): Set<string> {
  const { codeStatus, implants, pregnancy } = summarizeChart(resources, { nowMs })
  const standing = codeStatus.filter(
    ({ remarks }, at) => at === 0 || !remarks.includes(text.summary.disputed),
  )
  return new Set(textsAt([...standing, ...implants, ...pregnancy], 'records.record'))
}

/** What would look current only because the record that ends it is left out. */
function outdatedIn(
  all: readonly ChartResource[],
  chosen: readonly ChartResource[],
  nowMs: number,
): Set<string> {
  if (chosen.length === all.length) return new Set()
  const bearing = all.filter(
    (each) =>
      each.descriptor.resourceType === 'Encounter' || summaryKindOf(entryOf(each).json ?? {}),
  )
  const given = new Set(chosen)
  const whole = headingRecords(bearing, nowMs)
  const part = headingRecords(
    bearing.filter((each) => given.has(each)),
    nowMs,
  )
  return new Set([...part].filter((record) => !whole.has(record)))
}

/**
 * The `chosen` records, without those that would look valid because what withdraws or ends them is
 * left out. An account of which nothing was chosen gives no Patient, whose numbers tell the
 * hospital.
 */
export function partOfChart(
  all: readonly ChartResource[],
  chosen: readonly ChartResource[],
  nowMs = Date.now(),
): ChartResource[] {
  const outdated = outdatedIn(all, chosen, nowMs)
  const results = new Map(all.filter(isResult).map((each) => [each, entryOf(each)]))
  const [whole, part] = [all, chosen].map(
    (list) => new Links(list.flatMap((each) => results.get(each) ?? [])),
  )
  const records = chosen.filter((each) => {
    if (outdated.has(toHex(each.record))) return false
    const result = results.get(each)
    return result ? !whole!.isWithdrawn(result) || part!.isWithdrawn(result) : !isPatient(each)
  })
  const accounts = new Set(chosen.map(({ subject }) => keyOf(subject)))
  const people = all.filter((each) => isPatient(each) && accounts.has(keyOf(each.subject)))
  // A summary is useless without a name.
  const named = people[0] ? people : all.filter(isPatient).slice(0, 1)
  return [...named, ...records]
}
