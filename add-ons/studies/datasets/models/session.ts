/** One site's part in a model, from its first message to the result. The order is the safeguard. */
import type { ModelFit } from '../../client/model-types.ts'
import { errorCode, SteleError } from '../../../../primitives/error.ts'
import type { Analysis } from './analyses.ts'
import { Channel, type Message, type Party } from './channel.ts'
import { countPatients } from './counts.ts'
import { demandDistinctColumns, type EarlierModel } from './differences.ts'
import { fitModel } from './fit.ts'
import { sumFlows, type SiteFlow } from './flow.ts'
import { describePatients } from './patient-table.ts'
import { roundTerm } from './rounding.ts'
import type { Row, Variable } from './variables.ts'

/** The models that have used a site's patients. */
export interface History {
  readonly earlier: readonly EarlierModel[]
  /** Holds off similar models until `release`. Returns false if one of them must be compared first. */
  reserve(): Promise<boolean>
  release(): void
  /** Adds the reserved model durably. */
  record(variables: readonly Variable[]): Promise<void>
  /** Later models are then compared only with the present model's patients. */
  forgetValues(): Promise<void>
}

export interface SiteData {
  readonly rows: readonly Row[]
  /** The patients of the cohort who lack a value, and are not among `rows`. */
  readonly incomplete: number
  readonly flow: SiteFlow | undefined
  readonly history: History
}

export type Session = AsyncGenerator<Message, ModelFit, readonly Message[]>

/** Ends the attempt, and makes the coordinator begin another. */
export const notCompared = (): SteleError =>
  new SteleError({
    code: 'DATASET_NOT_COMPARED',
    message: 'another model of these patients must be compared first',
    retryable: true,
  })

export async function* modelSession(
  party: Party,
  analysis: Analysis,
  { rows, incomplete, flow: ownFlow, history }: SiteData,
): Session {
  const { study } = analysis
  const channel = yield* Channel.open(party)
  const counts = yield* countPatients(channel, study, rows, incomplete)
  yield* demandDistinctColumns(channel, counts.variables, history.earlier)
  // Only counts have left so far. A model that they refuse must not block its corrected version.
  try {
    // If two sites each recorded another of two close models, neither model could ever be fitted.
    const isReserved = await history.reserve()
    const [conflicts] = yield* channel.sum([Number(!isReserved)])
    if (conflicts !== 0 || !isReserved) throw notCompared()
    await history.record(counts.variables)
  } finally {
    history.release()
  }
  try {
    const fit = yield* fitModel(channel, study, counts)
    // These sums come last, so a site of release 0.4, which knows neither, still gets to its result.
    const table = yield* describePatients(channel, analysis, counts)
    const flow = yield* sumFlows(channel, analysis, ownFlow, counts.patients)
    return { ...fit, terms: fit.terms.map(roundTerm), table, ...(flow && { flow }) }
  } catch (error) {
    // An outlier is refused before any score leaves. Narrower bounds change only that one value.
    if (errorCode(error) === 'STUDY_MODEL_SMALL') await history.forgetValues()
    throw error
  }
}
