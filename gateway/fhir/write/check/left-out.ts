/**
 * Records the confidentiality levels of writes that an erasure, a withdrawal or a limit on
 * collection has stopped. Their content is not stored, but the records that cite them must still
 * inherit those levels.
 */
import { latestVersion } from '../../../../institution/charts/stored-chart.ts'
import { withAnswers } from '../../../../institution/core/answers.ts'
import { ImportRun } from '../../../../institution/writes/import-run.ts'
import { provisionalAccounts } from '../patients/find-patient.ts'
import { isOwn } from '../shared/app-marks.ts'
import type { RefusalsByWrite } from '../shared/outcome.ts'
import type { CheckParts } from './draft-types.ts'
import type { LabelledWrite } from './labelled-writes.ts'

const REFUSAL_CODES: readonly unknown[] = ['COLLECTION_REFUSED', 'GATEWAY_RECORD_CLOSED']

/**
 * Records the levels of the writes with such a refusal. In an atomic request it records the levels
 * of all `writes`, since the refusal stops them all.
 */
export async function keepLevels(
  writes: readonly LabelledWrite[],
  refusals: RefusalsByWrite,
  { request, patients }: CheckParts,
): Promise<void> {
  const { context, lookups, options } = request
  const { author } = request.caller.grant
  const refused = writes.filter(({ target }) =>
    REFUSAL_CODES.includes(refusals.get(target.placed.write)?.code),
  )
  if (refused.length === 0) return
  // A refused write must not close a record that its caller could not have changed.
  const mayWrite = ({ target: { chart, chartRecord }, resource }: LabelledWrite): boolean => {
    if (author !== undefined && !isOwn(author, chart, chartRecord)) return false
    return latestVersion(chartRecord) === 0 || lookups.mayUpdate(resource.resourceType)
  }
  const provisional = provisionalAccounts(patients)
  const stopped = (options.isAtomic ? writes : refused).filter(mayWrite)
  for (const [chart, list] of Map.groupBy(stopped, ({ target }) => target.chart)) {
    if (chart.isInstitutionChart || provisional.has(chart.account)) continue
    const { subject, source } = chart.scope
    const run = new ImportRun(withAnswers(context.institution), { source, indexSoon: true })
    const resources = list.map(({ resource }) => resource)
    // The writes of a group share the chart's lock, so this needs a lock of its own.
    await context.locks.run(`left out ${chart.account}`, () =>
      run.leaveOut({ subject, tagKey: chart.tagKey }, resources),
    )
  }
}
