/** One attempt at a study: asks the sites for steps, and knows who is being waited for. */
import { createHash } from 'node:crypto'
import { setTimeout as sleep } from 'node:timers/promises'
import { postToPortal, signedMethod } from '../../../client/gateway/call.ts'
import type { Study, StudyWait } from '../client/study-types.ts'
import type { Offer } from '../datasets/definition.ts'
import { studyError } from '../datasets/errors.ts'
import { timeoutSignal } from '../../../primitives/async/timeout-signal.ts'
import { SteleError } from '../../../primitives/error.ts'
import { DAY_MS } from '../../../primitives/time.ts'
import { portalOf } from '../../../gateway/core/addresses.ts'
import type { GatewayContext } from '../../../gateway/core/context.ts'
import { STEP_BYTES_MAX, STEP_METHOD, type ParamsOf, type Results, type Step } from './steps.ts'

const CALL_TIMEOUT_MS = 300_000
const PAUSE_MS = { first: 500, longest: 30_000 }
/** A gateway that has just restarted refuses older signatures, and a failure may pass. */
const PASSING = ['GATEWAY_UNAUTHENTICATED', 'GATEWAY_INTERNAL', 'GATEWAY_NOT_FOUND']

const SILENCE: Readonly<Record<StudyWait['reason'], string>> = {
  approval: 'did not decide',
  work: 'did not finish',
  unreachable: 'did not answer',
}

export class Run {
  readonly context: GatewayContext
  readonly study: Study
  /** What is happening, as one sentence. */
  activity = 'Starting.'
  nameOf = (member: number): string => `Member ${member}`
  readonly #waits = new Map<number, StudyWait['reason']>()
  readonly #stopping = new AbortController()
  readonly signal: AbortSignal
  #deadlineMs = Infinity

  constructor(context: GatewayContext, study: Study) {
    this.context = context
    this.study = study
    this.signal = AbortSignal.any([context.signal, this.#stopping.signal])
  }

  get waitingFor(): StudyWait[] {
    const waits = [...this.#waits].toSorted(([a], [b]) => a - b)
    return waits.map(([member, reason]) => ({ member, name: this.nameOf(member), reason }))
  }

  stop(): void {
    this.#stopping.abort()
  }

  /** Sites get `waitDays` from this time. */
  waitFrom(timeMs: number): void {
    this.#deadlineMs = timeMs + this.study.waitDays * DAY_MS
  }

  /** Throws `STUDY_SITE_SILENT` once the time is up. */
  demandTimeLeft(): void {
    if (Date.now() < this.#deadlineMs) return
    const silent = this.waitingFor.map(({ name, reason }) => `${name} ${SILENCE[reason]}`)
    const message = `${silent.join(', and ') || 'the study did not finish'} within ${this.study.waitDays} days`
    throw studyError('STUDY_SITE_SILENT', message)
  }

  async awaitApprovals(offer: Offer): Promise<void> {
    this.activity = 'Waiting for the stewards to approve.'
    await this.#atEach(this.study.sites, async (member, signal) => {
      for (;;) {
        const { decision } = await this.#ask(member, 'offer', offer, signal)
        if (decision === 'approved') return
        if (decision === 'declined')
          throw studyError('STUDY_DECLINED', `${this.nameOf(member)} declined the study`)
        this.demandTimeLeft()
      }
    })
  }

  /** The results in the order of `members`. The first failure ends the others. */
  askAll<S extends Step>(
    members: readonly number[],
    step: S,
    params: ParamsOf<S>,
  ): Promise<Results[S][]> {
    return this.#atEach(members, (member, signal) => this.#ask(member, step, params, signal))
  }

  /** Asks all `members` until `isEnough` says so after an answer. One that refuses is no veto. */
  async askUntil<S extends Step>(
    members: readonly number[],
    step: S,
    params: ParamsOf<S>,
    isEnough: (result: Results[S]) => Promise<boolean>,
  ): Promise<void> {
    const enough = new AbortController()
    try {
      await this.#atEach(members, async (member, signal) => {
        const asking = this.#ask(member, step, params, AbortSignal.any([signal, enough.signal]))
        const result = await asking.catch((error: unknown) => {
          if (!(error instanceof SteleError) || error.code === 'STUDY_SITE_SILENT') throw error
          this.context.logger.warn({ member, step, code: error.code }, 'a member refused a step')
        })
        this.#waits.delete(member)
        if (result !== undefined && (await isEnough(result))) enough.abort()
      })
    } catch (error) {
      if (!enough.signal.aborted) throw error
    }
  }

  async #atEach<T>(
    members: readonly number[],
    work: (member: number, signal: AbortSignal) => Promise<T>,
  ): Promise<T[]> {
    const failed = new AbortController()
    const signal = AbortSignal.any([this.signal, failed.signal])
    const all = members.map((member) =>
      work(member, signal).finally(() => this.#waits.delete(member)),
    )
    try {
      return await Promise.all(all)
    } finally {
      failed.abort()
      await Promise.allSettled(all)
    }
  }

  async #ask<S extends Step>(
    member: number,
    step: S,
    params: ParamsOf<S>,
    signal: AbortSignal,
  ): Promise<Results[S]> {
    const body = Buffer.from(JSON.stringify(params))
    if (body.length > STEP_BYTES_MAX)
      throw studyError(
        'STUDY_COHORT_LARGE',
        'this table and the earlier ones are too large to compare',
      )
    const reason = step === 'offer' ? 'approval' : 'work'
    this.#waits.set(member, reason)
    for (let pauseMs = PAUSE_MS.first; ; this.demandTimeLeft()) {
      try {
        const { value } = await postStep(this.context, member, step, body, signal)
        this.#waits.set(member, reason)
        if (value !== undefined) return value
      } catch (error) {
        if (!(error instanceof SteleError)) throw error
        const { code, message, retryable } = error
        if (!retryable && !PASSING.includes(code))
          throw new SteleError({ code, message: `at ${this.nameOf(member)}, ${message}` })
        this.context.logger.debug({ member, step, code }, 'a site did not carry out a step')
        this.#waits.set(member, 'unreachable')
        await sleep(pauseMs, undefined, { signal })
        pauseMs = Math.min(2 * pauseMs, PAUSE_MS.longest)
      }
    }
  }
}

/** Has no `value` while the site is still working. */
export function postStep<S extends Step>(
  context: GatewayContext,
  member: number,
  step: S,
  body: Buffer,
  signal: AbortSignal,
): Promise<{ value?: Results[S] }> {
  const params = {
    step,
    size: body.length,
    sha256: createHash('sha256').update(body).digest('hex'),
  }
  return postToPortal(portalOf(context, member), STEP_METHOD, {
    headers: {
      ...context.institution.client.signedHeaders(signedMethod(member, STEP_METHOD), params),
      'stele-params': encodeURIComponent(JSON.stringify(params)),
      'content-type': 'application/octet-stream',
    },
    body: new Uint8Array(body),
    signal: AbortSignal.any([signal, timeoutSignal(CALL_TIMEOUT_MS)]),
  })
}
