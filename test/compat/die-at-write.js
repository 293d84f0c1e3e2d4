/**
 * A preload that kills its process at the second write to any one of the index tables in
 * COMPAT_FATAL_TABLES. Its last line of output names that table.
 */
import { writeSync } from 'node:fs'
import { StatementSync } from 'node:sqlite'

const { run } = StatementSync.prototype
const tables = process.env['COMPAT_FATAL_TABLES'].split(',')
const written = new Set()

StatementSync.prototype.run = function (...values) {
  const result = run.apply(this, values)
  const table = tables.find((each) => this.sourceSQL.includes(`INTO ${each} `))
  if (written.has(table)) {
    writeSync(1, `\n${table}`)
    process.kill(process.pid, 'SIGKILL')
  }
  if (table !== undefined) written.add(table)
  return result
}
