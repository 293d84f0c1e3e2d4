/**
 * Remembers whose data went into each model, and compares a new model with all earlier ones.
 *
 * Each site compares its own patients. Every site of a model has at least k of them, so two models
 * that differ by 1 to k − 1 patients in all also do so at a site that they share.
 */
import type { Study } from '../client/study-types.ts'
import { isFew } from '../datasets/models/variables.ts'
import {
  patientDifference,
  type EarlierModel,
  type Patients,
} from '../datasets/models/differences.ts'
import { notCompared, type History } from '../datasets/models/session.ts'
import { studyError } from '../datasets/errors.ts'
import { DAY_MS } from '../../../primitives/time.ts'
import type { GatewayContext } from '../../../gateway/core/context.ts'
import { modelValues, studyFiles, studyOf, type ModelUse, type Offered } from './stores.ts'

const VALUES_KEPT_MS = 365 * DAY_MS

/** `k` is the larger k of the two models. */
type Compared = Omit<ModelUse, 'accounts'> & {
  readonly isSame: boolean
  /** Empty if the two models share no patient. */
  readonly accounts: readonly string[]
}

/** The earlier model may be another researcher's, so the message does not give its k. */
const tooClose = (patients: string, { privacy }: Study): Error =>
  studyError(
    'STUDY_MODEL_OVERLAP',
    `the ${patients} differ from those of an earlier model by fewer than ${privacy.k}, or than that model's k`,
  )

const sharesPatients = (patients: Patients, accounts: readonly string[]): boolean =>
  patientDifference(patients, accounts) < patients.length + accounts.length

/** Throws `STUDY_MODEL_OVERLAP`. */
export async function compareWithModels(
  context: GatewayContext,
  study: Study,
  patients: Patients,
): Promise<Compared[]> {
  const compared: Compared[] = []
  for await (const [, uses] of (await studyFiles(context, 'models')).entries()) {
    for (const use of uses) {
      const k = Math.max(use.k, study.privacy.k)
      const difference = patientDifference(patients, use.accounts)
      if (isFew(difference, k)) throw tooClose('patients with every value', study)
      const accounts = sharesPatients(patients, use.accounts) ? use.accounts : []
      compared.push({ ...use, k, accounts, isSame: difference === 0 })
    }
  }
  return compared
}

/** As for a table, the steward has approved how many close tables there may be. */
export async function compareWithTables(
  context: GatewayContext,
  { privacy: { k, overlaps } }: Study,
  patients: Patients,
): Promise<void> {
  let close = 0
  for await (const [, places] of (await studyFiles(context, 'placed')).entries())
    if (isFew(patientDifference(patients, Object.keys(places)), k)) close++
  if (close <= overlaps) return
  throw studyError(
    'STUDY_BUDGET_SPENT',
    `more tables than privacy.overlaps allows (${overlaps}) differ from the model by fewer than ${k} patients`,
  )
}

interface Present {
  readonly request: string
  /** The account of each row, in the order of `patients`. */
  readonly accounts: readonly string[]
  readonly patients: Patients
  /** For a Cox model: whether each row is in a risk set. */
  readonly atRisk: readonly boolean[] | undefined
  /** When the charts were read. */
  readonly readMs: number
}

