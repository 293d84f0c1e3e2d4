/** Names everything with which someone can authenticate as a client. */
import { createPublicKey, hash, type KeyObject } from 'node:crypto'
import type { JSONWebKeySet, JWK } from 'jose'
import { readText } from '../../host/yaml.ts'
import type { ClientConfig } from '../clients/clients.ts'
import type { GatewayConfig } from '../config/config.ts'
import { isUrl } from './jwt.ts'

const named = (kind: string, value: string | Uint8Array): string =>
  `${kind} ${hash('sha256', value)}`

/** It ignores `kid`, so a new key under an old name is new, and an old key under a new name is not. */
export const fingerprintOf = (key: KeyObject): string =>
  named('key', key.export({ type: 'spki', format: 'der' }))

function fingerprintOfJwk(key: JWK): string {
  try {
    return fingerprintOf(createPublicKey({ key: { ...key }, format: 'jwk' }))
  } catch {
    // A set may hold keys of unknown types beside those that work.
    return named('unusable', JSON.stringify(key))
  }
}

export const hasKeysAtUrl = ({ keys }: ClientConfig): boolean =>
  typeof keys === 'string' && isUrl(keys)

/** Without the keys at a URL. Throws if one of the client's files cannot be read. */
export function fingerprintsOf(config: GatewayConfig, client: ClientConfig): string[] {
  const { keys, secretDigest, tokenFile, redirectUris } = client
  const found: string[] = []
  if (secretDigest !== undefined) found.push(named('secret', secretDigest))
  if (tokenFile !== undefined) found.push(named('token', readText(config.file(tokenFile)).trim()))
  if (keys === undefined) {
    // Anyone can act as a public client.
    return secretDigest === undefined && redirectUris?.length ? [...found, 'public'] : found
  }
  if (typeof keys !== 'string') return [...found, ...keys.keys.map(fingerprintOfJwk)]
  if (isUrl(keys)) return [...found, named('address', keys)]
  const set = JSON.parse(readText(config.file(keys))) as JSONWebKeySet
  return [...found, ...set.keys.map(fingerprintOfJwk)]
}
