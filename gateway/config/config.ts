/** The gateway's configuration file. docs/reference/configuration.md is generated from this schema. */
import { dirname, resolve } from 'node:path'
import { Type, type Static } from 'typebox'
import { Compile } from 'typebox/compile'
import { adminSchema } from '../../host/admin-config.ts'
import { serverTlsSchema, trustedProxiesSchema } from '../../host/tls-config.ts'
import { deepFreeze, parseYaml, readText } from '../../host/yaml.ts'
import { isTimeZone } from '../../interop/time-zone.ts'
import { CLOSED } from '../../primitives/closed-object.ts'
import { SteleError } from '../../primitives/error.ts'
import { clientsSchema, openIdSchema } from './auth.ts'
import { databaseSchema, relaySchema } from './database.ts'
import { beaconSchema } from './genomics.ts'
import { cohortCountsSchema } from './studies.ts'
import { isTokenUrl, mailSchema } from './mail.ts'
import { mllpSchema } from './mllp.ts'
import { ordersSchema } from './orders.ts'
import { URL_PATH } from './url-path.ts'

const path = (description: string) => Type.String({ minLength: 1, description })
const ORIGIN = 'https?://[A-Za-z0-9.:\\[\\]-]+'
const origin = (description: string) => Type.String({ pattern: `^${ORIGIN}$`, description })
const fhirUrl = Type.String({
  pattern: `^${ORIGIN}${URL_PATH}$`,
  description:
    'Public origin of the FHIR API, with an optional path. The FHIR base is this plus `/fhir`. Other host names are refused.',
})

const listener = (what: string) => ({
  host: Type.String({
    default: '127.0.0.1',
    description: 'Address to listen on. Any but loopback needs `tls`, here or at the top level.',
  }),
  port: Type.Integer({ minimum: 1, maximum: 65_535, description: `Port of ${what}.` }),
  url: origin(`Public origin of ${what}, without a path. Other host names are refused.`),
  tls: Type.Optional(serverTlsSchema),
  trustedProxies: Type.Optional(trustedProxiesSchema),
})

const contactSchema = Type.Object(
  {
    phone: Type.Optional(
      Type.String({
        pattern: '^\\+?[0-9(][0-9 ().-]{2,30}$',
        description: "The number that patients call, in quotes. Each patient's Home shows it.",
      }),
    ),
    url: Type.Optional(
      Type.String({
        pattern: '^https://[^\\s]+$',
        maxLength: 500,
        description: 'The `https` page where patients write to the hospital or book a visit.',
      }),
    ),
  },
  CLOSED,
)

