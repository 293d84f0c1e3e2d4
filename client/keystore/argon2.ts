/** Argon2id (RFC 9106) in JavaScript, loaded on first use. */
import type { KdfParameters } from './format.ts'

export type Argon2id = (
  passphrase: string,
  salt: Uint8Array,
  cost: KdfParameters,
  length: number,
) => Promise<Uint8Array>

/** Gives the same bytes as Node's own, several times more slowly. */
export const portableArgon2id: Argon2id = async (passphrase, salt, cost, dkLen) => {
  const { argon2idAsync } = await import('@noble/hashes/argon2.js')
  const { memoryKiB: m, passes: t, parallelism: p } = cost
  return argon2idAsync(passphrase, salt, { m, t, p, dkLen, maxmem: m * 1024 })
}
