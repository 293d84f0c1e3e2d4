// Starts `stele up` for a test, and finds the processes that it has left.
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { readdirSync, readFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import type { Test } from 'tap'
import '../home.ts'

const ROOT = resolve(import.meta.dirname, '../../..')

/** For the environment of processes whose nodes may beat slowly. */
export const SLOW_HEARTBEAT = {
  STELE_NODE_FLAGS: `${process.env['STELE_NODE_FLAGS']} --import=${import.meta.resolve('../time/slow-heartbeat.js')}`,
}

/** Applies it to each process that this one starts until `t` ends. */
export function useSlowHeartbeat(t: Test): void {
  const { STELE_NODE_FLAGS } = process.env
  Object.assign(process.env, SLOW_HEARTBEAT)
  t.teardown(() => void Object.assign(process.env, { STELE_NODE_FLAGS }))
}

const COMMANDS = {
  launcher: [join(ROOT, 'node/stele'), 'up'],
  npm: ['npm', 'start', '--silent', '--no-update-notifier', '--'],
  npx: ['npx', '--no-install', 'stele', 'up'],
  package: ['node_modules/.bin/stele', 'up'],
}

/**
 * Through `npx` or `package`, it runs the package that is installed in `cwd`. A `detached` command
 * leads a process group. npx passes no signal on, so its whole group gets one, as from a terminal.
 */
export function startUp(
  t: Test,
  args: string[],
  env: NodeJS.ProcessEnv,
  { through = 'launcher', cwd = ROOT, detached = through === 'npx' } = {},
) {
  const { NODE_OPTIONS: _preloads, ...inherited } = process.env
  const [file, ...first] = COMMANDS[through]
  const child = spawn(file, [...first, ...args], { cwd, env: { ...inherited, ...env }, detached })
  const output = { stdout: '', stderr: '' }
  for (const stream of ['stdout', 'stderr'] as const) {
    child[stream].setEncoding('utf8').on('data', (text: string) => (output[stream] += text))
  }
  const ended = once(child, 'close').then(([code]) => ({ code, ...output }))
  t.teardown(async () => {
    if (detached && child.exitCode === null && child.signalCode === null)
      process.kill(-child.pid!, 'SIGINT')
    else child.kill()
    await ended
  })

  /** Resolves with standard output once it matches, and rejects if the command ends before. */
  const printed = (pattern: RegExp) =>
    new Promise<string>((done, fail) => {
      const check = () => pattern.test(output.stdout) && done(output.stdout)
      check()
      child.stdout.on('data', check)
      void ended.then((outcome) => fail(new Error(`stele up ended: ${JSON.stringify(outcome)}`)))
    })
  return { child, output, ended, printed }
}

/** The command lines of the running processes that name the folder. */
export function processesOf(folder: string): string[] {
  return readdirSync('/proc')
    .filter((name) => /^\d+$/.test(name) && Number(name) !== process.pid)
    .flatMap((name) => {
      try {
        const line = readFileSync(`/proc/${name}/cmdline`, 'utf8').replaceAll('\0', ' ')
        return line.includes(folder) ? [line] : []
      } catch {
        return [] // It ended meanwhile.
      }
    })
}