/** Loads the values with which the present columns are compared. Throws `STUDY_MODEL_OVERLAP`. */
async function earlierModel(
  context: GatewayContext,
  study: Study,
  { patients, atRisk }: Present,
  { accounts, isSame, ...use }: Compared,
): Promise<EarlierModel> {
  const unrelated = { ...use, rows: undefined }
  if (!isSame && (atRisk === undefined || accounts.length === 0)) return unrelated
  const values = await (await modelValues(context)).get(use.request)
  if (values === undefined) return isSame ? { ...unrelated, variableCount: 0 } : unrelated
  const rows = patients.map((group) => group.map((account) => values.rows[account]).find(Boolean))
  if (atRisk === undefined || values.idle === undefined)
    return isSame ? { ...use, rows } : unrelated

  const wasIdle = new Set(values.idle)
  const wasAtRisk = new Set(accounts.filter((account) => !wasIdle.has(account)))
  // Another outcome of the same patients often has a few more at risk, so only its columns are compared.
  if (!isSame) {
    const difference = patientDifference(
      patients.filter((_, at) => atRisk[at]),
      [...wasAtRisk],
    )
    if (isFew(difference, use.k)) throw tooClose('patients at risk', study)
    if (difference > 0 || wasAtRisk.size === 0) return unrelated
  }
  const idle = patients.map(
    (group, at) => !atRisk[at] && !group.some((account) => wasAtRisk.has(account)),
  )
  return { ...use, rows, idle }
}

/** A repeat needs no new approval, so it must not pass merely because the earlier values have expired. */
async function demandComparableRepeat(
  context: GatewayContext,
  offered: Offered,
  { patients }: Present,
): Promise<void> {
  const uses = (await (await studyFiles(context, 'models')).get(offered.id)) ?? []
  const last = uses.findLast(
    (use) => use.variableCount > 0 && patientDifference(patients, use.accounts) === 0,
  )
  if (last === undefined || (await (await modelValues(context)).get(last.request)) !== undefined)
    return
  throw studyError(
    'STUDY_MODEL_OVERLAP',
    'the last fit of these patients is too old to compare with; request the study under a new name',
  )
}

/** The models that wait for their other sites before they are recorded. A restart ends their attempts. */
class Reservations {
  readonly held = new Set<Present>()
}

/** Throws `STUDY_MODEL_OVERLAP`. */
export async function openHistory(
  context: GatewayContext,
  offered: Offered,
  present: Present,
): Promise<History> {
  const { request, accounts, patients, atRisk, readMs } = present
  const study = studyOf(offered)
  const models = await studyFiles(context, 'models')
  const values = await modelValues(context)
  const { held } = context.service(Reservations)
  await demandComparableRepeat(context, offered, present)
  const earlier: EarlierModel[] = []
  for (const use of await compareWithModels(context, study, patients))
    if (use.request !== request) earlier.push(await earlierModel(context, study, present, use))
  const known = new Set([request, ...earlier.map((model) => model.request)])

  // All studies share the lock, so the second of two concurrent models always sees the first.
  const locked = <T>(work: () => Promise<T>): Promise<T> => context.locks.run('study models', work)
  const reserve = async (): Promise<boolean> => {
    const rivals = [...held].map((other) => other.accounts)
    for await (const [, uses] of models.entries())
      rivals.push(...uses.filter((use) => !known.has(use.request)).map((use) => use.accounts))
    if (rivals.some((rival) => sharesPatients(patients, rival))) return false
    held.add(present)
    return true
  }
  const record: History['record'] = async (variables) => {
    if (!held.has(present)) throw notCompared()
    const uses = (await models.get(offered.id)) ?? []
    if (uses.some((use) => use.request === request)) return
    const rows = Object.fromEntries(
      accounts.map((account, at) => [account, variables.map((each) => each.values[at]!)]),
    )
    const idle = atRisk && accounts.filter((_, at) => !atRisk[at])
    await values.put(request, { rows, idle, readMs, untilMs: Date.now() + VALUES_KEPT_MS })
    const use = { request, k: study.privacy.k, variableCount: variables.length, accounts }
    await models.put(offered.id, [...uses, use])
  }
  const forgetValues = async (): Promise<void> => {
    const uses = (await models.get(offered.id)) ?? []
    await models.put(
      offered.id,
      uses.map((use) => (use.request === request ? { ...use, variableCount: 0 } : use)),
    )
    await values.delete(request)
  }
  return {
    earlier,
    reserve: () => locked(reserve),
    release: () => void held.delete(present),
    record: (variables) => locked(() => record(variables)),
    forgetValues: () => locked(forgetValues),
  }
}
