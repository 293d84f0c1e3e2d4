/** Accepts the access tokens that the hospital's OpenID Connect provider issues to its staff. */
import { decodeProtectedHeader, type JWTPayload, type JWTVerifyGetKey } from 'jose'
import type { Role } from '../../primitives/calls/attributes.ts'
import { isPurpose, type Purpose } from '../../primitives/calls/purposes.ts'
import { DIRECTORY_LIMITS, printable } from '../../primitives/staff-directory/staff-directory.ts'
import type { GatewayConfig } from '../config/config.ts'
import { forbidden, unauthenticated } from '../core/refusal.ts'
import type { Grant } from './caller.ts'
import { verifyJwt } from './jwt.ts'
import { Scopes } from './scopes.ts'
import { claimAt, type StaffIds } from './staff-ids.ts'

export type OpenIdConfig = NonNullable<GatewayConfig['openId']>

/** The values of the claim `typ` in Keycloak's tokens that are not access tokens. */
const NON_ACCESS_TOKEN_TYPES = ['ID', 'Serialized-ID', 'Refresh', 'Offline', 'Logout']
/** Entra ID, Okta and Auth0 put one of these into an ID token, and scopes into a person's access token. */
const SIGN_IN_CLAIMS = ['tid', 'amr', 'auth_time', 'sid', 'updated_at']

export async function verifyStaffToken(
  token: string,
  config: OpenIdConfig,
  { keys, ids }: { readonly keys: JWTVerifyGetKey; readonly ids: StaffIds },
): Promise<Grant> {
  const { issuer, audience } = config
  const claims = await verifyJwt(token, keys, { issuer, audience, requiredClaims: ['exp', 'sub'] })
  if (isIdToken(decodeProtectedHeader(token).typ, claims))
    throw unauthenticated("this is an ID token or a provider's own token; send the access token")
  const role = requireRole(claims, config)
  const scope = requireScopes(claims, config)
  const name = requireName(claims)
  const purpose = purposeOf(claims)
  const id = await ids.idOf(claims)
  return {
    profile: { id, kind: 'clinician', name, role, readBack: false, issuedAtS: claims.iat },
    scope,
    purpose,
  }
}

/**
 * Whether this is an ID token, or another that is no access token. No standard marks one, so this
 * goes by what each provider puts into its tokens.
 */
function isIdToken(headerType: string | undefined, claims: JWTPayload): boolean {
  const hasClaim = (claim: string): boolean => claims[claim] !== undefined
  if (['at_hash', 'c_hash', 's_hash'].some(hasClaim)) return true
  if (NON_ACCESS_TOKEN_TYPES.includes(String(claims['typ'])) || claims['token_use'] === 'id')
    return true
  // Okta starts the `jti` of an ID token with this prefix.
  if (String(claims.jti).startsWith('ID.')) return true
  // RFC 9068 and Keycloak declare an access token. That must count before the nonce does, which
  // Keycloak's access tokens had before version 25.
  const isDeclaredAccessToken =
    /^(?:application\/)?at\+jwt$/i.test(headerType ?? '') || claims['typ'] === 'Bearer'
  if (isDeclaredAccessToken) return false
  if (hasClaim('nonce')) return true
  const hasScopes = hasClaim('scope') || hasClaim('scp')
  return !hasScopes && SIGN_IN_CLAIMS.some(hasClaim)
}

/**
 * Whether Entra ID left the groups out and refers to its directory, which the gateway never asks.
 */
const hasGroupOverage = (claims: JWTPayload, roleClaim: string): boolean =>
  claimAt(claims, `_claim_names.${roleClaim}`) !== undefined ||
  (roleClaim === 'groups' && claims['hasgroups'] !== undefined)

/** Returns the first configured role that the token's role claim names, or throws. */
function requireRole(claims: JWTPayload, { roleClaim, roles }: OpenIdConfig): Role {
  const stated = claimAt(claims, roleClaim)
  if (stated === undefined) {
    if (hasGroupOverage(claims, roleClaim))
      throw forbidden(
        'this person has too many groups for a token, so the provider left them out (group overage); assign app roles, and set openId.roleClaim to roles',
      )
    const advice = 'realm_access' in claims ? ', which for Keycloak is realm_access.roles' : ''
    throw forbidden(`the token has no claim ${roleClaim}; check openId.roleClaim${advice}`)
  }
  const role = roles.find(({ claim }) => [stated].flat().includes(claim))?.role
  if (role !== undefined) return role
  throw forbidden(`the claim ${roleClaim} gives this person no role here; see openId.roles`)
}

/**
 * Returns the token's SMART scopes, cut down to the configured ones. A token with none gets all the
 * configured ones, unless `smartScopes` demands some.
 */
function requireScopes(claims: JWTPayload, { scopes, smartScopes }: OpenIdConfig): string {
  // Providers put scopes into `scope` or `scp`, as one string or as a list.
  const words = [claims['scope'] ?? [], claims['scp'] ?? []].flat().join(' ').split(/\s+/)
  const stated = words.filter((word) => /^(?:patient|user|system)[/.]/.test(word))
  if (stated.length === 0) {
    if (!smartScopes) return scopes
    throw forbidden(
      'the token has no SMART scope, such as user/Observation.rs; ask the provider for one, or set openId.smartScopes to false if it has none',
    )
  }
  const scope = new Scopes(scopes).narrow(stated.map(inSmartSpelling).join(' '))
  if (scope !== '') return scope
  throw forbidden(
    `no scope of the token is within ${scopes}; patient scopes and unsupported queries grant nothing`,
  )
}

/** Entra ID allows no `/` or `*` in a scope, so `user/*.read` is `user.all.read` there. */
const inSmartSpelling = (scope: string): string =>
  scope.replace(/^(\w+)\./, '$1/').replaceAll(/(?<=^[^?]*[/.])all(?=\.|$)/g, '*')

function requireName({ name }: JWTPayload): string {
  const line = typeof name === 'string' ? printable(name) : ''
  const shortName = line.slice(0, DIRECTORY_LIMITS.charactersMax).toWellFormed().trim()
  if (shortName === '') throw unauthenticated('the token needs the claim name, which patients see')
  return shortName
}

export function purposeOf({ purpose_of_use: purpose }: JWTPayload): Purpose | undefined {
  if (purpose === undefined || (typeof purpose === 'string' && isPurpose(purpose))) return purpose
  throw unauthenticated('the claim purpose_of_use must be an HL7 purpose of use, such as TREAT')
}
