// The commands of a demo's steps in one process, which saves starting the program for each.
import { join } from 'node:path'
import { SteleError } from '../../primitives/error.ts'
import { CommandLine } from './command-lines.ts'

/** Takes the place of `Commands` in a scene. A command that does not exit with 0 throws. */
export function demoCommands(t, folder) {
  const line = new CommandLine(folder)
  t.teardown(() => line.stop())

  async function run(...args) {
    const { code, stdout, stderr } = await line.run(...args)
    if (code === 0) return stdout
    throw new SteleError({
      code: 'DEMO_COMMAND_FAILED',
      message: 'a command of the demo failed',
      details: { command: args.slice(0, 2).join(' '), code, said: stdout + stderr },
    })
  }

  const json = async (...args) => JSON.parse(await run(...args, '--json'))
  return { at: (name) => join(folder, name), run, json }
}
