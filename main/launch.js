// Starts the command line. This must stay JavaScript: Node strips types by a WebAssembly module that takes 15 MiB and a
// tenth of a second, and does without when every TypeScript file comes out of the compile cache.
import './require-node.js'
import * as modules from 'node:module'
import { compileCacheFolder } from '../host/compile-cache.js'
import { findProgram, importProgram } from './find-program.js'

// Without a listener, SIGUSR1 opens a debugger through which any local user could read the keys. This covers starts that bypass node/stele.
process.on('SIGUSR1', () => {})
// SIGHUP asks a service to reload. It must not end one that is still loading its modules.
if (['start', 'custodian', 'gateway'].includes(process.argv[2])) process.on('SIGHUP', () => {})
// Whoever reads the output may stop early (`stele … | head -1`); that ends the command quietly.
process.stdout.on('error', (error) => {
  if (error.code !== 'EPIPE') throw error
  process.exit(0)
})
// A child of `stele up` must not outlive it. However the parent ends, the kernel closes this pipe.
// The echo tells `stele run` that the event loop still turns.
if (process.env.STELE_EXIT_WITH_STDIN === '1') process.stdin.on('close', () => process.exit(1)).on('data', (ping) => process.stdout.write(ping)).unref()
async function loadProgram() {
  const { url, name } = findProgram()
  // Compiled code is kept in a folder of the user's own: later starts take less time and memory. Where there is none nothing is kept.
  // Each bundle of a checkout has its own part, which is removed with it.
  const compiled = compileCacheFolder()
  if (compiled !== undefined) modules.enableCompileCache(`${compiled}/${name}`)
  return importProgram(url)
}
loadProgram().then(async ({ runCli }) => {
  process.exitCode = await runCli(process.argv)
  // Code 3 says that the network is not ready. Requests to frozen nodes may then still be open, and would delay the exit.
  if (process.exitCode === 3) process.stdout.write('', () => setTimeout(() => process.exit(), 100).unref())
}).catch((error) => {
  process.stderr.write(`stele: ${error.message}\n`)
  process.exit(1)
})
