/** Calls between a worker thread and the thread that started it, in both directions. */
import { constants, getPriority, setPriority } from 'node:os'
import { parentPort, Worker, type MessagePort } from 'node:worker_threads'
import { errorCode, SteleError, type SteleErrorInit } from '../primitives/error.ts'

type Methods<T> = Record<keyof T, (...args: never[]) => unknown>
type Call = { id: number; name: string; args: never[] }
type Outcome = { value?: unknown; failure?: SteleErrorInit; error?: unknown; code?: unknown }

export interface PeerOptions {
  /** The object whose methods the other side may call. */
  readonly serves?: object
  /** May turn another error of those methods into a `SteleError`. */
  readonly explain?: (error: unknown) => unknown
  /** Makes the other side's `SteleError` again, from its message and its own fields. */
  readonly revive?: (failure: SteleErrorInit) => Error
}

/** The other side, which serves `T`. An error reaches the caller with its code. */
export class Peer<T extends Methods<T>> {
  readonly #port: MessagePort | Worker
  readonly #options: PeerOptions
  readonly #waiting = new Map<number, (outcome: Outcome) => void>()
  #calls = 0
  #ended: unknown

  constructor(port: MessagePort | Worker, options: PeerOptions) {
    this.#port = port
    this.#options = options
    port.on('message', (message: Call | (Outcome & { id: number })) => {
      if ('name' in message) void this.#answer(message)
      else this.#waiting.get(message.id)?.(message)
    })
  }

  /** The number of calls that have no answer yet. */
  get load(): number {
    return this.#waiting.size
  }

  call<N extends keyof T>(name: N, ...args: Parameters<T[N]>): Promise<Awaited<ReturnType<T[N]>>> {
    const { revive = (failure) => new SteleError(failure) } = this.#options
    return new Promise((resolve, reject) => {
      if (this.#ended !== undefined) throw this.#ended
      const id = this.#calls++
      this.#port.postMessage({ id, name, args })
      this.#waiting.set(id, ({ value, failure, error, code }) => {
        this.#waiting.delete(id)
        if (failure !== undefined) reject(revive(failure))
        else if (error === undefined) resolve(value as Awaited<ReturnType<T[N]>>)
        else reject(code === undefined ? error : Object.assign(error as object, { code }))
      })
    })
  }

  protected end(error: unknown): void {
    this.#ended ??= error
    for (const settle of this.#waiting.values()) settle({ error })
  }

  async #answer({ id, name, args }: Call): Promise<void> {
    const { serves, explain = (error) => error } = this.#options
    const send = (outcome: Outcome): void => this.#port.postMessage({ id, ...outcome })
    const fail = (error: unknown): void =>
      send(
        error instanceof SteleError
          ? { failure: { ...error, message: error.message } }
          : { error, code: errorCode(error) },
      )
    try {
      send({
        value: await (serves as Record<string, (...all: never[]) => unknown>)[name]!(...args),
      })
    } catch (error) {
      try {
        fail(explain(error))
      } catch (cause) {
        fail(new Error('an error could not be passed between threads', { cause: String(cause) }))
      }
    }
  }
}

export class Thread<T extends Methods<T>> extends Peer<T> {
  /** Resolves once the thread has ended, for whatever reason. */
  readonly exited: Promise<unknown>
  readonly #worker: Worker

  /** The module must call `serveThread`. */
  constructor(module: URL, workerData?: unknown, options: PeerOptions = {}) {
    const env = { ...process.env, NODE_OPTIONS: '' }
    const execArgv = ['--disable-warning=ExperimentalWarning']
    const worker = new Worker(module, { execArgv, env, workerData })
    super(worker, options)
    this.#worker = worker
      .on('error', (error) => this.end(error))
      .on('exit', () => this.end(new Error('the worker thread has ended')))
    this.exited = new Promise((resolve) => worker.on('exit', resolve))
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

/** Returns the thread that started this one. */
export function serveThread<T extends Methods<T>>(
  serves: object,
  options: Omit<PeerOptions, 'serves'> = {},
): Peer<T> {
  return new Peer(parentPort!, { ...options, serves })
}
