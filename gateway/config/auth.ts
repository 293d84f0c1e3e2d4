/** The systems and the staff that may call the FHIR API. */
import { Type } from 'typebox'
import { ROLES, type Role } from '../../primitives/calls/attributes.ts'
import { CLOSED } from '../../primitives/closed-object.ts'
import { beaconClientSchema } from './genomics.ts'
import { endpointsSchema } from './subscriptions.ts'

const ROLE_NAMES = Object.keys(ROLES) as Role[]

const keys = (whose: string) =>
  Type.String({
    minLength: 1,
    description: `The public keys of ${whose}: a JWK Set file, or the https URL of one.`,
  })

const ADDRESS = { minLength: 1, maxLength: 1000 }
const addresses = (description: string) =>
  Type.Optional(Type.Array(Type.String(ADDRESS), { maxItems: 32, description }))

export const applicationFields = {
  secretDigest: Type.Optional(
    Type.String({
      pattern: '^[0-9a-f]{64}$',
      description: "Instead of `keys`: the SHA-256 of an application's random secret, in hex.",
    }),
  ),
  redirectUris: addresses(
    'Where a browser may return to an application: https, loopback, or its own scheme.',
  ),
  launchUrl: Type.Optional(
    Type.String({ ...ADDRESS, description: "The page that launches it from the portal's chart." }),
  ),
  mayWrite: Type.Optional(
    Type.Boolean({
      description:
        "Lets people approve an application's scopes to write. Without it, the application only reads.",
    }),
  ),
  origins: addresses('The origins of its pages, which may then call the FHIR API (CORS).'),
}

export const clientsSchema = Type.Array(
  Type.Object(
    {
      id: Type.String({ pattern: '^[\\w.:-]{1,100}$', description: 'The OAuth client id.' }),
      name: Type.String({
        minLength: 1,
        maxLength: 100,
        description: 'What patients see in their audit trail.',
      }),
      keys: Type.Optional(keys('the system')),
      ...applicationFields,
      scopes: Type.String({
        description: 'The most that it can be granted, such as `system/Observation.crs`.',
      }),
      role: Type.Optional(
        Type.Enum(ROLE_NAMES, {
          description: 'Certified for its account, with an active licence. Policy judges by it.',
        }),
      ),
      readBack: Type.Boolean({
        default: false,
        description: "Lets it read this institution's own patients without a consent.",
      }),
      idSpace: Type.Optional(
        Type.String({
          pattern: '^[\\w.:-]{1,100}$',
          description:
            "Clients with the same value share the FHIR ids that they choose. Default: the client's `id`. Staff share the space `staff`.",
        }),
      ),
      endpoints: endpointsSchema,
      beacon: Type.Optional(beaconClientSchema),
      tokenFile: Type.Optional(
        Type.String({ description: 'File with a fixed token. A production network refuses it.' }),
      ),
    },
    CLOSED,
  ),
  { maxItems: 256, default: [], description: 'The systems that may call the FHIR API.' },
)

export const openIdSchema = Type.Object(
  {
    issuer: Type.String({ minLength: 1, description: "The `iss` of the hospital's provider." }),
    audience: Type.String({ minLength: 1, description: 'The `aud` of tokens for this gateway.' }),
    keys: keys('the provider'),
    scopes: Type.String({
      default: 'user/*.rs',
      description: 'The most that staff may do. SMART scopes in a token narrow it.',
    }),
    smartScopes: Type.Boolean({
      default: true,
      description:
        'Set it to false if the provider issues no SMART scopes. A token without one then gets `scopes` instead of a refusal.',
    }),
    idClaim: Type.String({
      default: 'sub',
      minLength: 1,
      description:
        "The claim that identifies a person and is never given to another, such as Okta's `uid`.",
    }),
    roleClaim: Type.String({
      default: 'roles',
      description: "The claim with a person's groups. Dots lead into nested claims.",
    }),
    roles: Type.Array(
      Type.Object(
        {
          claim: Type.String({ minLength: 1, description: 'A value of that claim.' }),
          role: Type.Enum(ROLE_NAMES, { description: 'Certified, with an active licence.' }),
        },
        CLOSED,
      ),
      { minItems: 1, maxItems: 64, description: 'The first match counts. Others are refused.' },
    ),
  },
  CLOSED,
)
