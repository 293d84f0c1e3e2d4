import { spawn } from 'node:child_process'
import type { ChildProcess } from 'node:child_process'
import { openSync, readFileSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { PACKAGE_ROOT } from '../../host/package-root.ts'
import { SteleError } from '../../primitives/error.ts'
import { STALL_LIMITS, watchForStall } from './stall-watch.ts'

export const LAUNCHER = join(PACKAGE_ROOT, 'node/stele')
/** Characters of a log's last line that an error shows. */
const LINE_LENGTH_MAX = 400

export interface Child {
  readonly process: ChildProcess
  readonly pid: number
  /** The line of JSON it printed when it was ready. */
  readonly ready: Record<string, unknown>
  /** Ends it with SIGTERM and waits until it is gone. */
  stop(): Promise<void>
  readonly exited: Promise<number>
}

/**
 * Starts `stele` with these arguments in a process of its own, its log in `folder/<name>.log`, and resolves once it printed its line of JSON.
 * Throws `CHILD_FAILED` with its exit code and the last line it logged when it ends before that, or with the seconds waited when it has been idle for `timeoutMs` without logging anything.
 * `signal` ends it while it starts. A `tied` child gets no signal from the terminal, and exits when this process ends, even by SIGKILL.
 */
export async function startChild(name: string, args: readonly string[], folder: string, options: { readonly timeoutMs?: number; readonly env?: NodeJS.ProcessEnv; readonly signal?: AbortSignal | undefined; readonly tied?: boolean | undefined } = {}): Promise<Child> {
  const logPath = join(folder, `${name}.log`)
  // Test runners preload modules through NODE_OPTIONS; a node must start without them.
  const { NODE_OPTIONS: _preloads, ...env } = { ...process.env, ...options.env, STELE_LOG_FILE: logPath } as NodeJS.ProcessEnv
  const logSize = (): number => statSync(logPath, { throwIfNoEntry: false })?.size ?? 0
  const logged = logSize()
  const { tied = false } = options
  const child = spawn(LAUNCHER, args, { stdio: [tied ? 'pipe' : 'ignore', 'pipe', openSync(logPath, 'a', 0o600)], env: tied ? { ...env, STELE_EXIT_WITH_STDIN: '1' } : env, detached: tied })
  const exited = new Promise<number>((done) => child.once('exit', (code, signal) => done(code ?? (signal === null ? 1 : 128))))
  const timeoutMs = options.timeoutMs ?? STALL_LIMITS.idleMs
  const { signal } = options
  const abort = (): void => { child.kill('SIGTERM') }
  signal?.addEventListener('abort', abort, { once: true })
  if (signal?.aborted === true) abort()
  const line = await firstLine(child, timeoutMs, logSize)
  signal?.removeEventListener('abort', abort)
  if (line === undefined) {
    const exit = child.exitCode ?? child.signalCode
    child.kill('SIGKILL')
    const said = lastLine(logPath, logged)
    throw new SteleError({
      code: 'CHILD_FAILED', message: exit === null ? 'a process has stopped making progress at its start' : 'a process ended at its start',
      details: { name, ...(exit === null ? { seconds: timeoutMs / 1000 } : { exit }), ...(said === undefined ? {} : { said }), log: logPath },
    })
  }
  const ready = JSON.parse(line) as Record<string, unknown>
  if (ready['error'] !== undefined) throw new SteleError({ code: 'CHILD_FAILED', message: 'a process did not start', details: { name, log: logPath, error: ready['error'] } })
  return {
    process: child, pid: child.pid!, ready, exited,
    async stop() {
      if (child.exitCode === null && child.signalCode === null) child.kill('SIGTERM')
      await exited
    },
  }
}

/** The last line that a log has gained since it had so many bytes, if any. */
function lastLine(path: string, since: number): string | undefined {
  return readFileSync(path).subarray(since).toString('utf8').trimEnd().split('\n').at(-1)?.slice(0, LINE_LENGTH_MAX) || undefined
}

function firstLine(child: ChildProcess, idleMs: number, progress: () => number): Promise<string | undefined> {
  return new Promise((done) => {
    let text = ''
    const watch = watchForStall({ pids: [child.pid!], progress, idleMs, onStall: () => done(undefined) })
    const finish = (line: string | undefined): void => {
      watch[Symbol.dispose]()
      done(line)
    }
    child.once('error', () => finish(undefined))
    child.once('exit', () => finish(undefined))
    child.stdout!.setEncoding('utf8').on('data', (part: string) => {
      text += part
      const end = text.indexOf('\n')
      if (end !== -1) finish(text.slice(0, end))
    })
  })
}
