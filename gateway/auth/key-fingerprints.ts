/** Fingerprints a client's keys, secrets and key addresses, so that a new one can be noticed. */
import { createPublicKey, hash, type KeyObject } from 'node:crypto'
import type { JSONWebKeySet, JWK } from 'jose'
import { readText } from '../../host/yaml.ts'
import type { ClientConfig } from '../clients/clients.ts'
import type { GatewayConfig } from '../config/config.ts'
import { isUrl } from './jwt.ts'

const labelledHash = (kind: string, value: string | Uint8Array): string =>
  `${kind} ${hash('sha256', value)}`

/**
 * Fingerprints a public key. It ignores `kid`, so only the key itself decides whether it is new.
 */
export const fingerprintOf = (key: KeyObject): string =>
  labelledHash('key', key.export({ type: 'spki', format: 'der' }))

function fingerprintOfJwk(key: JWK): string {
  try {
    return fingerprintOf(createPublicKey({ key: { ...key }, format: 'jwk' }))
  } catch {
    // A set may hold keys of unknown types beside those that work.
    return labelledHash('unusable', JSON.stringify(key))
  }
}

export const hasKeysAtUrl = ({ keys }: ClientConfig): boolean =>
  typeof keys === 'string' && isUrl(keys)

/**
 * Fingerprints all that authenticates a client. Of keys at a URL it covers only the address. Throws
 * if one of the client's files cannot be read.
 */
export function fingerprintCredentials(config: GatewayConfig, client: ClientConfig): string[] {
  const { keys, secretDigest, tokenFile, redirectUris } = client
  const found: string[] = []
  if (secretDigest !== undefined) found.push(labelledHash('secret', secretDigest))
  if (tokenFile !== undefined)
    found.push(labelledHash('token', readText(config.file(tokenFile)).trim()))
  if (keys === undefined) {
    // Anyone can act as a public client, so becoming one counts as a new credential.
    return secretDigest === undefined && redirectUris?.length ? [...found, 'public'] : found
  }
  if (typeof keys !== 'string') return [...found, ...keys.keys.map(fingerprintOfJwk)]
  if (isUrl(keys)) return [...found, labelledHash('address', keys)]
  const set = JSON.parse(readText(config.file(keys))) as JSONWebKeySet
  return [...found, ...set.keys.map(fingerprintOfJwk)]
}
