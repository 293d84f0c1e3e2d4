/** Keeps the levels of writes that an erasure, a withdrawal or a limit on collection has stopped. */
import { latestVersion } from '../../../institution/charts/stored-chart.ts'
import { withAnswers } from '../../../institution/core/answers.ts'
import { ImportRun } from '../../../institution/writes/import-run.ts'
import type { PlannedResource } from '../../../interop/fhir/plan.ts'
import { groupBy } from '../../../primitives/group-by.ts'
import type { Author } from '../../auth/caller.ts'
import type { GatewayContext } from '../../core/context.ts'
import { isOwn } from './app-marks.ts'
import type { Lookups } from './lookups.ts'
import type { PatientTarget } from './patients.ts'
import type { WriteTarget } from './targets.ts'
import type { Write } from './write.ts'

const CLOSINGS: readonly unknown[] = ['COLLECTION_REFUSED', 'GATEWAY_RECORD_CLOSED']

export interface LabelledWrite {
  readonly target: WriteTarget
  readonly resource: PlannedResource
}

interface Parts {
  readonly context: GatewayContext
  readonly lookups: Lookups
  readonly patients: ReadonlyMap<Write, PatientTarget>
  readonly author: Author | undefined
  readonly isAtomic: boolean
}

/** `writes` are all those of the request. If it is atomic, one such refusal stops them all. */
export async function keepLevels(
  writes: readonly LabelledWrite[],
  { context, lookups, patients, author, isAtomic }: Parts,
): Promise<void> {
  const refused = writes.filter(({ target }) => CLOSINGS.includes(target.homed.write.refusal?.code))
  if (refused.length === 0) return
  // A refused write must not close a record that its caller could not have changed.
  const mayWrite = ({ target: { chart, place }, resource }: LabelledWrite): boolean => {
    if (author !== undefined && !isOwn(author, chart, place)) return false
    return latestVersion(place) === 0 || lookups.mayUpdate(resource.resourceType)
  }
  const newcomers = [...patients.values()].filter(({ isProvisional }) => isProvisional)
  const stopped = (isAtomic ? writes : refused).filter(mayWrite)
  for (const [chart, list] of groupBy(stopped, ({ target }) => target.chart)) {
    if (chart.isInstitutionChart || newcomers.some(({ account }) => account === chart.account))
      continue
    const { subject, source } = chart.scope
    const run = new ImportRun(withAnswers(context.institution), { source, indexSoon: true })
    const resources = list.map(({ resource }) => resource)
    // The writes of a turn share the chart's lock.
    await context.locks.run(`left out ${chart.account}`, () =>
      run.leaveOut({ subject, tagKey: chart.tagKey }, resources),
    )
  }
}
