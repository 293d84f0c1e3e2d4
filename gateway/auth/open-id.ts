/** Accepts the tokens that the hospital's OpenID Connect provider issues to its staff. */
import type { JWTPayload, JWTVerifyGetKey } from 'jose'
import { isPurpose, type Purpose } from '../../primitives/calls/purposes.ts'
import { DIRECTORY_LIMITS, printable } from '../../primitives/staff-directory.ts'
import type { GatewayConfig } from '../config/config.ts'
import { forbidden, unauthenticated } from '../core/refusal.ts'
import type { Grant } from './caller.ts'
import { verifyJwt } from './jwt.ts'
import { Scopes } from './scopes.ts'

export async function staffGrantOf(
  token: string,
  { issuer, audience, scopes, roleClaim, roles }: NonNullable<GatewayConfig['openId']>,
  keys: JWTVerifyGetKey,
): Promise<Grant> {
  const claims = await verifyJwt(token, keys, { issuer, audience, requiredClaims: ['exp', 'sub'] })
  const groups = [claimAt(claims, roleClaim)].flat()
  const role = roles.find(({ claim }) => groups.includes(claim))?.role
  if (role === undefined) throw forbidden(`the claim ${roleClaim} gives this person no role here`)
  const stated = [claims['scope'] ?? claims['scp'] ?? ''].flat().join(' ')
  // Many providers know no SMART scopes. A patient's scope, which is not supported, grants nothing.
  const hasSmartScopes = /(?:^|\s)(?:patient|user|system)\//.test(stated)
  const id = `staff ${issuer} ${claims.sub}`
  return {
    profile: { id, kind: 'clinician', name: nameOf(claims), role, readBack: false },
    scope: hasSmartScopes ? new Scopes(scopes).narrow(stated) : scopes,
    purpose: purposeOf(claims),
  }
}

/** A claim's own name may hold dots, as a URL does. */
const claimAt = (claims: JWTPayload, path: string): unknown =>
  claims[path] ??
  path.split('.').reduce<unknown>((value, key) => (value as JWTPayload | undefined)?.[key], claims)

function nameOf({ name }: JWTPayload): string {
  const line = typeof name === 'string' ? printable(name) : ''
  const short = line.slice(0, DIRECTORY_LIMITS.charactersMax).toWellFormed().trim()
  if (short === '') throw unauthenticated('the token needs the claim name, which patients see')
  return short
}

export function purposeOf({ purpose_of_use: purpose }: JWTPayload): Purpose | undefined {
  if (purpose === undefined || (typeof purpose === 'string' && isPurpose(purpose))) return purpose
  throw unauthenticated('the claim purpose_of_use must be an HL7 purpose of use, such as TREAT')
}
