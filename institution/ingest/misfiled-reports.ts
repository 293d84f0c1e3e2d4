/**
 * Notices a report that was sent for one patient, and then corrected or cancelled under another.
 * The update rules see only one chart, so the first report stays in force.
 *
 * Restricted, withdrawn and erased reports never count, so that a warning tells nothing about them.
 */
import { fillerTerm } from '../../custodian-api/messages/timeline.ts'
import type { Conversion } from '../../interop/conversion.ts'
import { isClosed } from '../../interop/fhir/import/spread.ts'
import { fillerNumbersOf, isVoidReport } from '../../interop/updates/filler-numbers.ts'
import { typeOf } from '../../interop/updates/elements.ts'
import type { Resource } from '../../interop/updates/view.ts'
import { toHex } from '../../primitives/bytes.ts'
import { createTagDictionary } from '../../privacy/tags.ts'
import { everTagged } from '../charts/log-index.ts'
import { canPack, readStoredChart } from '../charts/stored-chart.ts'
import { keyed, packedLevelOf } from '../charts/tagged-chart.ts'
import { retry } from '../core/retry.ts'
import { resourcesOf } from '../enrolment/claim.ts'
import { requireTagKey } from '../enrolment/identity-check.ts'
import type { ImportRun } from '../writes/import-run.ts'

export const IN_TWO_CHARTS =
  "its filler number is in another patient's chart too: check both charts"
export const NOT_COMPARED = 'its filler number could not be compared with those in other charts'

const RESULT_TYPES = ['DiagnosticReport', 'Observation']
const CHANGED_STATUS = /"status":"(?:corrected|amended|appended|cancelled|entered-in-error)"/
const REPORTS_MAX = 32
/** The latest time that the timeline can hold. */
const END_OF_TIME_MS = 2n ** 48n - 2n

type Parts = ImportRun['parts']

const isChanged = (result: Resource): boolean =>
  RESULT_TYPES.includes(typeOf(result)) &&
  (isVoidReport(result) || /^(?:corrected|amended|appended)$/.test(String(result['status'])))

/** Lists the filler numbers of a message's reports, if it corrects or cancels any result. */
function changedNumbers(conversion: Conversion): string[] {
  // Most messages change nothing, and need no parsing.
  if (conversion.type === 'CDA' || !CHANGED_STATUS.test(Buffer.from(conversion.bundle).toString()))
    return []
  const resources = resourcesOf(conversion)
  if (!resources.some(isChanged)) return []
  return resources.filter((each) => typeOf(each) === 'DiagnosticReport').flatMap(fillerNumbersOf)
}

/** Checks a message that was just stored in this account, and returns its warning if it needs one. */
export async function warnOfMisfiledReport(
  parts: Parts,
  subject: Uint8Array,
  conversion: Conversion,
): Promise<string[]> {
  const { client, custodian } = parts
  const changed = changedNumbers(conversion)
  if (changed.length === 0 || !(await canPack(client, { subject }))) return []
  const { log } = await readStoredChart(parts, subject)
  const tags = createTagDictionary(await requireTagKey(custodian, subject))
  // A correction that has found its report in this chart is no sign of a mix-up.
  const unmatched = changed.filter((number) => {
    const versions = everTagged(log, tags.tagOf(keyed(`DiagnosticReport message ${number}`)))
    return (
      versions.length > 0 && versions.every((each) => each.version === 1 && each.state === 'live')
    )
  })
  if (unmatched.length === 0) return []

  const page = await retry(client, () =>
    custodian.proposeVersions({
      type: 'DiagnosticReport',
      isHistory: false,
      clauses: [unmatched.map(fillerTerm)],
      subjects: null,
      height: 0n,
      asOfMs: END_OF_TIME_MS,
      fromMs: 0n,
      toMs: END_OF_TIME_MS,
      isDescending: true,
      after: null,
      limit: REPORTS_MAX,
    }),
  )
  if (page === undefined) return [NOT_COMPARED]
  const ownAccounts = [toHex(subject), ...(log.merged ?? [])]
  for (const { subject: other, record, isUnopened, outline } of page.versions) {
    // The timeline proposes what it could not read for every question.
    if (isUnopened || outline === null || ownAccounts.includes(toHex(other))) continue
    const chart = await readStoredChart(parts, other)
    const newest = chart.byId(record).packed.at(-1)
    if (chart.log.chart.isClosed || newest?.state !== 'live') continue
    if (!isClosed(packedLevelOf(newest, undefined))) return [IN_TWO_CHARTS]
  }
  return []
}
