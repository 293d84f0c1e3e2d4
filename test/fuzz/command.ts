// Runs the fuzzer for a test. It needs a process of its own, because it changes source as it loads.
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { SCRIPT_FLAGS } from '../helpers/home.ts'

export async function fuzz(...args) {
  const { NODE_OPTIONS: _preloads, ...env } = process.env
  const command = [...SCRIPT_FLAGS, join(import.meta.dirname, 'main.ts'), ...args]
  const child = spawn(process.execPath, command, { env })
  const [stdout, stderr, [status]] = await Promise.all([
    text(child.stdout),
    text(child.stderr),
    once(child, 'close'),
  ])
  return { status, stdout, stderr }
}
