/**
 * Compares the categories of two models that have the same sites, but not the same patients.
 *
 * If a subgroup leaves out a site's only smoker and no other site's, the two sums over smokers differ
 * by her value. Her site cannot hide her, so the fit adds up such differences over all sites.
 */
import type { Study } from '../../../client/study-types.ts'
import type { Vector } from '../matrix.ts'
import { countShared, type PatientSet, type ReleasedModel, type VariableRole } from './released.ts'

export interface PartialOverlap {
  readonly roles: readonly VariableRole[]
  /** The earlier variables of each present patient who was in that model. */
  readonly rows: readonly (Vector | undefined)[]
  /** The variables of that model's other patients. */
  readonly dropped: readonly Vector[]
}

export async function readPartialOverlap(
  { sites }: Study,
  patients: PatientSet,
  model: ReleasedModel,
): Promise<PartialOverlap | undefined> {
  const hasSameSites = sites.length > 1 && sites.join() === model.sites?.join()
  if (!hasSameSites || countShared(patients, model.patients) === 0) return undefined
  const values = await model.readValues()
  if (values === undefined) return undefined
  return {
    roles: values.roles,
    rows: [...patients].map((patient) => values.rows.get(patient)),
    dropped: [...values.rows].filter(([patient]) => !patients.has(patient)).map(([, row]) => row),
  }
}

/** Counts the patients for whom a variable differs from an earlier category, unless they are over one. */
export function countLoneDifference(
  values: Vector,
  { roles, rows, dropped }: PartialOverlap,
  earlier: number,
): number | undefined {
  if (roles[earlier] !== 'level') return undefined
  let differing = 0
  for (let at = 0; at < values.length && differing < 2; at++)
    if (values[at] !== (rows[at]?.[earlier] ?? 0)) differing++
  for (let at = 0; at < dropped.length && differing < 2; at++)
    if (dropped[at]![earlier] !== 0) differing++
  return differing < 2 ? differing : undefined
}