export const gatewayConfigSchema = Type.Object(
  {
    version: Type.Literal(1, { description: 'Format version of this file.' }),
    custodian: path("The custodian's configuration file, which names the keys and the node."),
    dataDir: Type.String({
      minLength: 1,
      default: 'gateway',
      description: 'Folder for encrypted working data. Only one process may use it.',
    }),
    database: Type.Optional(databaseSchema),
    relay: Type.Optional(relaySchema),
    tls: Type.Optional(serverTlsSchema),
    institutions: Type.Array(
      Type.Object(
        {
          member: Type.Integer({ minimum: 1, description: 'Member number.' }),
          node: origin("Public origin of the member's node. Browsers call it."),
          portal: Type.Optional(origin("Public origin of the member's portal, if it has one.")),
        },
        CLOSED,
      ),
      {
        maxItems: 64,
        default: [],
        description: 'Members that announce no addresses. An entry overrides the announced ones.',
      },
    ),
    portal: Type.Optional(
      Type.Object(
        {
          ...listener('the portal'),
          contact: Type.Optional(contactSchema),
          samples: Type.Optional(
            path('Folder of the sample people of `stele up`. A production network refuses it.'),
          ),
        },
        CLOSED,
      ),
    ),
    fhir: Type.Optional(Type.Object({ ...listener('the FHIR API'), url: fhirUrl }, CLOSED)),
    mllp: Type.Optional(mllpSchema),
    mail: Type.Optional(mailSchema),
    beacon: beaconSchema,
    admin: Type.Optional(adminSchema),
    clients: clientsSchema,
    openId: Type.Optional(openIdSchema),
    orders: Type.Optional(ordersSchema),
    childPrivacyAge: Type.Integer({
      minimum: 1,
      maximum: 18,
      default: 12,
      description:
        "On a random day in the year before a child reaches this age, a parent's level falls to N. Below it, an invitation leads only to an appointment.",
    }),
    claimTimeZone: Type.Optional(
      Type.String({
        maxLength: 64,
        description: "IANA time zone of claims' dates, for visits whose times are stored in UTC.",
      }),
    ),
    labelLists: Type.Array(Type.String({ minLength: 1 }), {
      maxItems: 16,
      default: [],
      description: "The institution's own sensitive codes and words, as for `--label-list`.",
    }),
    readCacheMiB: Type.Integer({
      minimum: 0,
      maximum: 65_536,
      default: 512,
      description: 'Memory for records that FHIR callers have open, in MiB. 0 keeps none.',
    }),
    importThreads: Type.Optional(
      Type.Integer({
        minimum: 0,
        maximum: 256,
        description:
          'Has no effect, because `$import` stores on the main thread. It is accepted for older files.',
      }),
    ),
    cohortCounts: cohortCountsSchema,
    studyRewardMax: Type.Integer({
      minimum: 0,
      default: 0,
      description: "The most of the institution's coins that a researcher may offer for one table.",
    }),
    log: Type.Object(
      {
        level: Type.Enum(['debug', 'info', 'warn', 'error'], {
          default: 'info',
          description: 'Lowest level that is logged.',
        }),
      },
      { ...CLOSED, default: {} },
    ),
  },
  CLOSED,
)

/** The parsed configuration. `file` resolves a path relative to the configuration file. */
export type GatewayConfig = Static<typeof gatewayConfigSchema> & {
  readonly file: (relative: string) => string
}
export type ListenerConfig = NonNullable<GatewayConfig['fhir' | 'portal']>

const compiled = Compile(gatewayConfigSchema)

/** Reads and checks the file. Throws `CONFIG_UNREADABLE`, `CONFIG_SYNTAX` or `CONFIG_INVALID`. */
export function loadGatewayConfig(configPath: string): GatewayConfig {
  const parsed = parseYaml<Static<typeof gatewayConfigSchema>>(
    gatewayConfigSchema,
    compiled,
    readText(configPath),
    configPath,
  )
  const file = (relative: string): string => resolve(dirname(resolve(configPath)), relative)
  if (parsed.portal === undefined && parsed.fhir === undefined)
    throw invalidConfig('portal', 'or `fhir` must be set')
  if (/[^/]\/fhir$/.test(parsed.fhir?.url ?? ''))
    throw invalidConfig('fhir.url', 'must not end with /fhir, which the gateway adds')
  if (parsed.claimTimeZone !== undefined && !isTimeZone(parsed.claimTimeZone))
    throw invalidConfig('claimTimeZone', 'must be an IANA time zone, such as America/Chicago')
  if (parsed.mail !== undefined) {
    const { from, user, passwordFile, oauth, serviceAccountFile } = parsed.mail
    if (parsed.portal === undefined) throw invalidConfig('mail', 'needs `portal`')
    if (!/^[\w.+-]+@[\w.-]+$/.test(from))
      throw invalidConfig('mail.from', 'must be an address only; a name goes into `mail.fromName`')
    const secrets = [passwordFile, oauth, serviceAccountFile].filter((each) => each !== undefined)
    if (secrets.length !== (user === undefined ? 0 : 1)) {
      const choices = '`mail.passwordFile`, `mail.oauth` and `mail.serviceAccountFile`'
      throw invalidConfig('mail.user', `must be set together with exactly one of ${choices}`)
    }
    if (oauth !== undefined && !isTokenUrl(oauth.tokenUrl))
      throw invalidConfig('mail.oauth.tokenUrl', 'must be an https URL without a user or password')
  }
  return deepFreeze({ ...parsed, file })
}

export const invalidConfig = (key: string, rule: string): SteleError =>
  new SteleError({
    code: 'CONFIG_INVALID',
    message: 'the configuration file breaks a rule',
    details: { key, rule },
  })
