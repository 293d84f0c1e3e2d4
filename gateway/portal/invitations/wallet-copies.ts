/** Keeps each account's recovery copy: an encrypted wallet that this institution cannot read. */
import { randomUUID } from 'node:crypto'
import { Type } from 'typebox'
import { listErasures } from '../../../client/actions/erasure/erase.ts'
import { provenStanding } from '../../../client/portal/standing.ts'
import { COPY_LIMITS } from '../../../client/portal/wallet-copies.ts'
import { fromHex, toHex } from '../../../primitives/bytes.ts'
import type { Account } from '../../../primitives/calls/identity.ts'
import type { GatewayContext } from '../../core/context.ts'
import { HandoverFreeze } from '../../core/handover-freeze.ts'
import { OutageReading } from '../../core/outage-reading.ts'
import { forbidden, Refusal } from '../../core/refusal.ts'
import type { PortalApi } from '../../core/api.ts'
import { CLOSED, hex32, nothing } from '../../core/schemas.ts'
import type { Signer } from '../../core/signatures.ts'
import { Mail } from '../../mail/mail.ts'
import { WalletCopyStore } from './wallet-copy-store.ts'

const OFFER_MS = 600_000
const OFFERS_MAX = 1_000
/** The largest encrypted copy. Encryption adds 28 bytes for the nonce and the tag. */
const COPY_BYTES_MAX = COPY_LIMITS.bytesMax + 28
const WRITE_LIMITS = { bodyBytesMax: 2 * COPY_BYTES_MAX + 1024 }
const READ_LIMITS = { bodyBytesMax: 1024, perMinute: 30 }

const hex = (bytesMax: number) => Type.String({ pattern: '^[0-9a-f]+$', maxLength: 2 * bytesMax })
const byId = Type.Object({ id: hex32 }, CLOSED)
const offerParams = Type.Object({ ...byId.properties, copy: hex(COPY_BYTES_MAX) }, CLOSED)
const putParams = Type.Object(
  { ...offerParams.properties, codeBox: hex(128), version: Type.Integer({ minimum: 0 }) },
  CLOSED,
)

const unknownCopy = (details = {}): Refusal =>
  new Refusal(404, 'WALLET_COPY_UNKNOWN', 'there is no such copy', details)

function requireOwnAccount({ account, isOwn }: Signer): string {
  if (!isOwn) throw forbidden('this institution keeps copies only for its own accounts')
  return toHex(account)
}

/**
 * E-mails the owners about a new device. Call it before a copy is handed out, so that no device
 * gets one unannounced.
 */
async function tellOfNewDevice(context: GatewayContext, owners: readonly string[]): Promise<void> {
  const id = randomUUID()
  for (const subject of owners)
    await context.service(Mail).queueEvent({ subject, kind: 'newDevice', id })
}

/** Whether the key that stored a copy has left the account. It may have been a thief's. */
async function isOfLostKey(
  context: GatewayContext,
  account: string,
  key: string | undefined,
): Promise<boolean> {
  const found = await provenStanding(context.institution.client, fromHex(account))
  return found === undefined || !keepsKey(found, key)
}

/** Whether the account still has a copy's key. A copy without one is valid until a rotation. */
export function keepsKey({ signKeys, sealKeys }: Account, key: string | undefined): boolean {
  if (key !== undefined) return signKeys.some((each) => toHex(each.key) === key)
  // An account gets its first two keys in one block, and a rotation adds them in different ones.
  return signKeys.some(({ from }) => sealKeys.some((each) => each.from === from))
}

/**
 * Whether a copy was stored under a newer key than the signer's. During a rotation, a device with
 * the old key must not overwrite the only copy of the new one.
 */
async function isOfNewerKey(
  context: GatewayContext,
  signer: Signer,
  key: string | undefined,
): Promise<boolean> {
  if (key === undefined || key === toHex(signer.key)) return false
  const found = await provenStanding(context.institution.client, signer.account)
  const oldestFirst = found?.signKeys.map((each) => toHex(each.key)) ?? []
  return oldestFirst.indexOf(key) > oldestFirst.indexOf(toHex(signer.key))
}

