// What the tests of the files in ops/ share.
import { once } from 'node:events'
import { resolve } from 'node:path'
import { createInterface } from 'node:readline'

export const ROOT = resolve(import.meta.dirname, '../..')

/** Collects a process's output. */
export function watch(child) {
  const stdout = []
  const stderr = []
  createInterface(child.stdout).on('line', (line) => stdout.push(line))
  createInterface(child.stderr).on('line', (line) => stderr.push(line))
  const ended = once(child, 'close').then(([code]) => ({
    code,
    stdout: stdout.join('\n'),
    stderr: stderr.join('\n'),
  }))
  const printed = once(child.stdout, 'data').then(() => undefined)
  /** Resolves on the first output, which a service prints when it is ready. */
  async function ready() {
    const failure = await Promise.race([printed, ended])
    if (failure !== undefined) throw new Error(`ended with ${failure.code}: ${failure.stderr}`)
  }
  return { child, stdout, stderr, ended, ready }
}
