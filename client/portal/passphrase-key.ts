/** Turns a passphrase into a key with Argon2id. */
import { argon2idAsync } from '@noble/hashes/argon2.js'
import { utf8Bytes } from '../../primitives/bytes.ts'

export interface PassphraseCost {
  readonly memoryKiB: number
  readonly passes: number
}

/** Lower than a wallet file's, because it runs as JavaScript on phones. */
export const PASSPHRASE_COST: PassphraseCost = { memoryKiB: 32 * 1024, passes: 2 }

export const passphraseKey = (
  passphrase: string,
  salt: Uint8Array,
  { memoryKiB: m, passes: t }: PassphraseCost,
): Promise<Uint8Array> =>
  argon2idAsync(utf8Bytes(passphrase.normalize('NFKC')), salt, { m, t, p: 1, dkLen: 32 })
