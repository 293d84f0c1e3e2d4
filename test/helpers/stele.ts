// Runs the `stele` executable in a new process, for tests of signals, input and the environment.
import { spawn } from 'node:child_process'
import { resolve } from 'node:path'
import type { Outcome } from './command-lines.ts'
import './home.ts'

const STELE = resolve(import.meta.dirname, '../../node/stele')

export interface SpawnOptions {
  readonly cwd?: string
  readonly input?: string
  readonly env?: NodeJS.ProcessEnv
}

export function spawnStele(args: readonly string[], options: SpawnOptions = {}): Promise<Outcome> {
  const env = { ...process.env, NO_COLOR: '1', ...options.env }
  const child = spawn(STELE, args, { cwd: options.cwd, env })
  let stdout = ''
  let stderr = ''
  child.stdout.setEncoding('utf8').on('data', (part: string) => (stdout += part))
  child.stderr.setEncoding('utf8').on('data', (part: string) => (stderr += part))
  child.stdin.on('error', () => (stderr += '(input refused)'))
  child.stdin.end(options.input ?? '')
  return new Promise((done) => {
    child.once('close', (code) => done({ code: code ?? 128, stdout, stderr }))
  })
}
