// Preloaded into the package's processes: appends each thread that one starts, and each error of a
// thread, to the file named by THREADS_LOG. Several callers go on without a thread that has failed.
import { errorMonitor } from 'node:events'
import { appendFileSync } from 'node:fs'
import { syncBuiltinESMExports } from 'node:module'
import { basename } from 'node:path'
import threads from 'node:worker_threads'

const record = (line) => appendFileSync(process.env.THREADS_LOG, `${line}\n`)

threads.Worker = class extends threads.Worker {
  constructor(module, options) {
    super(module, options)
    record(basename(String(module)))
    this.on(errorMonitor, (error) => record(`failed: ${error.message}`))
  }
}
syncBuiltinESMExports()
