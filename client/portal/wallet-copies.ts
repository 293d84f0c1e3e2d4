/** Encrypted copies of a wallet that institutions keep, for a recovery or for another device. */
import { toHex, utf8Bytes } from '../../primitives/bytes.ts'
import { errorCode, type SteleError } from '../../primitives/error.ts'
import { hkdfSha256 } from '../../primitives/hmac.ts'
import type { Client } from '../create-client.ts'
import { clientError } from '../errors.ts'
import { invalidResponse } from '../invalid.ts'
import { exportBackup, importWallet, type WalletFile } from '../wallet-file.ts'
import { lockBox, openBox } from './box.ts'
import { callPortal, callPortalSigned, type PortalAddress } from '../gateway/call.ts'
import { newLinkToken } from './links.ts'
import type { SignedInDevice } from './signed-in.ts'

/** The content is padded to whole blocks, so that its size does not count the hospitals. */
export const COPY_LIMITS = { blockBytes: 8 * 1024, bytesMax: 64 * 1024 } as const

export interface WalletCopy {
  /** Tag keys never go into a copy. */
  readonly wallet: WalletFile
  readonly name: string
  /** Of two codes, the one with the higher `generation` counts. */
  readonly recovery: { readonly code: string; readonly generation: number }
  readonly devices?: readonly SignedInDevice[]
  /** The `seed` of each relation that may still have old keys → how many `laterSeeds` are in force. */
  readonly rotating?: Readonly<Record<string, number>>
  /** The notes to grantees and the restated refusals have ended with the old keys. */
  readonly owesNotes?: boolean
}

export interface StoredCopy {
  /** 0 if there is none. */
  readonly version: number
  /** Undefined if there is none, or if it was made before the account got these keys. */
  readonly content: WalletCopy | undefined
}

/** The client signs as the account, and `seed` is the newest of the account's relation. */
export interface CopyOwner {
  readonly client: Client
  readonly at: PortalAddress
  readonly seed: Uint8Array
  readonly signal?: AbortSignal
}

/** Each institution gets unrelated values, so that two cannot link their patients by them. */
const derive = (
  { chain }: Client,
  at: PortalAddress,
  secret: Uint8Array,
  use: string,
): Uint8Array => hkdfSha256(secret, chain.id, `stele/wallet-copy/v1/${at.member}/${use}`)

const idOf = (client: Client, at: PortalAddress, secret: string): string =>
  toHex(derive(client, at, utf8Bytes(secret), 'id'))

function seal(client: Client, at: PortalAddress, secret: string, of: WalletCopy): Promise<string> {
  const wallet = exportBackup(importWallet(of.wallet))
  const { name, recovery, devices, rotating, owesNotes } = of
  const json = utf8Bytes(JSON.stringify({ wallet, name, recovery, devices, rotating, owesNotes }))
  const { blockBytes, bytesMax } = COPY_LIMITS
  if (json.length > bytesMax) {
    const details = { field: 'relations', rule: `must fit a copy of ${bytesMax} bytes` }
    throw clientError('CLIENT_WALLET_INVALID', { details })
  }
  const padded = new Uint8Array(Math.ceil(json.length / blockBytes) * blockBytes).fill(0x20)
  padded.set(json)
  return lockBox(derive(client, at, utf8Bytes(secret), 'key'), padded)
}

async function open(
  client: Client,
  at: PortalAddress,
  secret: string,
  copy: string,
): Promise<WalletCopy> {
  const json = await openBox(derive(client, at, utf8Bytes(secret), 'key'), copy)
  if (json !== undefined) return JSON.parse(new TextDecoder().decode(json)) as WalletCopy
  throw invalidResponse('copy', 'must decrypt')
}

/** Replaces the account's copy, if it still has `version`. Throws `WALLET_COPY_CHANGED`. */
export async function putWalletCopy(
  { client, at, seed, signal }: CopyOwner,
  content: WalletCopy,
  version: number,
): Promise<void> {
  const { code } = content.recovery
  const params = {
    id: idOf(client, at, code),
    copy: await seal(client, at, code, content),
    // With this, the person's other devices follow a new code and do not bring the old one back.
    codeBox: await lockBox(derive(client, at, seed, 'code'), utf8Bytes(code)),
    version,
  }
  await callPortalSigned(client, at, 'putWalletCopy', params, signal && { signal })
}

export async function ownWalletCopy({ client, at, seed, signal }: CopyOwner): Promise<StoredCopy> {
  type Answer = { version: number; copy: string; codeBox?: string; sealedFor?: number }
  const { version, copy, codeBox, sealedFor } = await callPortalSigned<Answer>(
    client,
    at,
    'ownWalletCopy',
    {},
    signal && { signal },
  )
  // A copy that came from a departed member keeps that member's keys until it is replaced.
  const origin = { member: sealedFor ?? at.member }
  const code = await openBox(derive(client, origin, seed, 'code'), codeBox ?? '')
  return {
    version,
    content: code && (await open(client, origin, new TextDecoder().decode(code), copy)),
  }
}

/**
 * `code` comes from `parseRecoveryCode`. It may be from a member that `at` has succeeded. Throws
 * `WALLET_COPY_UNKNOWN`.
 */
export async function recoverWallet(
  client: Client,
  at: PortalAddress,
  code: string,
): Promise<WalletCopy> {
  let origins = [at.member]
  for (let tried = 0; ; tried++) {
    try {
      return await fetchCopy(client, at, 'getWalletCopy', code, { member: origins[tried]! })
    } catch (error) {
      if (errorCode(error) !== 'WALLET_COPY_UNKNOWN') throw error
      const { inherited } = (error as SteleError).details
      if (tried === 0 && Array.isArray(inherited))
        origins = [
          at.member,
          ...(await listDeparted(client)).filter((each) => inherited.includes(each)),
        ]
      if (tried + 1 === origins.length) throw error
    }
  }
}

/** Lists the members that keep no charts any more. No gateway may learn her id at any other. */
async function listDeparted(client: Client): Promise<number[]> {
  const { members, plan } = await client.call('cluster_membership', {})
  const hasHandedOver = plan?.stage === 'dealing' ? undefined : plan?.member
  return members.flatMap(({ member, active }) => (active && member !== hasHandedOver ? [] : member))
}

/** Leaves a copy for another device. The token, which opens it, goes into a `portalLink`. */
export async function offerWallet(
  client: Client,
  at: PortalAddress,
  content: WalletCopy,
): Promise<{ readonly token: string; readonly validMs: number }> {
  const token = newLinkToken()
  const params = { id: idOf(client, at, token), copy: await seal(client, at, token, content) }
  const { validMs } = await callPortalSigned<{ validMs: number }>(client, at, 'offerWallet', params)
  return { token, validMs }
}

/** Works once. Throws `WALLET_COPY_UNKNOWN`. */
export const takeWallet = (client: Client, at: PortalAddress, token: string): Promise<WalletCopy> =>
  fetchCopy(client, at, 'takeWallet', token)

async function fetchCopy(
  client: Client,
  at: PortalAddress,
  method: string,
  secret: string,
  origin = at,
): Promise<WalletCopy> {
  const id = idOf(client, origin, secret)
  const { copy } = await callPortal<{ copy: string }>(at, method, { id })
  return open(client, origin, secret, copy)
}
