// Preloaded into the processes of a test, which share the results of Argon2id through the folder
// STELE_TEST_KEYS. Each command opens the same key file again, and that takes a quarter of a second.
// It is JavaScript, so that a process need not load Node's type stripper for it.
import crypto from 'node:crypto'
import { existsSync, readFileSync, renameSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'

const { argon2 } = crypto
/** A cheaper derivation is quicker than a file. */
const MEMORY_KIB_MIN = 1024

crypto.argon2 = (algorithm, parameters, callback) => {
  const folder = process.env.STELE_TEST_KEYS
  if (folder === undefined || parameters.memory < MEMORY_KIB_MIN)
    return argon2(algorithm, parameters, callback)
  const path = join(folder, crypto.hash('sha256', JSON.stringify([algorithm, parameters])))
  if (existsSync(path)) return process.nextTick(callback, null, readFileSync(path))
  argon2(algorithm, parameters, (error, key) => {
    if (!error && existsSync(folder)) {
      writeFileSync(`${path}.${process.pid}`, key)
      renameSync(`${path}.${process.pid}`, path)
    }
    callback(error, key)
  })
}
