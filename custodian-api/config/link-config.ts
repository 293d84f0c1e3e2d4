/** The two ends of the TLS link between a custodian and its institution's other machines. */
import { Type, type Static } from 'typebox'
import { CLOSED } from '../../primitives/closed-object.ts'

const text = (description: string) => Type.String({ minLength: 1, description })
const urls = (description: string) =>
  Type.Array(Type.String({ pattern: '^https://[^/?#@\\s]+/?$' }), {
    minItems: 1,
    maxItems: 8,
    description,
  })
const key = text('PEM private key, not encrypted.')

export const GATEWAY_NAME = '^[a-z0-9]([a-z0-9.-]{0,251}[a-z0-9])?$'

export const listenSchema = Type.Object(
  {
    host: text('Address on which the custodian listens for gateways on other machines.'),
    port: Type.Integer({ minimum: 1, maximum: 65_535, description: 'Its TCP port.' }),
    urls: Type.Optional(
      urls(
        'This custodian and its standbys. It does not start while one of them accepts connections.',
      ),
    ),
    tls: Type.Object(
      {
        certificate: text("The custodian's PEM certificate chain. SIGHUP reloads it."),
        key,
        clientCa: text("PEM authorities of the gateways' certificates. No other is trusted."),
      },
      CLOSED,
    ),
    gateways: Type.Array(Type.String({ pattern: GATEWAY_NAME }), {
      maxItems: 256,
      description:
        "A caller's certificate must have one of these DNS names. Wildcards do not count. SIGHUP reloads the list.",
    }),
  },
  CLOSED,
)
export type Listen = Static<typeof listenSchema>

export const remoteSchema = Type.Object(
  {
    urls: urls(
      'The custodian and its standbys. The gateway and commands use the one that responds, in place of `socket`.',
    ),
    tls: Type.Object(
      {
        ca: text("PEM authorities of the custodian's certificate. No other is trusted."),
        certificate: text("This machine's PEM client certificate. SIGHUP reloads it."),
        key,
      },
      CLOSED,
    ),
  },
  CLOSED,
)
export type Remote = Static<typeof remoteSchema>
