/** A preload that kills its process at the second write to the index table COMPAT_FATAL_TABLE. */
import { StatementSync } from 'node:sqlite'

const { run } = StatementSync.prototype
let writes = 0

StatementSync.prototype.run = function (...values) {
  const result = run.apply(this, values)
  if (this.sourceSQL.includes(`INTO ${process.env['COMPAT_FATAL_TABLE']} `) && ++writes === 2)
    process.kill(process.pid, 'SIGKILL')
  return result
}
