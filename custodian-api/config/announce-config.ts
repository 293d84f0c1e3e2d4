/** The `announce` settings, and the address record that they describe. */
import { Type, type Static } from 'typebox'
import { isOrigin } from '../../contracts/membership/announce.ts'
import { invalidTls, parseCertificates } from '../../host/tls.ts'
import { AUTHORITY_LIMITS, type AddressRecord } from '../../primitives/calls/membership.ts'
import { CLOSED } from '../../primitives/closed-object.ts'
import { SteleError } from '../../primitives/error.ts'

const origin = (what: string) =>
  Type.String({
    maxLength: 256,
    description: `The https origin at which other members and browsers reach the ${what}.`,
  })

export const announceSchema = Type.Object(
  {
    node: origin('node'),
    portal: Type.Optional(origin('portal')),
    ca: Type.Optional(
      Type.String({
        minLength: 1,
        description:
          'PEM certificates of a private authority. They go on the ledger, and other members trust them for these two addresses alone.',
      }),
    ),
  },
  CLOSED,
)
export type AnnounceConfig = Static<typeof announceSchema>

/** Spells the origins as browsers do, and resolves `ca`. Throws `CONFIG_INVALID`. */
export function checkAnnounce(
  { node, portal, ca }: AnnounceConfig,
  path: string,
  file: (relative: string) => string,
): AnnounceConfig {
  const checked = (key: string, text: string): string => {
    const url = URL.canParse(text) ? new URL(text) : undefined
    if (url && url.href === `${url.origin}/` && isOrigin(url.origin)) return url.origin
    throw new SteleError({
      code: 'CONFIG_INVALID',
      message: 'the configuration file breaks a rule',
      details: { path, key: `announce.${key}`, rule: 'must be https://HOST or https://HOST:PORT' },
    })
  }
  return {
    node: checked('node', node),
    ...(portal !== undefined && { portal: checked('portal', portal) }),
    ...(ca !== undefined && { ca: file(ca) }),
  }
}

/** Takes only the certificates of `ca`, never a key or a comment. Throws `TLS_INVALID`. */
export function recordOf({ node, portal, ca }: AnnounceConfig): AddressRecord {
  const authorities = ca === undefined ? [] : parseCertificates(ca).map(({ raw }) => raw)
  const { count, bytes } = AUTHORITY_LIMITS
  if (authorities.length > count || authorities.some(({ length }) => length > bytes)) {
    const message = `\`announce.ca\` takes at most ${count} certificates of ${bytes} bytes each`
    throw invalidTls(message, { path: ca })
  }
  return { v: 1, node, portal: portal ?? null, authorities }
}
