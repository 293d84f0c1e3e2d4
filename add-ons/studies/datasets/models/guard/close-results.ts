/** Compares the patients of a new result with those of all that a site has released. */
import type { SteleError } from '../../../../../primitives/error.ts'
import { studyError } from '../../errors.ts'
import { isFew } from '../variables.ts'
import { findIsolatedGroup } from './isolated-group.ts'
import { countShared, difference, findConnected } from './released.ts'
import type { PatientSet, Released, ReleasedModel } from './released.ts'

/** An earlier model's larger k applies up to this size in a combination of three or more results. */
const INHERITED_K_MAX = 20

/** Patients whom a new result would isolate. */
export interface Conflict {
  readonly patients: readonly string[]
  /** The size that the group would need. */
  readonly k: number
  /** An earlier result may be another researcher's, so the message gives neither its name nor its k. */
  readonly refusal: SteleError
}

export interface NewResult {
  readonly k: number
  readonly patients: PatientSet
  /** For a Cox model: the patients who are in a risk set. The others move no coefficient. */
  readonly atRisk?: PatientSet | undefined
}

const tooClose = (patients: string, k: number): SteleError =>
  studyError(
    'STUDY_MODEL_OVERLAP',
    `the ${patients} differ from those of an earlier model by fewer than ${k}, or than that model's k`,
  )

export const isolating = (): SteleError =>
  studyError(
    'STUDY_MODEL_OVERLAP',
    'sums and differences of this result and earlier ones could isolate fewer than k patients',
  )

/** Finds a conflict with one earlier model, or else with any combination of them. */
export async function findModelConflict(
  present: NewResult,
  models: readonly ReleasedModel[],
): Promise<Conflict | undefined> {
  const connected = findConnected(models, present.patients)
  for (const model of connected) {
    const conflict = await findPairConflict(present, model)
    if (conflict !== undefined) return conflict
  }
  const conflict = findCombinedConflict(present, patientSets(connected))
  return conflict ?? findInheritedConflict(present, connected)
}

async function findPairConflict(
  present: NewResult,
  model: ReleasedModel,
): Promise<Conflict | undefined> {
  const k = Math.max(present.k, model.k)
  const differing = difference(present.patients, model.patients)
  if (isFew(differing.length, k))
    return { patients: differing, k, refusal: tooClose('patients with every value', present.k) }
  // Another outcome of the same patients often has a few more at risk, so only its columns are compared.
  if (differing.length === 0 || present.atRisk === undefined) return undefined
  if (present.atRisk.size - countShared(present.atRisk, model.patients) >= k) return undefined
  const wasAtRisk = (await model.readValues())?.atRisk
  if (wasAtRisk === undefined) return undefined
  const patients = difference(present.atRisk, wasAtRisk)
  if (!isFew(patients.length, k)) return undefined
  return { patients, k, refusal: tooClose('patients at risk', present.k) }
}

/** Applies an earlier model's larger k to the combinations that need that model. */
function findInheritedConflict(
  present: NewResult,
  models: readonly ReleasedModel[],
): Conflict | undefined {
  for (const k of new Set(models.map((model) => Math.min(model.k, INHERITED_K_MAX)))) {
    if (k <= present.k) continue
    const laxer = patientSets(models.filter((model) => model.k < k))
    if (findIsolatedGroup(present.patients, laxer, k).kind === 'group') continue
    const conflict = findCombinedConflict({ ...present, k }, patientSets(models))
    if (conflict !== undefined) return conflict
  }
  return undefined
}

/** Finds a conflict with the classes of one table, or with whole tables and models combined. */
export function findTableConflict(present: NewResult, released: Released): Conflict | undefined {
  if (released.tables.length === 0) return undefined
  for (const { classes } of released.tables) {
    const conflict = findCombinedConflict(present, classes)
    if (conflict !== undefined) return conflict
  }
  const results = findConnected([...released.models, ...released.tables], present.patients)
  return findCombinedConflict(present, patientSets(results))
}

/** Throws `STUDY_MODEL_OVERLAP` if the search cannot show that the result is safe. */
export function findCombinedConflict(
  { patients, k }: NewResult,
  earlier: readonly PatientSet[],
): Conflict | undefined {
  const isRepeat = (set: PatientSet): boolean =>
    set.size === patients.size && countShared(set, patients) === set.size
  if (earlier.some(isRepeat)) return undefined
  const found = findIsolatedGroup(patients, earlier, k)
  if (found.kind === 'undecided') throw isolating()
  if (found.kind === 'none') return undefined
  return { patients: found.patients, k, refusal: isolating() }
}

export const patientSets = (results: readonly { readonly patients: PatientSet }[]): PatientSet[] =>
  results.map(({ patients }) => patients)
