/** Notices the end of a worker thread, and calls the methods of an object that lives on one. */
import { constants, getPriority, setPriority } from 'node:os'
import { parentPort, Worker } from 'node:worker_threads'
import { errorCode, SteleError, type SteleErrorInit } from '../primitives/error.ts'

type Methods<T> = Record<keyof T, (...args: never[]) => unknown>
type Outcome = { value?: unknown; failure?: SteleErrorInit; error?: unknown; code?: unknown }

/** Calls `ended` once, however the thread ends. A thread can end without an `error` event. */
export function onThreadEnd(worker: Worker, ended: (cause: unknown) => void): void {
  let cause: unknown
  worker.on('error', (error) => (cause ??= error))
  worker.once('exit', () => ended(cause ?? new Error('the worker thread has ended')))
}

/** The first message of a thread that has one job. Rejects if the thread ends without one. */
export function threadAnswer(worker: Worker): Promise<unknown> {
  return new Promise((resolve, reject) => onThreadEnd(worker.once('message', resolve), reject))
}

/** A thread that serves `T`. An error reaches the caller with its code. */
export class Thread<T extends Methods<T>> {
  readonly #worker: Worker
  readonly #waiting = new Map<number, (outcome: Outcome) => void>()
  #calls = 0
  #ended: unknown

  /** The module must call `serveThread`. */
  constructor(module: URL, workerData?: unknown) {
    const env = { ...process.env, NODE_OPTIONS: '' }
    const execArgv = ['--disable-warning=ExperimentalWarning']
    const end = (error: unknown): void => {
      this.#ended ??= error
      for (const settle of this.#waiting.values()) settle({ error })
    }
    this.#worker = new Worker(module, { execArgv, env, workerData })
    this.#worker.on('message', (answer: Outcome & { id: number }) =>
      this.#waiting.get(answer.id)?.(answer),
    )
    onThreadEnd(this.#worker, end)
  }

  /** The number of calls that have no answer yet. */
  get load(): number {
    return this.#waiting.size
  }

  call<N extends keyof T>(name: N, ...args: Parameters<T[N]>): Promise<Awaited<ReturnType<T[N]>>> {
    return new Promise((resolve, reject) => {
      if (this.#ended !== undefined) throw this.#ended
      const id = this.#calls++
      this.#worker.postMessage({ id, name, args })
      this.#waiting.set(id, ({ value, failure, error, code }) => {
        this.#waiting.delete(id)
        if (failure !== undefined) reject(new SteleError(failure))
        else if (error === undefined) resolve(value as Awaited<ReturnType<T[N]>>)
        else reject(code === undefined ? error : Object.assign(error as object, { code }))
      })
    })
  }

  async close(): Promise<void> {
    await this.#worker.terminate()
  }
}

/** Lets other work go first. Only on Linux does a thread have a priority of its own. */
export function lowerThreadPriority(): void {
  if (process.platform === 'linux')
    setPriority(Math.max(getPriority(), constants.priority.PRIORITY_BELOW_NORMAL))
}

/** Answers the calls of a `Thread`. `explain` may turn a method's error into a `SteleError`. */
export function serveThread<T extends Methods<T>>(
  target: T,
  { explain = (error: unknown): unknown => error } = {},
): void {
  async function answer(id: number, name: keyof T, args: never[]): Promise<void> {
    const send = (outcome: Outcome): void => parentPort!.postMessage({ id, ...outcome })
    const fail = (error: unknown): void =>
      send(
        error instanceof SteleError
          ? { failure: { ...error, message: error.message } }
          : { error, code: errorCode(error) },
      )
    try {
      send({ value: await target[name](...args) })
    } catch (error) {
      try {
        fail(explain(error))
      } catch (cause) {
        fail(new Error('an error could not be passed between threads', { cause: String(cause) }))
      }
    }
  }
  parentPort!.on('message', ({ id, name, args }) => void answer(id, name, args))
}
