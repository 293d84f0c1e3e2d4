// Preloaded into the processes of a test, so that they take nearly all their code from a cache.
// V8 accepts cached code only under the flags that it was compiled with. So the flags of home.ts
// are taken back while Node's own modules load.
import { join } from 'node:path'
import { setFlagsFromString } from 'node:v8'
import { isMainThread } from 'node:worker_threads'

const DEFAULT_FLAGS =
  '--initial-old-space-size=0 --flush-bytecode --max-opt=999 --turbofan --osr-from-maglev'
/** With `--no-lazy`, the compile cache holds every function, and not only each module's top level. */
const PROGRAM_FLAGS = '--no-lazy --no-flush-bytecode --no-turbofan --no-osr-from-maglev'
const FOR_ALL = 'child_process crypto fs/promises http https os timers/promises util zlib'
const FOR_SERVICES = 'assert cluster dgram dns/promises http2 perf_hooks readline stream/promises'

const load = (names) => names.split(' ').forEach((name) => process.getBuiltinModule(name))

// Other programs, such as a release or an installed package, start too seldom to repay their cache.
const runsBundle =
  ['../../main/launch.js', 'command-line-process.ts', 'networks/service-host-process.js'].some(
    (path) => join(import.meta.dirname, path) === process.argv[1],
  ) && process.env.STELE_FROM_SOURCES !== '1'

if (isMainThread && runsBundle && process.execArgv.includes('--max-opt=2')) {
  setFlagsFromString(DEFAULT_FLAGS)
  load(FOR_ALL)
  const command = process.argv[2]
  if (command === undefined || ['start', 'custodian', 'gateway'].includes(command))
    load(FOR_SERVICES)
  void Headers // Loads the library behind `fetch` and `WebSocket`.
  setFlagsFromString(PROGRAM_FLAGS)
}
