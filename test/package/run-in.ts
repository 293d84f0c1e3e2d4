// Runs a program to its end.
import { execFile } from 'node:child_process'
import { promisify } from 'node:util'

/** Returns standard output. A failure carries both streams. */
export async function runIn(cwd, env, command, ...args) {
  const done = promisify(execFile)(command, args, { cwd, env, maxBuffer: 2 ** 26 })
  const { stdout } = await done.catch((error) => {
    throw new Error(`${error.message}\n${error.stdout}`, { cause: error })
  })
  return stdout
}
