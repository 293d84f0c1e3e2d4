/** A patient makes, lists and revokes SMART Health Links. Their keys never reach the gateway. */
import { encode } from 'jose/base64url'
import { fromHex, toHex, utf8Bytes } from '../../primitives/bytes.ts'
import { errorCode } from '../../primitives/error.ts'
import { hkdfSha256 } from '../../primitives/hmac.ts'
import type { Client } from '../create-client.ts'
import { clientError } from '../errors.ts'
import { callPortalSigned, type PortalAddress } from '../gateway/call.ts'
import { linkError } from './errors.ts'
import { FHIR_JSON, HEALTH_LINK_LIMITS, type HealthLink, type HealthLinkState } from './types.ts'

/** Not every receiver can decompress, so only a file that needs it is compressed. */
const PLAIN_BYTES_MAX = 700_000
/** Anyone who sees the QR code can read this, so it names nobody. */
const LABEL = 'Patient summary'

/** Derived, so that each of her devices can show the link again. */
function keyOf(client: Client, salt: string): Uint8Array {
  const { sealKeys } = client.signer()
  if (sealKeys === undefined) throw clientError('CLIENT_NO_ACCOUNT')
  return hkdfSha256(sealKeys.secretKey, fromHex(salt), 'stele/health-link/v1')
}

function withLink(client: Client, { portal }: PortalAddress, state: HealthLinkState): HealthLink {
  const payload = {
    url: `${portal}/shl/${state.id}`,
    key: encode(keyOf(client, state.salt)),
    exp: Math.floor(state.untilMs / 1000),
    flag: 'P',
    label: LABEL,
  }
  return { ...state, link: `${portal}/viewer.html#shlink:/${encode(JSON.stringify(payload))}` }
}

export async function createHealthLink(
  client: Client,
  at: PortalAddress,
  input: { readonly bundle: object; readonly passcode: string; readonly validMs: number },
): Promise<HealthLink> {
  const { bundle, passcode, validMs } = input
  const { CompactEncrypt } = await import('jose/jwe/compact/encrypt')
  const content = utf8Bytes(JSON.stringify(bundle))
  const salt = toHex(crypto.getRandomValues(new Uint8Array(32)))
  const zip = content.length > PLAIN_BYTES_MAX && { zip: 'DEF' }
  const file = await new CompactEncrypt(content)
    .setProtectedHeader({ alg: 'dir', enc: 'A256GCM', cty: FHIR_JSON, ...zip })
    .encrypt(keyOf(client, salt))
  const { lengthMax, readBytesMax } = HEALTH_LINK_LIMITS
  if (file.length > lengthMax || content.length > readBytesMax)
    throw linkError('HEALTH_LINK_TOO_LARGE')
  const params = { file, salt, passcode, validMs }
  return withLink(client, at, await callPortalSigned(client, at, 'healthLink_create', params))
}

/** Oldest first, with those that have ended. */
export async function listHealthLinks(client: Client, at: PortalAddress): Promise<HealthLink[]> {
  type Answer = { readonly links: HealthLinkState[] }
  try {
    const { links } = await callPortalSigned<Answer>(client, at, 'healthLink_list', {})
    return links.map((each) => withLink(client, at, each))
  } catch (error) {
    // A gateway of an earlier release serves no links.
    if (errorCode(error) === 'GATEWAY_NOT_FOUND') return []
    throw error
  }
}

export async function revokeHealthLink(
  client: Client,
  at: PortalAddress,
  id: string,
): Promise<void> {
  await callPortalSigned(client, at, 'healthLink_revoke', { id })
}
