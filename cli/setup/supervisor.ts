/** Keeps one service running in a child process, and replaces one that ends or freezes. */
import { spawn, type ChildProcess } from 'node:child_process'
import { once } from 'node:events'
import { closeSync, openSync } from 'node:fs'
import { createInterface } from 'node:readline'
import { STOP_MS_MAX } from '../../host/shutdown.ts'
import { SteleError } from '../../primitives/error.ts'
import { LAUNCHER } from '../devnet/children.ts'
import { explain } from '../support/output.ts'
import { FREEZE_LIMITS, FreezeWatch } from './freeze-watch.ts'

const PAUSE_MS = { min: 500, max: 30_000 }
/** After a run of this length, the back-off begins again. */
const STABLE_MS = 60_000

export interface Observer {
  started(pid: number): void
  ended(cause: string, restartMs: number): void
}

export class Supervisor {
  readonly #args: readonly string[]
  readonly #log: string
  readonly #observer: Observer
  readonly #tried = Promise.withResolvers<void>()
  #child: ChildProcess | undefined
  #attempt: Promise<void> | undefined
  #timer: NodeJS.Timeout | undefined
  #isStopped = false
  /** Set while the service is up. */
  pid: number | undefined

  constructor(options: { args: readonly string[]; log: string }, observer: Observer) {
    this.#args = [...options.args, '--json']
    this.#log = options.log
    this.#observer = observer
  }

  /** Resolves when the first attempt is up or has failed. A replay may take any time. */
  async start(): Promise<void> {
    if (this.#isStopped) return
    this.#attempt ??= this.#keepRunning(PAUSE_MS.min)
    await this.#tried.promise
  }

  reload(): void {
    if (this.pid !== undefined) this.#child?.kill('SIGHUP')
  }

  async stop(): Promise<void> {
    clearTimeout(this.#timer)
    if (!this.#isStopped) this.#child?.kill('SIGTERM')
    this.#isStopped = true
    const timer = setTimeout(() => this.#child?.kill('SIGKILL'), STOP_MS_MAX)
    await this.#attempt
    clearTimeout(timer)
  }

  async #keepRunning(pauseMs: number): Promise<void> {
    const startMs = performance.now()
    const cause = await this.#runOnce().catch(explain)
    this.pid = undefined
    this.#tried.resolve()
    if (this.#isStopped) return
    if (performance.now() - startMs > STABLE_MS) pauseMs = PAUSE_MS.min
    this.#timer = setTimeout(() => {
      this.#attempt = this.#keepRunning(Math.min(2 * pauseMs, PAUSE_MS.max))
    }, pauseMs)
    this.#observer.ended(cause, pauseMs)
  }

  /** Returns why it ended. */
  async #runOnce(): Promise<string> {
    // That variable may hold the governance passphrase.
    const env = {
      ...process.env,
      STELE_PASSPHRASE: undefined,
      STELE_EXIT_WITH_STDIN: '1',
      STELE_LOG_FILE: this.#log,
    }
    const log = openSync(this.#log, 'a', 0o600)
    // Detached, so that Ctrl-C reaches only the parent, which stops the services in order.
    const child = spawn(LAUNCHER, this.#args, { stdio: ['pipe', 'pipe', log], env, detached: true })
    closeSync(log)
    this.#child = child
    await once(child, 'spawn')
    let cause: string | undefined
    // A ping fails only if the service has just ended, which `close` reports.
    const input = child.stdin!
    input.on('error', () => input.destroy())
    const watch = new FreezeWatch(child.pid!, () => input.write('\n'))
    const ticker = setInterval(() => {
      cause ??= watch.tick()
      if (cause !== undefined) child.kill('SIGKILL')
    }, FREEZE_LIMITS.tickMs)
    const lines = createInterface(child.stdout!).on('line', () => watch.heard())
    lines.once('line', (line) => {
      if (line.startsWith('{"error"')) {
        cause = explain(new SteleError(JSON.parse(line).error))
        // A listener that it had already opened would keep it alive.
        child.kill('SIGKILL')
        return
      }
      this.pid = child.pid
      this.#observer.started(child.pid!)
      this.#tried.resolve()
    })
    await once(child, 'close').finally(() => clearInterval(ticker))
    return cause ?? child.signalCode ?? `exit code ${child.exitCode}`
  }
}
