// The log of a service that runs in the test's process.
import { appendFileSync, existsSync } from 'node:fs'
import { join } from 'node:path'
import { inspect } from 'node:util'
import { silentLogger } from '../../../primitives/ports.ts'

/** Appends warnings and errors to `ROLE.log`, until the test removes the folder. */
export function warningLogger(folder, role) {
  function write(fields, phrase) {
    if (!existsSync(folder)) return
    appendFileSync(join(folder, `${role}.log`), `${phrase} ${inspect(fields)}\n`, { mode: 0o600 })
  }
  return { ...silentLogger, warn: write, error: write }
}
