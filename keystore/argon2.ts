// Argon2id (RFC 9106) with Node's own code. Browsers use client/keystore/argon2.ts.
// With a named import, an older Node would fail before the SDK tells it what to install.
import crypto from 'node:crypto'
import { promisify } from 'node:util'
import type { Argon2id } from '../client/keystore/argon2.ts'

export const argon2id: Argon2id = (
  message,
  nonce,
  { memoryKiB: memory, passes, parallelism },
  tagLength,
) =>
  promisify(crypto.argon2)('argon2id', { message, nonce, memory, passes, parallelism, tagLength })
