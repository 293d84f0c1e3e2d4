/** The SMTP server through which the gateway tells patients and their families of events. */
import { Type } from 'typebox'
import { CLOSED } from '../../primitives/closed-object.ts'

const text = (description: string) => Type.String({ minLength: 1, description })

export const mailSchema = Type.Object(
  {
    host: text("The SMTP server's host. Beyond loopback, TLS is required."),
    port: Type.Optional(
      Type.Integer({ minimum: 1, maximum: 65_535, description: 'Its port, if not 587.' }),
    ),
    tls: Type.Optional(
      Type.Enum(['starttls', 'implicit'], {
        description: 'How TLS begins. Default: `implicit` on port 465, and else `starttls`.',
      }),
    ),
    ca: Type.Optional(text("PEM file with the server's authority. It turns TLS on for loopback.")),
    user: Type.Optional(text('The name with which the gateway signs in.')),
    passwordFile: Type.Optional(text("File with the user's password, read for each connection.")),
    from: text("The sender's address, such as portal@hospital.example."),
    fromName: Type.Optional(text("The sender's name, such as the hospital's.")),
  },
  CLOSED,
)
