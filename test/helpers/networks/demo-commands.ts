// The commands of a demo's steps in one process, which saves starting the program for each.
import { join } from 'node:path'
import { SteleError } from '../../../primitives/error.ts'
import { CommandLine } from '../command-lines.ts'

/**
 * Takes the place of `Commands` in a scene. A command that does not exit with 0 throws, unless it
 * reports no error and its exit code is among `answers`, as that of a refused claim may be.
 */
export function demoCommands(t, folder, { answers = [] } = {}) {
  const line = new CommandLine(folder)
  t.teardown(() => line.stop())

  async function run(...args) {
    const { code, stdout, stderr } = await line.run(...args)
    const isError = stdout.startsWith('{"error"') || /^stele: [A-Z_]+:/m.test(stderr)
    if (code === 0 || (answers.includes(code) && !isError)) return stdout
    throw new SteleError({
      code: 'DEMO_COMMAND_FAILED',
      message: 'a command of the demo failed',
      details: { command: args.slice(0, 2).join(' '), code, said: stdout + stderr },
    })
  }

  const json = async (...args) => JSON.parse(await run(...args, '--json'))
  return { at: (name) => join(folder, name), run, json }
}
