/** The SMTP server through which the gateway tells patients and their families of events. */
import { Type, type Static } from 'typebox'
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
    oauth: Type.Optional(
      Type.Object(
        {
          tokenUrl: text(
            'The `https` token endpoint for OAuth client credentials (Microsoft 365).',
          ),
          clientId: text("The application's id."),
          clientSecretFile: text("File with the application's secret, read for each connection."),
          scope: Type.Optional(text('The scope, if not `https://outlook.office365.com/.default`.')),
        },
        CLOSED,
      ),
    ),
    serviceAccountFile: Type.Optional(
      text('JSON key of a Google service account that acts as `user`, read for each connection.'),
    ),
    from: text("The sender's address, such as portal@hospital.example."),
    fromName: Type.Optional(text("The sender's name, such as the hospital's.")),
    newsPerDay: Type.Optional(
      Type.Integer({
        minimum: 1,
        description:
          "The most e-mails about new records in a day. Keep it well below the server's limit, so that warnings still go out. Default: 1,500 with `user`, and else 50,000.",
      }),
    ),
  },
  CLOSED,
)

export type MailConfig = Static<typeof mailSchema>

/** The path of the file that holds the secret for signing in, as it is configured. */
export const mailSecretFile = (mail: MailConfig | undefined): string | undefined =>
  mail?.passwordFile ?? mail?.oauth?.clientSecretFile ?? mail?.serviceAccountFile

/** Whether a secret may be sent to this URL. */
export function isTokenUrl(text: string): boolean {
  const url = URL.parse(text)
  return url?.protocol === 'https:' && url.username === '' && url.password === ''
}
