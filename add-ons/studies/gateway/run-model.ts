/** Takes a model from the approvals to its result. After a restart it runs again from the top. */
import { randomBytes, randomInt } from 'node:crypto'
import { setTimeout as sleep } from 'node:timers/promises'
import type { FittedModel } from '../client/model-types.ts'
import { demandLevelFits } from '../datasets/level.ts'
import { modelWarnings } from '../datasets/models/warnings.ts'
import { SteleError } from '../../../primitives/error.ts'
import { labellerOf } from '../../../gateway/core/labeller.ts'
import type { Run } from './run.ts'
import type { ModelEnd, ParamsOf } from './steps.ts'
import type { Requested } from './stores.ts'

const ATTEMPT_PAUSE_MS = 1_000

export async function makeModel(run: Run, requested: Requested): Promise<FittedModel> {
  const { id: study, offer, models = [] } = requested
  const request = requested.run!.request!
  run.waitFrom(requested.run!.startedMs)
  await run.awaitApprovals(offer)

  run.activity = 'The sites are selecting consenting patients and building their rows.'
  const selected = await run.askAll(run.study.sites, 'select', { study, request })
  const given = selected.flatMap(({ findings }) => findings ?? [])
  const unread = demandLevelFits(run.study, labellerOf(run.context))

  run.activity = 'The sites are fitting the model.'
  for (;;) {
    const end = await relay(run, study, request)
    if (end?.kind === 'refused') throw new SteleError({ code: end.code, message: end.message })
    if (end !== undefined) {
      const warnings = modelWarnings(run.study, given, unread, end.fit.hasIncomplete)
      return { ...end.fit, number: models.length + 1, timeMs: Date.now(), warnings }
    }
    // Two models that held each other off must not meet again in every attempt.
    await sleep(randomInt(ATTEMPT_PAUSE_MS, 3 * ATTEMPT_PAUSE_MS), undefined, {
      signal: run.signal,
    })
  }
}

/** Carries each site's messages to all sites. Returns undefined if a site has lost its session. */
async function relay(run: Run, study: string, request: string): Promise<ModelEnd | undefined> {
  const attempt = randomBytes(32).toString('hex')
  let messages: ParamsOf<'fit'>['messages'] = []
  for (let turn = 0; ; turn++) {
    run.demandTimeLeft()
    const params: ParamsOf<'fit'> = { study, request, attempt, turn, messages }
    const answers = await run.askAll(run.study.sites, 'fit', params)
    // All sites derive the same result, so one is enough if another restarts in the last turn.
    const end =
      answers.find((each) => each.kind === 'refused') ??
      answers.find((each) => each.kind === 'fitted')
    messages = answers.flatMap((each) => (each.kind === 'message' ? [each.message] : []))
    if (end !== undefined || messages.length < answers.length) return end
  }
}
