/** One site's part in a model, from its first message to the result. The order is the safeguard. */
import type { Study } from '../../../client/studies/study-types.ts'
import { errorCode } from '../../../primitives/error.ts'
import { Channel, type Message, type Party } from './channel.ts'
import { countPatients } from './counts.ts'
import { demandDistinctColumns, type EarlierModel } from './differences.ts'
import { fitModel, type Fit } from './fit.ts'
import type { Row, Variable } from './variables.ts'

/** The models that have used a site's patients. */
export interface History {
  readonly earlier: readonly EarlierModel[]
  /** Adds the present model durably. Throws if another was added that must be compared first. */
  record(variables: readonly Variable[]): Promise<void>
  /** Later models are then compared only with the present model's patients. */
  forgetValues(): Promise<void>
}

export interface SiteData {
  readonly rows: readonly Row[]
  /** The patients of the cohort who lack a value, and are not among `rows`. */
  readonly incomplete: number
  readonly history: History
}

export type Session = AsyncGenerator<Message, Fit, readonly Message[]>

export async function* modelSession(
  party: Party,
  study: Study,
  { rows, incomplete, history }: SiteData,
): Session {
  const channel = yield* Channel.open(party)
  const counts = yield* countPatients(channel, study, rows, incomplete)
  yield* demandDistinctColumns(channel, counts.variables, history.earlier)
  // Only counts have left so far. A model that they refuse must not block its corrected version.
  await history.record(counts.variables)
  try {
    return yield* fitModel(channel, study, counts)
  } catch (error) {
    // An outlier is refused before any score leaves. Narrower bounds change only that one value.
    if (errorCode(error) === 'STUDY_MODEL_SMALL') await history.forgetValues()
    throw error
  }
}
