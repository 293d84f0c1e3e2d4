/** Calls the methods of an object that lives on a worker thread. */
import { parentPort, Worker } from 'node:worker_threads'
import { SteleError } from '../primitives/error.ts'

type Methods<T> = Record<keyof T, (...args: never[]) => unknown>
type Failure = ConstructorParameters<typeof SteleError>[0]
type Answer = { id: number; value?: unknown; failure?: Failure; error?: unknown }

export class Thread<T extends Methods<T>> {
  readonly #worker: Worker
  readonly #waiting = new Map<number, (answer: Omit<Answer, 'id'>) => void>()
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
      .on('message', (answer: Answer) => this.#waiting.get(answer.id)?.(answer))
      .on('error', end)
      .on('exit', () => end(new Error('the worker thread has ended')))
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
      this.#waiting.set(id, ({ value, failure, error }) => {
        this.#waiting.delete(id)
        if (failure !== undefined) reject(new SteleError(failure))
        else if (error !== undefined) reject(error)
        else resolve(value as Awaited<ReturnType<T[N]>>)
      })
    })
  }

  async close(): Promise<void> {
    await this.#worker.terminate()
  }
}

/** A `SteleError` reaches the caller with its code. `explain` may turn other errors into one. */
export function serveThread<T extends Methods<T>>(
  target: T,
  explain: (error: unknown) => unknown = (error) => error,
): void {
  const answer = async (id: number, name: keyof T, args: never[]): Promise<Answer> => {
    try {
      return { id, value: await target[name](...args) }
    } catch (thrown) {
      const error = explain(thrown)
      if (!(error instanceof SteleError)) return { id, error }
      const { code, message, details, retryable } = error
      return { id, failure: { code, message, details, retryable } }
    }
  }
  parentPort!.on('message', ({ id, name, args }) => {
    void answer(id, name, args).then((each) => parentPort!.postMessage(each))
  })
}
