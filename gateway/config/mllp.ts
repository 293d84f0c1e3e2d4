/** The configuration of the MLLP listener. */
import { Type, type Static } from 'typebox'
import { CLOSED } from '../../primitives/closed-object.ts'

export const mllpSchema = Type.Object(
  {
    host: Type.String({
      default: '127.0.0.1',
      description: 'Address to listen on. Any but loopback needs `tls` and `clientCa`.',
    }),
    port: Type.Integer({ minimum: 1, maximum: 65_535, description: 'Port for HL7 v2 over MLLP.' }),
    client: Type.String({
      minLength: 1,
      description: 'The id of the entry in `clients` whose scopes and account every sender gets.',
    }),
    clientCa: Type.Optional(
      Type.String({
        minLength: 1,
        description: "PEM certificate of the authority that issues the senders' certificates.",
      }),
    ),
  },
  CLOSED,
)

export type MllpConfig = Static<typeof mllpSchema>
