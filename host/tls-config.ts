/** The TLS, token and proxy settings that the configuration files share. */
import { Type } from 'typebox'
import { CLOSED } from '../primitives/closed-object.ts'

const path = (description: string) => Type.String({ minLength: 1, description })

export const serverTlsSchema = Type.Object(
  {
    certificate: path("PEM certificate chain, the server's own first. SIGHUP reloads it."),
    key: path('PEM private key, not encrypted.'),
    clientCa: Type.Optional(
      path('PEM authorities. If set, every caller needs a certificate from one of them.'),
    ),
  },
  CLOSED,
)

export const clientTlsSchema = Type.Object(
  {
    ca: Type.Optional(path('PEM authorities to trust besides the public ones.')),
    certificate: Type.Optional(path('PEM client certificate, for a node that sets `clientCa`.')),
    key: Type.Optional(path('PEM private key of the client certificate.')),
  },
  CLOSED,
)

const BYTE = '(25[0-5]|2[0-4][0-9]|1[0-9]{2}|[1-9]?[0-9])'
const IPV4 = `${BYTE}(\\.${BYTE}){3}(/(3[0-2]|[12][0-9]|[1-9]))?`
const GROUP = '[0-9a-fA-F]{1,4}'
const GROUPS = `(${GROUP}(:${GROUP}){0,6})?`
const IPV6 = `((${GROUP}:){7}${GROUP}|${GROUPS}::${GROUPS})(/(12[0-8]|1[01][0-9]|[1-9][0-9]?))?`

export const trustedProxiesSchema = Type.Array(Type.String({ pattern: `^(${IPV4}|${IPV6})$` }), {
  minItems: 1,
  maxItems: 64,
  description:
    'Addresses or CIDR ranges of proxies whose `X-Forwarded-For` names the client, for rate limits.',
})

/** The same settings, with every path passed through `file`. */
export function resolveFiles<T extends object>(files: T, file: (path: string) => string): T {
  return Object.fromEntries(Object.entries(files).map(([key, path]) => [key, file(path)])) as T
}
