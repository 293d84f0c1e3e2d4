/**
 * Remembers whose data went into each model, and compares a new model with all earlier ones.
 *
 * Each site compares its own patients. Every site of a model has at least k of them, so two models
 * that differ by 1 to k − 1 patients in all also do so at a site that they share.
 */
import type { Study } from '../../client/studies/study-types.ts'
import { isFew } from '../../datasets/studies/models/counts.ts'
import {
  patientDifference,
  type EarlierModel,
  type Patients,
} from '../../datasets/studies/models/differences.ts'
import type { History } from '../../datasets/studies/models/session.ts'
import { studyError } from '../../datasets/studies/errors.ts'
import { SteleError } from '../../primitives/error.ts'
import { DAY_MS } from '../../primitives/time.ts'
import type { GatewayContext } from '../core/context.ts'
import { modelValues, studyFiles, studyOf, type ModelUse, type Offered } from './stores.ts'

const VALUES_KEPT_MS = 365 * DAY_MS

type Compared = Omit<ModelUse, 'accounts'> & { readonly isSame: boolean }

/** Throws `STUDY_MODEL_OVERLAP`. Each result has the larger k of the two models. */
export async function compareWithModels(
  context: GatewayContext,
  { privacy }: Study,
  patients: Patients,
): Promise<Compared[]> {
  const compared: Compared[] = []
  for await (const [, uses] of (await studyFiles(context, 'models')).entries()) {
    for (const { accounts, ...use } of uses) {
      const k = Math.max(use.k, privacy.k)
      const difference = patientDifference(patients, accounts)
      if (isFew(difference, k))
        throw studyError(
          'STUDY_MODEL_OVERLAP',
          `the patients with every value differ from those of an earlier model by fewer than ${k}`,
        )
      compared.push({ ...use, k, isSame: difference === 0 })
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
  /** When the charts were read. */
  readonly readMs: number
}

/** Throws `STUDY_MODEL_OVERLAP`. */
export async function openHistory(
  context: GatewayContext,
  offered: Offered,
  { request, accounts, patients, readMs }: Present,
): Promise<History> {
  const study = studyOf(offered)
  const models = await studyFiles(context, 'models')
  const values = await modelValues(context)
  const others = async (): Promise<Compared[]> =>
    (await compareWithModels(context, study, patients)).filter((use) => use.request !== request)
  const rowsOf = async (use: Compared): Promise<EarlierModel['rows']> => {
    const { rows = {} } = (await values.get(use.request)) ?? {}
    return patients.map((group) => group.map((account) => rows[account]).find(Boolean))
  }
  const earlier: EarlierModel[] = []
  for (const use of await others())
    earlier.push({ ...use, rows: use.isSame ? await rowsOf(use) : undefined })

  // All studies share the lock, so the second of two concurrent models always sees the first.
  const record: History['record'] = (variables) =>
    context.locks.run('study models', async () => {
      const known = new Set(earlier.map((model) => model.request))
      if ((await others()).some((use) => use.isSame && !known.has(use.request))) {
        const message = 'another model of these patients must be compared first'
        throw new SteleError({ code: 'DATASET_NOT_COMPARED', message, retryable: true })
      }
      const uses = (await models.get(offered.id)) ?? []
      if (uses.some((use) => use.request === request)) return
      const timeMs = Date.now()
      const rows = Object.fromEntries(
        accounts.map((account, at) => [account, variables.map((each) => each.values[at]!)]),
      )
      await values.put(request, { rows, readMs, untilMs: timeMs + VALUES_KEPT_MS })
      const use = { request, timeMs, k: study.privacy.k, variableCount: variables.length, accounts }
      await models.put(offered.id, [...uses, use])
    })
  return { earlier, record, forgetValues: () => values.delete(request) }
}
