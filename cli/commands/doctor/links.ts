/** Warns while the custodian has charts left to link. */
import { askLocal, attempt, type Listener } from './ask.ts'
import { findingsOf, type Finding } from './finding.ts'
import type { Site } from './site.ts'

const GUIDE = 'docs/operators/upgrading.md#linking-stored-records'
const GAUGE = /^stele_custodian_unlinked_charts\{.*state="(\w+)".*\} ([1-9]\d*)$/gm

export async function checkLinks(site: Site, admin: Listener): Promise<Finding[]> {
  const found = findingsOf('links')
  const answer = await attempt(() => askLocal(site, admin, '/metrics'))
  if ('reason' in answer)
    return [found.skipped(`the custodian gives no metrics (${answer.reason})`, 'Read its log.')]
  return [...answer.value.body.matchAll(GAUGE)].map(([, state, count]) =>
    state === 'waiting'
      ? found.warn(
          `charts left to link: ${count}; their emergency summaries may be incomplete, and their originals may still show closed records`,
          `Keep the custodian running. See ${GUIDE}.`,
        )
      : found.warn(
          `charts that could not be linked: ${count}`,
          `Run stele custody status, and read the custodian's log. See ${GUIDE}.`,
        ),
  )
}
