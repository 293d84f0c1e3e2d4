/** Says whether the hospital reads its own charts in the present outage, and when that ends. */
import { timeText } from '../../support/text/audit-text.ts'
import { findingsOf, type Finding } from './finding.ts'

/** `metrics` are the node's. There is no finding without an outage, or if reading in one is off. */
export function checkOutageReading(metrics: ReadonlyMap<string, number> | undefined): Finding[] {
  const untilMs = Math.round(1000 * (metrics?.get('outage_reading_until_timestamp_seconds') ?? 0))
  if (untilMs === 0) return []
  const found = findingsOf('outage')
  const end = timeText(untilMs)
  const renew = 'To go on after that, run `stele outage renew` with the governance key.'
  if (metrics!.get('outage_reading_open') === 1)
    return [
      found.warn(`the network is down; this hospital reads its own charts until ${end}`, renew),
    ]
  if (untilMs <= Date.now())
    return [found.fail(`the network is down, and reading its own charts ended at ${end}`, renew)]
  const text = 'the network is down, and this hospital cannot read its own charts'
  return [found.fail(text, "Start the custodian. If it runs, read the end of the node's log.")]
}
