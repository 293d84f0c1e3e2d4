/** A process that runs one command line after another, as told by its parent: starting Node costs more than most commands. */
import { flushCompileCache } from 'node:module'
import { findProgram, importProgram } from '../../main/find-program.js'

const { runCli } = await importProgram(findProgram().url)

process.stdout.setMaxListeners(0)

process.on('message', ({ id, args, folder }: { id: number; args: readonly string[]; folder?: string }) => {
  if (folder !== undefined) process.chdir(folder)
  const said = { stdout: '', stderr: '' }
  const writes = { stdout: process.stdout.write, stderr: process.stderr.write }
  for (const stream of ['stdout', 'stderr'] as const) {
    process[stream].write = (text: string | Uint8Array) => {
      said[stream] += typeof text === 'string' ? text : Buffer.from(text).toString()
      return true
    }
  }
  process.exitCode = undefined
  const answer = (code: number): void => {
    for (const stream of ['stdout', 'stderr'] as const) process[stream].write = writes[stream]
    // Node writes its compile cache at a normal exit, but a signal ends this process.
    flushCompileCache()
    process.send!({ id, code, ...said })
  }
  runCli(['node', 'stele', ...args]).then(answer, (error: unknown) => {
    said.stderr += String(error)
    answer(1)
  })
})
