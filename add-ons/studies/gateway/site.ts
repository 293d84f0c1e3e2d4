/** Carries out one step of a study for the institution that coordinates it. */
import { causeOf, resultOf } from '../../../client/failed-call.ts'
import { SteleError } from '../../../primitives/error.ts'
import type { GatewayContext } from '../../../gateway/core/context.ts'
import { checked } from '../../../gateway/core/api.ts'
import { badRequest, forbidden, Refusal } from '../../../gateway/core/refusal.ts'
import { approvedStudy, receiveOffer } from './approvals.ts'
import { attest, compare, overlap } from './site-checks.ts'
import { count } from './site-count.ts'
import { fit } from './site-model.ts'
import { answer, contribute } from './site-series.ts'
import { claim, compute, select } from './site-table.ts'
import { STEPS, type ParamsOf, type Step } from './steps.ts'
import type { Offered } from './stores.ts'

type ApprovedStep = Exclude<Step, 'offer' | 'attest' | 'count'>
type Handler<S extends Step> = (
  context: GatewayContext,
  offered: Offered,
  params: ParamsOf<S>,
) => Promise<object>

/** These need the steward's approval. */
const HANDLERS: { readonly [S in ApprovedStep]: Handler<S> } = {
  select,
  compute,
  claim,
  overlap,
  compare,
  fit,
  contribute,
  answer,
}

export async function carryOut(
  context: GatewayContext,
  caller: number,
  step: Step,
  body: string,
): Promise<object> {
  const json = parse(body)
  try {
    if (step === 'attest') return await attest(context, checked(STEPS.attest, json))
    if (step === 'count') return await count(context, caller, checked(STEPS.count, json))
    if (step === 'offer') {
      const offer = checked(STEPS.offer, json)
      if (offer.owner !== caller) throw forbidden('an institution can send only its own studies')
      return await receiveOffer(context, offer)
    }
    const params = checked(STEPS[step], json) as ParamsOf<ApprovedStep>
    const handle = HANDLERS[step] as Handler<ApprovedStep>
    return await context.locks.run(`study ${params.study}`, async () =>
      handle(context, await approvedStudy(context, caller, params.study), params),
    )
  } catch (error) {
    throw asRefusal(error)
  }
}

function parse(body: string): unknown {
  try {
    return JSON.parse(body)
  } catch {
    throw badRequest('the body must be JSON')
  }
}

/** The cause reaches the researcher, so it goes without details, which can hold counts and rows. */
export function asRefusal(error: unknown): unknown {
  if (!(error instanceof SteleError) || error instanceof Refusal || error.retryable) return error
  const cause = causeOf(error)
  if (cause === 'RELEASE_AWAITS_VERDICT')
    return new Refusal(503, cause, 'an earlier try is pending')
  if (cause === 'ANONYMIZATION_UNSATISFIABLE')
    return new Refusal(422, cause, 'too many groups have fewer than l different values')
  if (cause === 'DATASET_CONSENT_ENDED')
    return new Refusal(422, cause, 'a selected patient has just withdrawn; request the study again')
  if (resultOf(error) !== undefined) return new Refusal(422, cause, `the ledger refused: ${cause}`)
  const isExplained = /^(STUDY|DATASET|ANONYMIZATION|JOINT|MASK|AGGREGATE|DEFINITION)_/.test(cause)
  return isExplained ? new Refusal(422, cause, error.message) : error
}
