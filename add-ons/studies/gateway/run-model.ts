/** Takes a model from the approvals to its result. After a restart it runs again from the top. */
import { randomBytes, randomInt } from 'node:crypto'
import { setTimeout as sleep } from 'node:timers/promises'
import type { FittedModel, SensitivityResult } from '../client/model-types.ts'
import { demandLevelFits } from '../datasets/level.ts'
import { roundTerm } from '../datasets/models/rounding.ts'
import { modelWarnings } from '../datasets/models/warnings.ts'
import { SteleError } from '../../../primitives/error.ts'
import { labellerOf } from '../../../gateway/core/labeller.ts'
import type { Run } from './run.ts'
import type { ModelEnd, ParamsOf } from './steps.ts'
import type { Requested } from './stores.ts'

const ATTEMPT_PAUSE_MS = 1_000
/** How a site answers after a withdrawal, and after an erasure has deleted its rows. */
const PATIENT_LEFT = ['DATASET_CONSENT_ENDED', 'STUDY_TERMS_DIFFER']

type AnalysisParams = Pick<ParamsOf<'fit'>, 'study' | 'request' | 'sensitivity'>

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
  const main = await fitAnalysis(run, { study, request })
  if (main.kind === 'refused') throw new SteleError({ code: main.code, message: main.message })
  const sensitivity = await fitSensitivityAnalyses(run, { study, request })
  return {
    ...main.fit,
    // A site of release 0.4 does not round its result.
    terms: main.fit.terms.map((term) => (term.roundedTo === undefined ? roundTerm(term) : term)),
    ...(sensitivity.length > 0 && { sensitivity }),
    number: models.length + 1,
    timeMs: Date.now(),
    warnings: modelWarnings(run.study, given, unread, main.fit.hasIncomplete),
  }
}

async function fitSensitivityAnalyses(
  run: Run,
  main: AnalysisParams,
): Promise<SensitivityResult[]> {
  const { sensitivity = [] } = run.study.model!
  const results: SensitivityResult[] = []
  for (const [at, { name }] of sensitivity.entries()) {
    run.activity = `The sites are fitting sensitivity analysis ${at + 1} of ${sensitivity.length}.`
    const end = await fitAnalysis(run, { ...main, sensitivity: at + 1 }).catch(refuseIfPatientLeft)
    if (end.kind === 'fitted') results.push({ name, fit: end.fit })
    else results.push({ name, refusal: { code: end.code, message: end.message } })
  }
  return results
}

/**
 * A withdrawal or an erasure ends the remaining analyses. The finished ones are kept, because they
 * have left the sites already, and a repeat without that one patient would be refused.
 */
function refuseIfPatientLeft(error: unknown): ModelEnd {
  if (!(error instanceof SteleError) || !PATIENT_LEFT.includes(error.code)) throw error
  return {
    kind: 'refused',
    code: error.code,
    message: 'the selected patients can no longer be used',
  }
}

/** Makes attempts until the analysis is fitted or refused. */
async function fitAnalysis(run: Run, analysis: AnalysisParams): Promise<ModelEnd> {
  for (;;) {
    const end = await relay(run, analysis)
    if (end !== undefined) return end
    // Two models that held each other off must not meet again in every attempt.
    await sleep(randomInt(ATTEMPT_PAUSE_MS, 3 * ATTEMPT_PAUSE_MS), undefined, {
      signal: run.signal,
    })
  }
}

/** Carries each site's messages to all sites. Returns undefined if a site has lost its session. */
async function relay(run: Run, analysis: AnalysisParams): Promise<ModelEnd | undefined> {
  const attempt = randomBytes(32).toString('hex')
  let messages: ParamsOf<'fit'>['messages'] = []
  for (let turn = 0; ; turn++) {
    run.demandTimeLeft()
    const params: ParamsOf<'fit'> = { ...analysis, attempt, turn, messages }
    const answers = await run.askAll(run.study.sites, 'fit', params)
    // All sites derive the same result, so one is enough if another restarts in the last turn.
    const end =
      answers.find((each) => each.kind === 'refused') ??
      answers.find((each) => each.kind === 'fitted')
    messages = answers.flatMap((each) => (each.kind === 'message' ? [each.message] : []))
    if (end !== undefined || messages.length < answers.length) return end
  }
}
