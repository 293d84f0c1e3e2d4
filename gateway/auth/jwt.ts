/** Verifies JSON Web Tokens against configured key sets, and says why one is refused. */
import { createLocalJWKSet, errors, jwtVerify } from 'jose'
import type { JSONWebKeySet, JWTPayload, JWTVerifyGetKey, JWTVerifyOptions } from 'jose'
import { readText } from '../../host/yaml.ts'
import { errorCode } from '../../primitives/error.ts'
import { invalidConfig } from '../config/config.ts'
import type { GatewayContext } from '../core/context.ts'
import { isLoopback } from '../core/listener.ts'
import { Refusal, unauthenticated } from '../core/refusal.ts'
import { remoteKeySet } from './key-set.ts'

/**
 * The accepted algorithms. HMAC is left out, since a public key could be passed off as its secret.
 */
export const ALGORITHMS = ['RS384', 'ES384', 'RS256', 'ES256', 'PS256', 'EdDSA']
export const CLOCK_TOLERANCE_S = 30
const QUOTE_LENGTH_MAX = 200

export const isUrl = (source: string): boolean => /^https?:\/\//.test(source)

/**
 * Loads the key set at `source`, a file or URL. `key` names that setting in error messages. A
 * token's own `jku` is never followed.
 */
export function loadKeySet(
  { config, logger }: GatewayContext,
  key: string,
  source: string,
): JWTVerifyGetKey {
  if (isUrl(source)) {
    const url = new URL(source)
    if (url.protocol === 'http:' && !isLoopback(url.hostname))
      throw invalidConfig(key, 'must be a file or an https URL')
    return remoteKeySet(url, (cause) =>
      logger.warn({ key, cause }, 'a key set could not be fetched'),
    )
  }
  let text = readText(config.file(source))
  let keys = parseKeySet(key, text)
  // The file is read for each token, so that a removed key stops working at once.
  return (header, token) => {
    try {
      const currentText = readText(config.file(source))
      if (currentText !== text) {
        keys = parseKeySet(key, currentText)
        text = currentText
      }
    } catch (error) {
      const message = 'the key file is unreadable, or is not a JWK Set'
      logger.warn({ key, cause: errorCode(error) }, message)
      throw new Refusal(503, 'GATEWAY_KEYS_UNAVAILABLE', `${key}: ${message}`)
    }
    return keys(header, token)
  }
}

function parseKeySet(key: string, text: string): JWTVerifyGetKey {
  try {
    return createLocalJWKSet(JSON.parse(text) as JSONWebKeySet)
  } catch {
    // The parser's error would quote the file, which may be a private key.
    throw invalidConfig(key, 'must be a JWK Set: a JSON object with a list `keys`')
  }
}

/**
 * Verifies a token, and returns its claims. Throws `GATEWAY_UNAUTHENTICATED`, or
 * `GATEWAY_KEYS_UNAVAILABLE` if the keys cannot be fetched.
 */
export async function verifyJwt(
  token: string,
  keys: JWTVerifyGetKey,
  options: JWTVerifyOptions,
): Promise<JWTPayload> {
  try {
    const defaults = { algorithms: ALGORITHMS, clockTolerance: CLOCK_TOLERANCE_S }
    return (await jwtVerify(token, keys, { ...defaults, ...options })).payload
  } catch (error) {
    if (error instanceof Refusal) throw error
    if (error instanceof errors.JWTExpired) throw unauthenticated('the token has expired')
    if (error instanceof errors.JWTClaimValidationFailed) {
      if (error.claim !== 'aud')
        throw unauthenticated(`the token's claim ${error.claim} is missing or wrong`)
      const statedAudience =
        JSON.stringify(error.payload.aud)?.slice(0, QUOTE_LENGTH_MAX) ?? 'missing'
      throw unauthenticated(
        `the token's audience (aud) is ${statedAudience}, and must include ${JSON.stringify(options.audience)}`,
      )
    }
    if (error instanceof errors.JWKSNoMatchingKey)
      throw unauthenticated('no registered key fits the token; check its kid and alg')
    throw unauthenticated("the token's form or signature is not valid")
  }
}

/** The unverified `iss`, which only chooses the keys. */
export function readUnverifiedIssuer(token: string): unknown {
  try {
    const payload = Buffer.from(token.split('.')[1] ?? '', 'base64url').toString()
    return (JSON.parse(payload) as JWTPayload).iss
  } catch {
    throw unauthenticated('the token is not valid')
  }
}
