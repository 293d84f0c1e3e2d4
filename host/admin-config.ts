/** The `admin` section of the custodian's and the gateway's configuration. */
import { Type, type Static } from 'typebox'
import { CLOSED } from '../primitives/closed-object.ts'
import { serverTlsSchema } from './tls-config.ts'

export const adminSchema = Type.Object(
  {
    host: Type.String({
      default: '127.0.0.1',
      description:
        'Address of the health and metrics listener. Any address but loopback needs `admin.tls` or `admin.allowInsecure`.',
    }),
    port: Type.Integer({
      minimum: 0,
      maximum: 65_535,
      description:
        'Port for /livez, /readyz and /metrics; 0 picks a free one. Without `admin`, nothing listens.',
    }),
    allowInsecure: Type.Boolean({
      default: false,
      description: 'Allow plain HTTP beyond loopback, for example inside a container.',
    }),
    tls: Type.Optional(serverTlsSchema),
  },
  CLOSED,
)

export type AdminConfig = Static<typeof adminSchema>
