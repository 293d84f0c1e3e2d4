/**
 * Runs the steps of a sample network's start. It repeats a step after a passing failure, says what
 * it is waiting for, and gives up only when a service has ended or nothing makes progress.
 */
import { basename, join } from 'node:path'
import { isRetryable } from '../../client/errors.ts'
import { causeOf } from '../../client/failed-call.ts'
import { retry } from '../../primitives/async/retry.ts'
import { SteleError } from '../../primitives/error.ts'
import { startChild } from '../devnet/children.ts'
import { watchForStall } from '../devnet/stall-watch.ts'
import type { RunStep } from '../support/add-on.ts'
import { explain } from '../support/output.ts'

export const STEP_TIMES = { noticeMs: 15_000, pauseMs: 500 }

/** A step signs its transactions again, so it also gets past one that came too late. */
const TOO_LATE: ReadonlySet<string | undefined> = new Set([
  'TX_EXPIRED',
  'CLIENT_TX_EXPIRED',
  'READ_BACK_APPROVAL_STALE',
])

const isPassing = (error: unknown): boolean => isRetryable(error) || TOO_LATE.has(causeOf(error))

/** Runs a step outside a sample network's start, with one attempt. */
export const runOnce: RunStep = (_what, attempt) => attempt(new AbortController().signal)

export interface StepOptions {
  readonly signal: AbortSignal
  readonly onWaiting: (text: string) => void
  /** Default: `startChild`. */
  readonly launch?: typeof startChild | undefined
}

interface Wait {
  readonly what: string
  failure?: string
}

export class SetupSteps {
  readonly #onWaiting: StepOptions['onWaiting']
  readonly #launch: typeof startChild
  readonly #serviceEnded = new AbortController()
  readonly #signal: AbortSignal
  readonly #pids: number[] = []
  readonly #waits = new Set<Wait>()
  #notices: NodeJS.Timeout | undefined
  #finishedCount = 0

  constructor({ signal, onWaiting, launch = startChild }: StepOptions) {
    this.#signal = AbortSignal.any([signal, this.#serviceEnded.signal])
    this.#onWaiting = onWaiting
    this.#launch = launch
  }

  /** Starts a service as `startChild` does. If it ends later, every step fails with `CHILD_FAILED`. */
  readonly launch: typeof startChild = async (kind, args, folder, options) => {
    const name = `the ${kind} of ${basename(folder)}`
    const child = await this.waitFor(name, () => this.#launch(kind, args, folder, options))
    this.#pids.push(child.pid)
    void child.exited.then((exit) => {
      const message = 'a service ended during the setup'
      const details = { name, exit, log: join(folder, `${kind}.log`) }
      this.#serviceEnded.abort(new SteleError({ code: 'CHILD_FAILED', message, details }))
    })
    return child
  }

  /** Throws the first error that is not retryable, the signal's reason, or `CHILD_FAILED`. */
  readonly run: RunStep = async (what, attempt) => {
    const wait: Wait = { what }
    const stalled = new AbortController()
    const signal = AbortSignal.any([this.#signal, stalled.signal])
    signal.throwIfAborted()
    using _watch = watchForStall({
      pids: this.#pids,
      progress: () => this.#finishedCount,
      onStall(seconds) {
        const message = 'the setup has stopped making progress'
        const details = { waitingFor: what, seconds, said: wait.failure }
        stalled.abort(new SteleError({ code: 'CHILD_FAILED', message, details }))
      },
    })
    const when = (error: unknown): boolean => {
      wait.failure = explain(error).split('\n')[0]!
      return isPassing(error)
    }
    const attempts = retry(() => attempt(signal), { when, pauseMs: STEP_TIMES.pauseMs, signal })
    return await this.#announce(wait, () => untilAborted(attempts, signal))
  }

  /** Only says that it is waiting, for work that the services have no part in. */
  waitFor<T>(what: string, work: () => Promise<T>): Promise<T> {
    return this.#announce({ what }, work)
  }

  async #announce<T>(wait: Wait, work: () => Promise<T>): Promise<T> {
    if (this.#waits.size === 0)
      this.#notices = setInterval(() => this.#sayWaits(), STEP_TIMES.noticeMs)
    this.#waits.add(wait)
    try {
      const result = await work()
      this.#finishedCount++
      return result
    } finally {
      this.#waits.delete(wait)
      if (this.#waits.size === 0) clearInterval(this.#notices)
    }
  }

  #sayWaits(): void {
    const waits = [...this.#waits]
    const names = new Intl.ListFormat('en-GB').format(new Set(waits.map(({ what }) => what)))
    const failure = waits.find((wait) => wait.failure !== undefined)?.failure
    const reason = failure === undefined ? '' : `; trying again after ${failure}`
    this.#onWaiting(`still waiting for ${names}${reason}`)
  }
}

/** Unlike `Promise.all`, it leaves nothing running that could write into a removed folder. */
export async function allEnded(tasks: readonly Promise<unknown>[]): Promise<void> {
  const failed = (await Promise.allSettled(tasks)).find(({ status }) => status === 'rejected')
  if (failed?.status === 'rejected') throw failed.reason
}

/** The work is left to fail by itself, as its nodes stop. */
function untilAborted<T>(work: Promise<T>, signal: AbortSignal): Promise<T> {
  return new Promise((fulfil, fail) => {
    work.then(fulfil, fail)
    signal.throwIfAborted()
    signal.addEventListener('abort', () => fail(signal.reason), { once: true })
  })
}
