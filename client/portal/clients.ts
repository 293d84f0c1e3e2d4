/** Registers the systems and applications that may call an institution's FHIR API. */
import { toHex, utf8Bytes } from '../../primitives/bytes.ts'
import type { Role } from '../../primitives/calls/attributes.ts'
import { SteleError } from '../../primitives/error.ts'
import { domainBytes, sha256 } from '../../primitives/hash.ts'
import { canonicalJson } from '../../primitives/request.ts'
import type { Signer } from '../../primitives/signature.ts'
import type { Client } from '../create-client.ts'
import { callPortalSigned, type PortalAddress } from '../gateway/call.ts'

/** The fields mean what they do in `clients` of the gateway's configuration. */
export interface FhirClientSettings {
  readonly id: string
  readonly name: string
  readonly scopes: string
  /** A JWK Set, or the https URL of one. */
  readonly keys?: string | { readonly keys: object[] } | undefined
  readonly secretDigest?: string | undefined
  readonly role?: Role | undefined
  readonly readBack?: boolean | undefined
  readonly redirectUris?: readonly string[] | undefined
  readonly mayWrite?: boolean | undefined
  readonly launchUrl?: string | undefined
  readonly origins?: readonly string[] | undefined
  readonly endpoints?: readonly string[] | undefined
}

export interface FhirClientChange {
  readonly atMs: number
  /** The signer's account, in hex. */
  readonly by: string
  readonly action: 'added' | 'changed' | 'removed'
  readonly fields: readonly string[]
}

export interface FhirClient {
  readonly settings: FhirClientSettings
  /** A `configured` client is in the configuration file. Its `secretDigest` is given as ''. */
  readonly state: 'configured' | 'registered' | 'removed'
  readonly revision: number
  /** The first change and the latest ones, oldest first. */
  readonly history: readonly FhirClientChange[]
  /** Its ledger account in hex, once it has one. */
  readonly account?: string | undefined
}

interface Save {
  readonly settings: FhirClientSettings
  /** The revision that this replaces, or 0 for a new client. */
  readonly revision: number
}

/** What the governance key signs. An account's approval is longer, so neither passes for the other. */
export function fhirClientApproval(chain: Uint8Array, member: number, save: Save): Uint8Array {
  const content = canonicalJson([member, save.revision, save.settings])
  return domainBytes('read-back-approval', chain, sha256(utf8Bytes(content)))
}

export const isPrivateJwk = (key: object): boolean =>
  ['d', 'p', 'q', 'dp', 'dq', 'qi', 'oth', 'k', 'priv'].some((member) => member in key)

/** Reads a URL, a JWK Set or one JWK. It refuses a private key, which is thus never sent. */
export function parseClientKeys(text: string): NonNullable<FhirClientSettings['keys']> {
  const refuse = (message: string): Error =>
    new SteleError({ code: 'GATEWAY_BAD_REQUEST', message })
  const malformed = refuse('keys must be a JWK Set in JSON, or its https URL')
  if (/^https?:\/\/\S+$/i.test(text.trim())) return text.trim()
  let json: { keys?: unknown } | null
  try {
    json = JSON.parse(text.trim()) as typeof json
  } catch {
    // The parser's error would quote the text.
    throw malformed
  }
  const keys = [json?.keys ?? json].flat() as { kty?: unknown }[]
  if (!keys.every((key) => typeof key?.kty === 'string')) throw malformed
  if (keys.some(isPrivateJwk)) throw refuse('keys must not hold a private key')
  return { keys }
}

/** Only the digest goes to the gateway. */
export function newClientSecret(): { readonly secret: string; readonly secretDigest: string } {
  const secret = toHex(crypto.getRandomValues(new Uint8Array(32)))
  return { secret, secretDigest: toHex(sha256(utf8Bytes(secret))) }
}

export async function listFhirClients(client: Client, at: PortalAddress): Promise<FhirClient[]> {
  return (await callPortalSigned<{ clients: FhirClient[] }>(client, at, 'client_list', {})).clients
}

/**
 * Adds a client, or replaces all of its settings. It is safe to repeat. A client that has
 * `readBack` needs `governanceKey`. Throws `GATEWAY_BAD_REQUEST` or `GATEWAY_CLIENT_CONFLICT`.
 */
export function saveFhirClient(
  client: Client,
  at: PortalAddress,
  { settings, revision, governanceKey }: Save & { readonly governanceKey?: Signer | undefined },
): Promise<FhirClient> {
  const save = { settings, revision }
  const signature = governanceKey?.sign(fhirClientApproval(client.chain.id, at.member, save))
  const approval = signature && toHex(signature)
  return callPortalSigned(client, at, 'client_save', { ...save, approval })
}

/** Ends its tokens, subscriptions and exports, and retires its id. It is safe to repeat. */
export function removeFhirClient(
  client: Client,
  at: PortalAddress,
  id: string,
): Promise<FhirClient> {
  return callPortalSigned(client, at, 'client_remove', { id })
}
