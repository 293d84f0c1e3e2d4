/** Guards an analysis once more just before its fit, and records whose data went into it. */
import type { Analysis } from '../datasets/models/analyses.ts'
import { alignEarlierModels } from '../datasets/models/differences.ts'
import { guardAnalysis } from '../datasets/models/guard/guard-analysis.ts'
import { findConnected, type Released } from '../datasets/models/guard/released.ts'
import { notCompared, type History } from '../datasets/models/session.ts'
import { toReleasedValues } from '../datasets/models/guard/summands.ts'
import type { RowsByPatient, Variable } from '../datasets/models/variables.ts'
import { DAY_MS } from '../../../primitives/time.ts'
import type { GatewayContext } from '../../../gateway/core/context.ts'
import { readReleased, type PresentAccounts } from './released-results.ts'
import { modelValues, studyFiles, type ModelUse } from './stores.ts'

const VALUES_KEPT_MS = 365 * DAY_MS

/** An analysis that is about to be fitted. */
interface PresentModel {
  readonly studyId: string
  /** Its `analysisId`. */
  readonly request: string
  readonly analysis: Analysis
  readonly rows: RowsByPatient
  readonly eligibleHash: string | undefined
  readonly presentAccounts: PresentAccounts
  /** When the charts were read. */
  readonly readMs: number
}

/** The models that wait for their other sites before they are recorded. A restart ends their attempts. */
class Reservations {
  readonly held = new Set<PresentModel>()
}

/**
 * Returns the rows that may be fitted, and the history with which the fit compares and records them.
 * Other results may have been released since the rows were selected. Throws `STUDY_MODEL_OVERLAP`.
 */
export async function openHistory(
  context: GatewayContext,
  selected: PresentModel,
): Promise<{ readonly rows: RowsByPatient; readonly history: History }> {
  const { request, analysis, presentAccounts } = selected
  const compared = await readReleased(context, presentAccounts)
  const rows = await chooseRows(selected, compared)
  const present = { ...selected, rows }
  const others = compared.models.filter((model) => model.request !== request)
  // All studies share the lock, so the second of two concurrent models always sees the first.
  const locked = <T>(work: () => Promise<T>): Promise<T> => context.locks.run('study models', work)
  const history: History = {
    earlier: await alignEarlierModels(analysis.study, rows, others),
    reserve: () => locked(() => reserve(context, present, compared)),
    release: () => void context.service(Reservations).held.delete(present),
    record: (variables) => locked(() => record(context, present, variables)),
    forgetValues: () => locked(() => forgetValues(context, present)),
  }
  return { rows, history }
}

/** A further attempt at a recorded model takes the same patients, so it reveals nothing new. */
async function chooseRows(
  { request, analysis, rows }: PresentModel,
  released: Released,
): Promise<RowsByPatient> {
  const recorded = released.models.find((model) => model.request === request)
  if (recorded === undefined) return guardAnalysis(analysis, rows, released)
  return new Map([...rows].filter(([patient]) => recorded.patients.has(patient)))
}

/** Reserves the model, unless it could be combined with a result that its guard has not seen. */
async function reserve(
  context: GatewayContext,
  present: PresentModel,
  compared: Released,
): Promise<boolean> {
  const { held } = context.service(Reservations)
  const { presentAccounts } = present
  const seen = new Set([
    present.request,
    ...compared.models.map(({ request }) => request),
    ...compared.tables.map(({ release }) => release),
  ])
  const { models, tables } = await readReleased(context, presentAccounts)
  const results = [
    ...models.map(({ request, patients }) => ({ patients, isSeen: seen.has(request) })),
    ...tables.map(({ release, patients }) => ({ patients, isSeen: seen.has(release) })),
    ...[...held].map(({ rows }) => {
      const accounts = [...rows.keys()].map((account) => presentAccounts.get(account) ?? account)
      return { patients: new Set(accounts), isSeen: false }
    }),
  ]
  const connected = findConnected(results, new Set(present.rows.keys()))
  if (!connected.every(({ isSeen }) => isSeen)) return false
  held.add(present)
  return true
}

async function record(
  context: GatewayContext,
  present: PresentModel,
  variables: readonly Variable[],
): Promise<void> {
  if (!context.service(Reservations).held.has(present)) throw notCompared()
  const { studyId, request, analysis, rows, eligibleHash, readMs } = present
  const models = await studyFiles(context, 'models')
  const uses = (await models.get(studyId)) ?? []
  if (uses.some((use) => use.request === request)) return
  const accounts = [...rows.keys()]
  const { rows: numbers, roles, atRisk } = toReleasedValues(analysis, rows, variables)
  const values = await modelValues(context)
  await values.put(request, {
    rows: Object.fromEntries(numbers),
    roles,
    idle: atRisk && accounts.filter((account) => !atRisk.has(account)),
    readMs,
    untilMs: Date.now() + VALUES_KEPT_MS,
  })
  const use: ModelUse = {
    request,
    analysis: analysis.name,
    k: analysis.study.privacy.k,
    sites: analysis.study.sites,
    variableCount: variables.length,
    accounts,
    eligibleHash,
  }
  await models.put(studyId, [...uses, use])
}

async function forgetValues(
  context: GatewayContext,
  { studyId, request }: PresentModel,
): Promise<void> {
  const models = await studyFiles(context, 'models')
  const uses = (await models.get(studyId)) ?? []
  await models.put(
    studyId,
    uses.map((use) => (use.request === request ? { ...use, variableCount: 0 } : use)),
  )
  await (await modelValues(context)).delete(request)
}
