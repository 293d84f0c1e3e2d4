/** Verifies JSON Web Tokens against configured key sets, and says why one is refused. */
import { createLocalJWKSet, createRemoteJWKSet, errors, jwtVerify } from 'jose'
import type { JSONWebKeySet, JWTPayload, JWTVerifyGetKey, JWTVerifyOptions } from 'jose'
import { readText } from '../../host/yaml.ts'
import { SteleError } from '../../primitives/error.ts'
import { invalidConfig, type GatewayConfig } from '../config/config.ts'
import { isLoopback } from '../core/listener.ts'
import { unauthenticated } from '../core/refusal.ts'

/** Never a shared secret, which a public key could be passed off as. */
export const ALGORITHMS = ['RS384', 'ES384', 'RS256', 'ES256', 'PS256', 'EdDSA']
export const CLOCK_TOLERANCE_S = 30

/** `source` is a file or URL from the configuration. A token's own `jku` is never followed. */
export function keySetOf(config: GatewayConfig, key: string, source: string): JWTVerifyGetKey {
  if (/^https?:\/\//.test(source)) {
    const url = new URL(source)
    if (url.protocol === 'http:' && !isLoopback(url.hostname))
      throw invalidConfig(key, 'must be a file or an https URL')
    return createRemoteJWKSet(url)
  }
  const text = readText(config.file(source))
  try {
    return createLocalJWKSet(JSON.parse(text) as JSONWebKeySet)
  } catch {
    // The parser's error would quote the file, which may be a private key.
    throw invalidConfig(key, 'must be a JWK Set: a JSON object with a list `keys`')
  }
}

/** Throws `GATEWAY_UNAUTHENTICATED`, or `GATEWAY_UNAVAILABLE` if the keys cannot be fetched. */
export async function verifyJwt(
  token: string,
  keys: JWTVerifyGetKey,
  options: JWTVerifyOptions,
): Promise<JWTPayload> {
  try {
    const defaults = { algorithms: ALGORITHMS, clockTolerance: CLOCK_TOLERANCE_S }
    return (await jwtVerify(token, keys, { ...defaults, ...options })).payload
  } catch (error) {
    if (error instanceof errors.JWTExpired) throw unauthenticated('the token has expired')
    if (error instanceof errors.JWTClaimValidationFailed) {
      const claim = error.claim === 'aud' ? 'audience (aud)' : `claim ${error.claim}`
      throw unauthenticated(`the token's ${claim} is missing or wrong`)
    }
    if (error instanceof errors.JWKSNoMatchingKey)
      throw unauthenticated('no registered key fits the token; check its kid and alg')
    const isFetchFault =
      error instanceof errors.JWKSTimeout ||
      (error instanceof errors.JOSEError && error.code === 'ERR_JOSE_GENERIC') ||
      (error instanceof TypeError && error.message === 'fetch failed')
    if (!isFetchFault) throw unauthenticated("the token's form or signature is not valid")
    const message = 'the key set could not be fetched'
    throw new SteleError({ code: 'GATEWAY_UNAVAILABLE', message, retryable: true, cause: error })
  }
}

/** The unverified `iss`, which only chooses the keys. */
export function issuerOf(token: string): unknown {
  try {
    const payload = Buffer.from(token.split('.')[1] ?? '', 'base64url').toString()
    return (JSON.parse(payload) as JWTPayload).iss
  } catch {
    throw unauthenticated('the token is not valid')
  }
}
