// Remembers the results of Argon2id in a process that runs many commands. Each command opens the
// same wallet again, and deriving its key takes a third of a second.
import crypto from 'node:crypto'

const { argon2 } = crypto
const known = new Map<string, Buffer>()

crypto.argon2 = (algorithm, parameters, callback) => {
  const inputs = JSON.stringify([algorithm, parameters])
  // Copies, because a caller may wipe its key.
  if (known.has(inputs)) return process.nextTick(callback, null, Buffer.from(known.get(inputs)))
  argon2(algorithm, parameters, (error, key) => {
    if (!error) known.set(inputs, Buffer.from(key))
    callback(error, key)
  })
}
