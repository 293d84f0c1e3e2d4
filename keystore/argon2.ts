// Argon2id (RFC 9106): Node's own where it exists (24.7 and later), otherwise in JavaScript.
import crypto from 'node:crypto'
import { promisify } from 'node:util'
import type { KdfParameters } from './format.ts'

type Argon2id = (
  passphrase: string,
  salt: Uint8Array,
  cost: KdfParameters,
  length: number,
) => Promise<Uint8Array>

const native: Argon2id = (message, nonce, { memoryKiB: memory, passes, parallelism }, tagLength) =>
  promisify(crypto.argon2)('argon2id', { message, nonce, memory, passes, parallelism, tagLength })

/** Gives the same bytes as Node's own, several times more slowly. */
export const portableArgon2id: Argon2id = async (passphrase, salt, cost, dkLen) => {
  const { argon2idAsync } = await import('@noble/hashes/argon2.js')
  const { memoryKiB: m, passes: t, parallelism: p } = cost
  return argon2idAsync(passphrase, salt, { m, t, p, dkLen, maxmem: m * 1024 })
}

export const argon2id: Argon2id = crypto.argon2 === undefined ? portableArgon2id : native
