/** Makes requests with a proof of a credential instead of the person's account. */
import { loadLibrary } from '#bbs'
import { fromHex, toHex } from '../../primitives/bytes.ts'
import { anonymousAccountId, presentation } from '../../primitives/calls/credentials.ts'
import type { AnonymousUse } from '../../primitives/calls/credentials.ts'
import type { Purpose } from '../../primitives/calls/purposes.ts'
import { encode } from '../../primitives/codec.ts'
import { errorCode } from '../../primitives/error.ts'
import { hash } from '../../primitives/hash.ts'
import { ed25519KeyId } from '../../primitives/signature.ts'
import { DAY_MS } from '../../primitives/time.ts'
import { present } from '../../privacy/credentials/presentation.ts'
import { keysFromSeeds, type Account } from '../account.ts'
import { waitForReceipt } from '../actions/wait-for-receipt.ts'
import { createClient, type Client } from '../create-client.ts'
import { callPortal, type PortalAddress } from '../gateway/call.ts'
import { holderSecret, renewCredentials, type Credentials } from './credentials.ts'

export interface AnonymousOptions {
  /** The portal of the person's own institution, which issues the credentials. */
  readonly own: PortalAddress
  /** The portal that relays the proof, and sees the caller's network address. Default: `own`. */
  readonly relay?: PortalAddress
  /** From an earlier renewal. */
  readonly credentials?: Credentials | undefined
  /** Called when they had to be renewed. Keep the new ones for the next request. */
  readonly onRenewed?: (credentials: Credentials) => void | Promise<void>
}

export type AnonymousRequest =
  | { readonly kind: 'search'; readonly purpose: Purpose }
  | { readonly kind: 'read'; readonly purpose: Purpose; readonly subject: Uint8Array }

/** After a change of the policy or of a key, credentials from before it fail with one of these. */
const OUTDATED = ['PRESENTATION_INVALID', 'PRESENTATION_INCOMPLETE', 'CREDENTIAL_EXPIRED']

/** A client whose keys and account follow from `seed`. */
export function oneTimeClient(
  { transport, chain, random, nowMs }: Client,
  seed: Uint8Array,
): Client {
  const keys = keysFromSeeds(seed, hash('anonymous-key', seed))
  const account: Account = { id: anonymousAccountId(ed25519KeyId(keys.signer.publicKey)), ...keys }
  return createClient({ transport, chain, random, nowMs, account })
}

/** Presents the person's credential, which permits `oneTime` this one use. */
export async function authorise(
  client: Client,
  oneTime: Client,
  use: AnonymousUse,
  { own, relay = own, credentials: kept, onRenewed }: AnonymousOptions,
): Promise<void> {
  await loadLibrary()
  const today = Math.floor(client.nowMs() / DAY_MS)
  async function presentWith({ issued, slots, issuer, ...keys }: Credentials): Promise<void> {
    const { day, values, signature } = issued.find((each) => each.day === today) ?? issued[0]!
    const anchors = {
      chain: client.chain.id,
      issuerKey: fromHex(keys.issuerKey),
      openingKey: fromHex(keys.openingKey),
      declared: keys.declared,
    }
    const holder = { account: client.signer().id, secret: holderSecret(client) }
    const held = { ...holder, issuer, day, values, signature: fromHex(signature) }
    const asked = { use, slots, signKey: ed25519KeyId(oneTime.signer().signer.publicKey) }
    const made = present(anchors, held, asked, client.random.bytes(64))
    const params = { presentation: toHex(encode(presentation, made)) }
    const sent = await callPortal<{ transaction: string }>(relay, 'credential_present', params)
    await waitForReceipt(oneTime, fromHex(sent.transaction))
  }
  if (kept?.issued.some(({ day }) => day === today)) {
    try {
      return await presentWith(kept)
    } catch (error) {
      if (!OUTDATED.includes(errorCode(error) ?? '')) throw error
    }
  }
  const renewed = await renewCredentials(client, own)
  await onRenewed?.(renewed)
  await presentWith(renewed)
}

/**
 * Returns a client that can make this one request within 15 minutes: pass it to `search` or
 * `readChart`. Put no name in the request's `details`. Throws the codes of `credentials.present`.
 */
export async function anonymousClient(
  client: Client,
  request: AnonymousRequest,
  options: AnonymousOptions,
): Promise<Client> {
  const oneTime = oneTimeClient(client, client.random.bytes(32))
  const target = request.kind === 'read' ? request.subject : new Uint8Array(32)
  await authorise(
    client,
    oneTime,
    { kind: request.kind, purpose: request.purpose, target },
    options,
  )
  return oneTime
}
