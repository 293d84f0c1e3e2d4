/** Lets concurrent requests to the custodian share one call. Each keeps its own checks and answer. */
import { Rounds, type RoundLimits } from '../client/packs/rounds.ts'
import { invariant } from '../primitives/assert.ts'
import type { WriteStep } from './requests/define-request.ts'
import { ROUND_REQUESTS_MAX } from './requests/limits.ts'

/** The link bounds the connections, and ends the calls to a custodian that is silent. */
const LIMITS: RoundLimits = {
  itemsMax: ROUND_REQUESTS_MAX,
  bytesMax: 1024 * 1024,
  patienceMs: 25,
  runningMax: Infinity,
  waitingMax: Infinity,
}

interface Asked {
  readonly body: Uint8Array
  readonly timeoutMs: number
}

interface Calls {
  one(body: Uint8Array, timeoutMs: number): Promise<Uint8Array>
  /** Undefined if the custodian is too old for rounds. */
  many(bodies: Uint8Array[], timeoutMs: number): Promise<Uint8Array[] | undefined>
}

export class RequestRounds {
  readonly #calls: Calls
  readonly #rounds: Partial<Record<WriteStep, Rounds<Asked, Uint8Array | undefined>>> = {}

  constructor(calls: Calls) {
    this.#calls = calls
  }

  /** Each step has its own rounds, so that a question does not wait for another write's disk. */
  async post(
    step: WriteStep | undefined,
    body: Uint8Array,
    timeoutMs: number,
  ): Promise<Uint8Array> {
    const rounds = step && (this.#rounds[step] ??= new Rounds(LIMITS, (all) => this.#send(all)))
    const answer = rounds && (await rounds.join({ body, timeoutMs }, body.length))
    return answer?.length ? answer : this.#calls.one(body, timeoutMs)
  }

  async #send(all: readonly Asked[]): Promise<(Uint8Array | undefined)[]> {
    const bodies = all.map(({ body }) => body)
    const timeoutMs = Math.max(...all.map((each) => each.timeoutMs))
    if (all.length === 1) return [await this.#calls.one(bodies[0]!, timeoutMs)]
    const answers = (await this.#calls.many(bodies, timeoutMs)) ?? all.map(() => undefined)
    invariant(answers.length === all.length, 'a round has an answer for each request')
    return answers
  }
}
