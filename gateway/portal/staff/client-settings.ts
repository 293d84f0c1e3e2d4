/** What a registered client's settings must satisfy. */
import { createPublicKey, type webcrypto } from 'node:crypto'
import { Type } from 'typebox'
import { isPrivateJwk, type FhirClientSettings } from '../../../client/portal/clients.ts'
import { DIRECTORY_LIMITS, printable } from '../../../primitives/staff-directory/staff-directory.ts'
import { ApplicationScopes } from '../../auth/scopes.ts'
import { isSecure, plainUrl, settingsFault } from '../../clients/addresses.ts'
import { mayBePublic } from '../../clients/public-fetch.ts'
import { applicationFields, clientsSchema } from '../../config/auth.ts'
import { badRequest } from '../../core/refusal.ts'
import { CLOSED } from '../../core/schemas.ts'

const KEYS_MAX = 16
const RSA_BITS_MIN = 2048
const CURVES = ['P-256', 'P-384', 'Ed25519']

const configuredFields = clientsSchema.items.properties
const address = Type.String({ maxLength: 1000 })

export const settingsSchema = Type.Object(
  {
    id: configuredFields.id,
    name: configuredFields.name,
    role: configuredFields.role,
    scopes: Type.String({ maxLength: 8000 }),
    keys: Type.Optional(
      Type.Union([address, Type.Object({ keys: Type.Array(Type.Object({})) }, CLOSED)]),
    ),
    readBack: Type.Optional(Type.Boolean()),
    endpoints: Type.Optional(Type.Array(address, { maxItems: 64 })),
    ...applicationFields,
  },
  CLOSED,
)

/** Whether a JWK is a valid signing key: RSA of enough bits, or on one of the accepted curves. */
function canVerify(key: webcrypto.JsonWebKey): boolean {
  if ((key.use ?? 'sig') !== 'sig') return false
  try {
    const { modulusLength } = createPublicKey({
      key: { ...key },
      format: 'jwk',
    }).asymmetricKeyDetails!
    return key.kty === 'RSA' ? modulusLength! >= RSA_BITS_MIN : CURVES.includes(key.crv!)
  } catch {
    return false
  }
}

/** Throws unless `source` is a public https URL, or a JWK Set of distinct public signing keys. */
function checkKeys(source: NonNullable<FhirClientSettings['keys']>): void {
  if (typeof source === 'string') {
    const url = plainUrl(source)
    if (url !== undefined && mayBePublic(url) && url.hostname !== 'localhost') return
    throw badRequest('keys must be a JWK Set, or its https URL at a public address')
  }
  const { keys } = source
  if (keys.some(isPrivateJwk)) throw badRequest('keys must not hold a private key')
  if (keys.length > KEYS_MAX) throw badRequest(`keys may hold at most ${KEYS_MAX} keys`)
  // A published set may also hold keys for encryption, which no assertion selects.
  const signingKeys = keys.filter((key: webcrypto.JsonWebKey) => key.use !== 'enc')
  if (signingKeys.length === 0 || !signingKeys.every(canVerify))
    throw badRequest(
      `keys must be signing keys: RSA of ${RSA_BITS_MIN} bits or more, ${CURVES.join(', ')}`,
    )
  const typesAndKids = signingKeys.map(({ kty, kid }: { kty?: unknown; kid?: unknown }) =>
    JSON.stringify([kty, kid]),
  )
  if (new Set(typesAndKids).size < typesAndKids.length)
    throw badRequest('keys must each have their own kid')
}

const isShortTrimmedLine = (text: string): boolean =>
  text === printable(text).trim().toWellFormed().slice(0, DIRECTORY_LIMITS.charactersMax)

/** Whether Stele understands a scope. One that it does not understand grants not even itself. */
const isSupportedScope = (scope: string): boolean =>
  new ApplicationScopes(scope).narrow(scope) !== ''

/** Throws `GATEWAY_BAD_REQUEST` for the first setting that is invalid. */
export function checkSettings(settings: FhirClientSettings): void {
  const { name, scopes, keys, readBack, redirectUris = [], endpoints = [] } = settings
  const fault = settingsFault(settings)
  if (fault) throw badRequest(`${fault.field} ${fault.rule}`)
  if (!isShortTrimmedLine(name))
    throw badRequest('name must be one short line of text, without spaces around it')
  for (const scope of scopes.trim().split(/\s+/)) {
    if (!isSupportedScope(scope))
      throw badRequest(`scopes must be SMART scopes such as system/Patient.rs, not "${scope}"`)
  }
  if (keys !== undefined) checkKeys(keys)
  else if (redirectUris.length === 0)
    throw badRequest('a system needs keys, and an application needs a redirect address')
  if (readBack === true && redirectUris.length > 0)
    throw badRequest('readBack is only for a system, which has no redirect address')
  if (!endpoints.map(plainUrl).every((url) => isSecure(url) && url!.search === ''))
    throw badRequest('endpoints must be https or loopback URLs, without credentials or a query')
}
