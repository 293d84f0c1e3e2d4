/** Sends a large body to the portal's API. The signature, in a header, covers its size and hash. */
import { toHex } from '../../primitives/bytes.ts'
import { plainBytes } from '../../privacy/web-crypto.ts'
import type { Client } from '../create-client.ts'
import { postToPortal, signedMethod, type PortalAddress } from './call.ts'

export async function uploadSigned<T>(
  client: Client,
  at: PortalAddress,
  method: string,
  bytes: Uint8Array,
  more: object,
): Promise<T> {
  const body = plainBytes(bytes)
  const sha256 = toHex(new Uint8Array(await crypto.subtle.digest('SHA-256', body)))
  const params = { size: bytes.length, sha256, ...more }
  const headers = {
    'content-type': 'application/octet-stream',
    'stele-params': encodeURIComponent(JSON.stringify(params)),
    ...client.signedHeaders(signedMethod(at.member, method), params),
  }
  return postToPortal(at, method, { headers, body })
}
