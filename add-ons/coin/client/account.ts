/** A person's coin account and its address. It shares no key with a clinical account. */
import { concatBytes, equalBytes } from '../../../primitives/bytes.ts'
import { coinAccountId } from '../../../primitives/calls/coin.ts'
import { hash } from '../../../primitives/hash.ts'
import { ed25519KeyId } from '../../../primitives/signature.ts'
import { keysFromSeeds } from '../../../client/account.ts'
import { createClient, type Client } from '../../../client/create-client.ts'
import type { Wallet } from '../../../client/wallet.ts'
import { coinError } from './errors.ts'

export interface CoinKeys {
  readonly signKey: Uint8Array
  readonly sealKey: Uint8Array
}

const PREFIX = 'coin-'
const SIGN_BYTES = 33
const KEYS_BYTES = 65
const CHECK_BYTES = 4

const checksumOf = (chain: Uint8Array, keys: Uint8Array): Uint8Array =>
  hash('coin-address', chain, keys).subarray(0, CHECK_BYTES)

/**
 * A client that signs as the wallet's coin account, and as nothing else. The keys follow from the
 * wallet's first secret, so every backup and every copy of the wallet has them.
 */
export function coinClient({ chain, transport }: Client, wallet: Wallet): Client {
  const [first] = wallet.relations
  if (first === undefined) throw coinError('COIN_INPUT_INVALID', 'the wallet has no keys yet')
  const seed = (use: number): Uint8Array =>
    hash('coin-keys', Uint8Array.of(use), wallet.chain, first.seed)
  const keys = keysFromSeeds(seed(0), seed(1))
  const id = coinAccountId(ed25519KeyId(keys.signer.publicKey), keys.sealKeys.publicKey)
  return createClient({ chain, transport, account: { id, ...keys } })
}

/** The public keys of a `coinClient`, with a checksum. */
export function coinAddress(client: Client): string {
  const { signer, sealKeys } = client.signer()
  const keys = concatBytes(ed25519KeyId(signer.publicKey), sealKeys!.publicKey)
  const text = btoa(String.fromCharCode(...keys, ...checksumOf(client.chain.id, keys)))
  return PREFIX + text.replaceAll('+', '-').replaceAll('/', '_')
}

/** White space does not matter. Throws `COIN_ADDRESS_INVALID`. */
export function parseCoinAddress(
  chain: Uint8Array,
  address: string,
): CoinKeys & { readonly account: Uint8Array } {
  const text = /^coin-([\w-]{92})$/.exec(address.replaceAll(/\s/g, ''))?.[1] ?? ''
  const binary = atob(text.replaceAll('-', '+').replaceAll('_', '/'))
  const bytes = Uint8Array.from(binary, (character) => character.charCodeAt(0))
  if (!equalBytes(bytes.subarray(KEYS_BYTES), checksumOf(chain, bytes.subarray(0, KEYS_BYTES))))
    throw coinError('COIN_ADDRESS_INVALID', 'this is not a coin address of this network')
  const signKey = bytes.slice(0, SIGN_BYTES)
  const sealKey = bytes.slice(SIGN_BYTES, KEYS_BYTES)
  return { signKey, sealKey, account: coinAccountId(signKey, sealKey) }
}

/** The secret of a person's account. An institution has none here, because its keys can change. */
export function secretOf(client: Client): Uint8Array | undefined {
  const { id, signer, sealKeys } = client.signer()
  const own = sealKeys && coinAccountId(ed25519KeyId(signer.publicKey), sealKeys.publicKey)
  return own && equalBytes(own, id) ? sealKeys.secretKey : undefined
}
