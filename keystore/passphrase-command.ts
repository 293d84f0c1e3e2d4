/** Runs the program that prints a passphrase, such as a secret manager's client. */
import { spawn } from 'node:child_process'
import { errorCode, SteleError } from '../primitives/error.ts'

export const COMMAND_TIMEOUT_MS = 30_000
const OUTPUT_BYTES_MAX = 4_096

/**
 * Returns the program's standard output. There is no shell, and standard error passes through.
 * Throws `PASSPHRASE_COMMAND_FAILED`, whose details hold neither the arguments nor the output.
 */
export function runPassphraseCommand(
  [program = '', ...args]: readonly string[],
  timeoutMs = COMMAND_TIMEOUT_MS,
): Promise<string> {
  return new Promise((resolve, reject) => {
    const child = spawn(program, args, { stdio: ['ignore', 'pipe', 'inherit'] })
    const fail = (reason: string): void => {
      clearTimeout(timer)
      child.kill('SIGKILL')
      // A process that the program started may keep the pipe open.
      child.stdout.destroy()
      const message = 'the passphrase command gave no passphrase'
      const details = { program, reason }
      reject(new SteleError({ code: 'PASSPHRASE_COMMAND_FAILED', message, details }))
    }
    const timer = setTimeout(() => fail(`it did not end within ${timeoutMs} ms`), timeoutMs)
    let output = Buffer.alloc(0)
    child.stdout.on('data', (part: Buffer) => {
      output = Buffer.concat([output, part])
      if (output.length > OUTPUT_BYTES_MAX) fail(`it printed over ${OUTPUT_BYTES_MAX} bytes`)
    })
    child.once('error', (error) => fail(errorCode(error) ?? error.message))
    child.once('close', (code, signal) => {
      if (code !== 0) return fail(`it ended with ${code === null ? signal : `exit code ${code}`}`)
      clearTimeout(timer)
      resolve(output.toString('utf8'))
    })
  })
}
