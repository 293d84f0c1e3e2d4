/** The configuration of the MLLP listener. */
import { Type, type Static } from 'typebox'
import { CLOSED } from '../../primitives/closed-object.ts'

const certificateSchema = Type.Object(
  {
    subject: Type.Optional(
      Type.String({
        pattern: '^[A-Za-z0-9.]+=.+$',
        description:
          'The whole subject, such as `CN=engine,O=City Hospital`. Case and order count.',
      }),
    ),
    fingerprint: Type.Optional(
      Type.String({
        pattern: '^[0-9A-Fa-f]{2}(:?[0-9A-Fa-f]{2}){31}$',
        description: 'SHA-256 fingerprint of one certificate, in place of `subject`.',
      }),
    ),
    client: Type.Optional(
      Type.String({
        minLength: 1,
        description: 'The id in `clients` that this sender acts as, if not `mllp.client`.',
      }),
    ),
  },
  CLOSED,
)

export const mllpSchema = Type.Object(
  {
    host: Type.String({
      default: '127.0.0.1',
      description: 'Address to listen on. Any but loopback needs `tls` and `clientCa`.',
    }),
    port: Type.Integer({ minimum: 1, maximum: 65_535, description: 'Port for HL7 v2 over MLLP.' }),
    client: Type.String({
      minLength: 1,
      description:
        'The id of the entry in `clients` whose scopes and account a sender gets by default.',
    }),
    clientCa: Type.Optional(
      Type.String({
        minLength: 1,
        description: "PEM certificate of the authority that issues the senders' certificates.",
      }),
    ),
    certificates: Type.Optional(
      Type.Array(certificateSchema, {
        minItems: 1,
        maxItems: 256,
        description: 'The only senders to admit. Without it, any certificate under `clientCa` is.',
      }),
    ),
  },
  CLOSED,
)

export type MllpConfig = Static<typeof mllpSchema>
