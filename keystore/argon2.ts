// Argon2id (RFC 9106): Node's own where it exists (24.7 and later), otherwise in JavaScript.
import crypto from 'node:crypto'
import { promisify } from 'node:util'
import { portableArgon2id, type Argon2id } from '../client/keystore/argon2.ts'

export { portableArgon2id }

const native: Argon2id = (message, nonce, { memoryKiB: memory, passes, parallelism }, tagLength) =>
  promisify(crypto.argon2)('argon2id', { message, nonce, memory, passes, parallelism, tagLength })

export const argon2id: Argon2id = crypto.argon2 === undefined ? portableArgon2id : native
