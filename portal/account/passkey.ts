/** Locks the wallet with a passkey, by the secret that WebAuthn's PRF extension derives from it. */
import { fromHex, toHex } from 'stele'
import { lockBox, openBox } from 'stele/portal'
import { text } from '../text/account.ts'
import { UserError } from '../ui/states.tsx'
import type { Locks } from './storage.ts'
import type { AddLock } from './vault.ts'

/** The device has no passkeys, or its passkeys cannot derive a secret. */
export class NoPasskeys extends UserError {}

const PRF = { prf: { eval: { first: new TextEncoder().encode('stele/portal/wallet-key/v1') } } }
const ALGORITHMS = [-8, -7, -257].map((alg) => ({ type: 'public-key', alg }) as const)

/** No server checks a signature, so the challenge can be made here. */
const random = (): Uint8Array<ArrayBuffer> => crypto.getRandomValues(new Uint8Array(32))

interface Answer {
  readonly id: string
  readonly secret: Uint8Array | undefined
  /** Some devices answer `prf: {}` to a creation, and still give a secret later. */
  readonly mayHavePrf: boolean
}

async function ask(request: () => Promise<Credential | null>): Promise<Answer> {
  if (!('PublicKeyCredential' in window)) throw new NoPasskeys(text.noPasskeys)
  const credential = (await request().catch((cause: unknown) => {
    if (!(cause instanceof DOMException)) throw cause
    const isCancelled = cause.name === 'NotAllowedError' || cause.name === 'AbortError'
    throw isCancelled
      ? new UserError(text.passkeyCancelled, { cause })
      : new NoPasskeys(text.noPasskeys, { cause })
  })) as PublicKeyCredential
  const { prf } = credential.getClientExtensionResults()
  return {
    id: toHex(new Uint8Array(credential.rawId)),
    secret: prf?.results && new Uint8Array(prf.results.first as ArrayBuffer),
    mayHavePrf: prf !== undefined && prf.enabled !== false,
  }
}

const get = (ids: readonly string[]): Promise<Answer> =>
  ask(() =>
    navigator.credentials.get({
      publicKey: {
        challenge: random(),
        allowCredentials: ids.map((id) => ({
          type: 'public-key',
          id: new Uint8Array(fromHex(id)),
        })),
        userVerification: 'required',
        extensions: PRF,
      },
    }),
  )

/** The passkey does not carry the person's name, because the device's maker may keep a copy. */
export async function newPasskey(): Promise<AddLock> {
  const made = await ask(() =>
    navigator.credentials.create({
      publicKey: {
        rp: { name: text.passkeyName },
        user: { id: random(), name: text.passkeyName, displayName: text.passkeyName },
        challenge: random(),
        pubKeyCredParams: ALGORITHMS,
        authenticatorSelection: { residentKey: 'preferred', userVerification: 'required' },
        extensions: PRF,
      },
    }),
  )
  // Some authenticators give the secret only when the passkey is used.
  const { id, secret } = made.mayHavePrf && !made.secret ? await get([made.id]) : made
  if (secret === undefined) throw new NoPasskeys(text.noPasskeys)
  return async (key, locks) => ({
    ...locks,
    passkeys: [...locks.passkeys, { id, box: await lockBox(secret, key) }],
  })
}

export async function keyByPasskey({ passkeys }: Locks): Promise<Uint8Array> {
  const { id, secret } = await get(passkeys.map((each) => each.id))
  const box = passkeys.find((each) => each.id === id)?.box
  const key = secret && box !== undefined ? await openBox(secret, box) : undefined
  if (key === undefined) throw new UserError(text.wrongPasskey)
  return key
}