export async function serveWalletCopies(api: PortalApi, context: GatewayContext): Promise<void> {
  const copies = context.service(WalletCopyStore)
  const freeze = context.service(HandoverFreeze)

  /** Deletes the copy of an erased patient, and returns whether she is erased. */
  async function dropIfErased(account: string): Promise<boolean> {
    // A clinician who signs in with her code in an outage may be a patient here too.
    const erasures = await context
      .service(OutageReading)
      .during(({ institution }) => listErasures(institution.client, { subject: fromHex(account) }))
    if (!erasures.some(({ all, waiting }) => all && !waiting)) return false
    await copies.delete(account)
    return true
  }

  async function requireUnerasedAccount(signer: Signer): Promise<string> {
    const account = requireOwnAccount(signer)
    if (signer.kind !== 'patient' || !(await dropIfErased(account))) return account
    throw new Refusal(410, 'WALLET_COPY_ERASED', 'the account was erased')
  }

  context.keepSwept(copies.store())

  api.signed(
    'putWalletCopy',
    putParams,
    async ({ version, ...copy }, signer) => {
      const account = await requireUnerasedAccount(signer)
      const replace = (): Promise<void> =>
        copies.replace(account, async (stored) => {
          const isOutdated = version !== (stored?.version ?? 0)
          if (isOutdated || (await isOfNewerKey(context, signer, stored?.key)))
            throw new Refusal(409, 'WALLET_COPY_CHANGED', 'another device has changed the copy')
          return {
            ...copy,
            version: version + 1,
            key: toHex(signer.key),
            isPatient: signer.kind === 'patient',
          }
        })
      await (signer.kind === 'patient' ? freeze.guard(replace) : replace())
      return {}
    },
    WRITE_LIMITS,
  )

  api.signed('ownWalletCopy', nothing, async (_, signer) => {
    const account = await requireUnerasedAccount(signer)
    await copies.confirm(account, toHex(signer.key))
    const { version = 0, copy, codeBox, key, sealedFor } = (await copies.get(account)) ?? {}
    if (await isOfLostKey(context, account, key)) return { version }
    return { version, copy, codeBox, sealedFor }
  })

  api.open(
    'getWalletCopy',
    byId,
    async ({ id }) => {
      const owners = await copies.ownersOf(id)
      for (const account of owners) {
        const stored = await copies.get(account)
        if (stored?.id !== id) continue
        if (stored.isPatient) {
          // She may have replaced this code at the successor.
          freeze.requireCustody()
          const isErased = await dropIfErased(account)
          if (isErased) continue
        }
        if (await isOfLostKey(context, account, stored.key)) continue
        await tellOfNewDevice(context, owners)
        return { copy: stored.copy }
      }
      // A code from a departed member gives another id, which the caller can then try.
      const inherited = await copies.listOrigins()
      throw unknownCopy(inherited.length > 0 ? { inherited } : {})
    },
    READ_LIMITS,
  )

  serveOffers(api, context)
}

/** Relays a wallet to its owner's new device. Each account has one offer, kept only in memory. */
function serveOffers(api: PortalApi, context: GatewayContext): void {
  const offers = new Map<string, { id: string; copy: string; key: string; untilMs: number }>()
  const dropExpired = (): void => {
    for (const [account, { untilMs }] of offers) if (untilMs <= Date.now()) offers.delete(account)
  }

  api.signed(
    'offerWallet',
    offerParams,
    async (copy, signer) => {
      dropExpired()
      offers.delete(requireOwnAccount(signer))
      if (offers.size >= OFFERS_MAX)
        throw new Refusal(429, 'GATEWAY_RATE_LIMITED', 'too many devices are being added')
      offers.set(requireOwnAccount(signer), {
        ...copy,
        key: toHex(signer.key),
        untilMs: Date.now() + OFFER_MS,
      })
      return { validMs: OFFER_MS }
    },
    { ...WRITE_LIMITS, servesOutage: true },
  )

  api.open(
    'takeWallet',
    byId,
    async ({ id }) => {
      dropExpired()
      const found = [...offers].find(([, each]) => each.id === id)
      if (found === undefined) throw unknownCopy()
      const [account, offered] = found
      offers.delete(account)
      if (await isOfLostKey(context, account, offered.key)) throw unknownCopy()
      // The offer may be signed by a staff account, whose wallet also has a patient's.
      const copies = context.service(WalletCopyStore)
      const stored = await copies.get(account)
      await tellOfNewDevice(context, stored ? await copies.ownersOf(stored.id) : [account])
      return { copy: offered.copy }
    },
    READ_LIMITS,
  )
}
