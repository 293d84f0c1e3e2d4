// Preloaded into the processes of a test, which share the results of Argon2id and scrypt through the
// folder STELE_TEST_KEYS. Each command derives the same key again, and that takes a quarter of a second.
// It is JavaScript, so that a process need not load Node's type stripper for it.
import crypto from 'node:crypto'
import { existsSync, readFileSync, renameSync, writeFileSync } from 'node:fs'
import { syncBuiltinESMExports } from 'node:module'
import { join } from 'node:path'

const FOLDER = process.env.STELE_TEST_KEYS
/** A cheaper derivation is quicker than a file. */
const MEMORY_KIB_MIN = 1024

const pathOf = (inputs) => join(FOLDER, crypto.hash('sha256', JSON.stringify(inputs)))

function remember(path, key) {
  if (!existsSync(FOLDER)) return
  writeFileSync(`${path}.${process.pid}`, key)
  renameSync(`${path}.${process.pid}`, path)
}

const { argon2, scryptSync } = crypto

crypto.argon2 = (algorithm, parameters, callback) => {
  if (FOLDER === undefined || parameters.memory < MEMORY_KIB_MIN)
    return argon2(algorithm, parameters, callback)
  const path = pathOf([algorithm, parameters])
  if (existsSync(path)) return process.nextTick(callback, null, readFileSync(path))
  argon2(algorithm, parameters, (error, key) => {
    if (!error) remember(path, key)
    callback(error, key)
  })
}

crypto.scryptSync = (...inputs) => {
  if (FOLDER === undefined) return scryptSync(...inputs)
  const path = pathOf(inputs)
  if (existsSync(path)) return readFileSync(path)
  const key = scryptSync(...inputs)
  remember(path, key)
  return key
}
syncBuiltinESMExports()
