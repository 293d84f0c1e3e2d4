/** The settings with which several gateways share one PostgreSQL database. */
import { Type } from 'typebox'
import { CLOSED } from '../../primitives/closed-object.ts'

const text = (description: string) => Type.String({ minLength: 1, description })
const port = (description: string) => Type.Integer({ minimum: 1, maximum: 65_535, description })

export const databaseSchema = Type.Object(
  {
    host: text("PostgreSQL's host, or the folder of its socket. Beyond loopback, TLS is required."),
    port: Type.Optional(port('Its port, if not 5432.')),
    name: text('A database for this institution alone. It replaces `dataDir`.'),
    user: text('A role that may create tables in it.'),
    passwordFile: Type.Optional(text("File with the role's password, read for each connection.")),
    ca: Type.Optional(text("PEM file with the server's authority. It turns TLS on for loopback.")),
    leaseSeconds: Type.Optional(
      Type.Integer({
        minimum: 1,
        maximum: 60,
        description: 'How long a silent gateway stays active, if not 3.',
      }),
    ),
    exportGiB: Type.Optional(
      Type.Integer({ minimum: 4, description: 'The largest export that it may hold, if not 16.' }),
    ),
  },
  CLOSED,
)

export const relaySchema = Type.Object(
  {
    host: Type.Optional(
      text('Address to listen on for other gateways. Default: the one that reaches the database.'),
    ),
    port: Type.Optional(port('Port for other gateways. Default: any free port.')),
    announce: Type.Optional(text('Host name or address that they connect to, if not `host`.')),
  },
  CLOSED,
)
