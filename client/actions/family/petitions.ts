/** Starts, approves and completes petitions. Each of these actions is safe to repeat. */
import { equalBytes, toHex } from '../../../primitives/bytes.ts'
import type { PetitionAim } from '../../../primitives/calls/guardians.ts'
import { errorCode } from '../../../primitives/error.ts'
import { retry } from '../../../primitives/async/retry.ts'
import { signedOf } from '../../charts/sources.ts'
import type { Client, SignedOptions } from '../../create-client.ts'
import { clientError } from '../../errors.ts'
import { resultOf } from '../../failed-call.ts'
import { fingerprintOf, parseFingerprint } from '../../family/fingerprint.ts'
import type { PublicKeys } from '../../family/fingerprint.ts'
import { sendFamilyCall } from '../../family/send.ts'
import type { FamilyOptions } from '../../family/send.ts'
import { sleep } from '../../platform.ts'
import { getFamily, getPetition } from './get-family.ts'
import type { FamilyView, PetitionView } from './get-family.ts'

/** While it waits, a client looks this often for a veto. */
const POLL_MS = { min: 200, max: 30_000 } as const
/** The leader's clock may be a little behind the client's. */
const EARLY = { attempts: 10, pauseMs: 1_000 } as const

export type PetitionInput = { readonly subject: Uint8Array } & (
  | { readonly aim: 'access' | 'takeover' }
  | { readonly aim: 'recovery' | 'handover'; readonly keys: PublicKeys }
)

/**
 * Asks for something, which counts as the first approval. If the same is being asked already, it
 * approves that petition instead, so guardians need not agree on who goes first.
 */
export async function startPetition(
  client: Client,
  input: PetitionInput,
  options: FamilyOptions = {},
): Promise<PetitionView> {
  const { subject } = input
  const aim: PetitionAim =
    'keys' in input
      ? { kind: input.aim, value: { signKey: input.keys.signKey, sealKey: input.keys.sealKey } }
      : { kind: input.aim, value: {} }
  const fingerprint = 'keys' in input ? fingerprintOf(input.keys) : null
  const family = await getFamily(client, { ...signedOf(options), subject })
  const same = family.petitions.filter(
    (each) => each.aim === aim.kind && each.fingerprint === fingerprint,
  )
  // A completed recovery counts, because these keys have the account already.
  const done = fingerprint === null ? undefined : same.find(({ state }) => state === 'completed')
  // Everyone picks the same of two that were started at once: the furthest, then the oldest.
  const open = same.filter((each) => each.open && isOwnSide(client, family, each, options))
  const earlier = open.find(({ readyMs }) => readyMs !== null) ?? open.at(-1)
  if (earlier !== undefined) return join(client, earlier, options)
  if (done !== undefined) return done
  const { id } = await sendFamilyCall(client, 'petition', { subject, aim }, options)
  return getPetition(client, id, options)
}

/**
 * Approves a petition. One for new keys needs their `fingerprint`, as heard from the patient and not
 * as read from the petition. Throws `CLIENT_FINGERPRINT_DIFFERS`.
 */
export async function approvePetition(
  client: Client,
  { petition, fingerprint = '' }: { petition: Uint8Array; fingerprint?: string | undefined },
  options: FamilyOptions = {},
): Promise<PetitionView> {
  const found = await getPetition(client, petition, options)
  if (found.fingerprint !== null && found.fingerprint !== parseFingerprint(fingerprint))
    throw clientError('CLIENT_FINGERPRINT_DIFFERS', { details: { petition: toHex(petition) } })
  const { subject, aim, keys, open } = found
  if (aim === 'recovery' && keys !== null && open) {
    const family = await getFamily(client, { ...signedOf(options), subject })
    if (!isOwnSide(client, family, found, options))
      return startPetition(client, { subject, aim, keys }, options)
  }
  return join(client, found, options)
}

/** Where both guardians and officers can recover an account, each group has a petition of its own. */
function isOwnSide(
  client: Client,
  { circle, barsOfficers }: FamilyView,
  { aim, by }: PetitionView,
  options: SignedOptions,
): boolean {
  if (aim !== 'recovery' || circle === null || barsOfficers) return true
  const own = client.signer(options.account).id
  const isGuardian = circle.guardians.some((each) => equalBytes(each, own))
  return by === (isGuardian ? 'guardians' : 'officers')
}

/**
 * Voids one request by officers, as a guardian, an officer or the institution. It fails with
 * `PETITION_CLOSED` if the request has taken effect.
 */
export async function stopPetition(
  client: Client,
  petition: Uint8Array,
  options: FamilyOptions = {},
): Promise<void> {
  try {
    await sendFamilyCall(client, 'stop', { petition }, options)
  } catch (error) {
    if (resultOf(error) !== 'PETITION_CLOSED') throw error
    if ((await getPetition(client, petition, options)).state === 'completed') throw error
  }
}

async function join(
  client: Client,
  petition: PetitionView,
  options: FamilyOptions,
): Promise<PetitionView> {
  const own = client.signer(options.account).id
  const hasApproved = petition.approvals.some((each) => equalBytes(each, own))
  // An earlier approval may have ceased to count, so an open petition gets it again.
  if (hasApproved && petition.state === 'completed') return petition
  await sendFamilyCall(client, 'approve', { petition: petition.id }, options)
  return getPetition(client, petition.id, options)
}

/**
 * Waits until the delay is over, however long that takes. Throws `CLIENT_PETITION_NOT_READY` if
 * approvals are missing, or if the petition is vetoed or expires.
 */
export async function waitForPetition(
  client: Client,
  id: Uint8Array,
  options: SignedOptions = {},
): Promise<PetitionView> {
  for (;;) {
    const petition = await getPetition(client, id, options)
    if (petition.state !== 'waiting') return requireReady(petition)
    const leftMs = petition.readyMs! - client.nowMs()
    await sleep(Math.min(Math.max(leftMs, POLL_MS.min), POLL_MS.max), options.signal)
  }
}

/**
 * Carries out a request after its delay, and with `wait` waits for that.
 * Any account can, but only those who may see the petition can wait. Access needs no completion,
 * so for it this only checks or waits. Throws `CLIENT_PETITION_NOT_READY`.
 */
export async function completePetition(
  client: Client,
  id: Uint8Array,
  { wait = false, ...options }: FamilyOptions & { readonly wait?: boolean } = {},
): Promise<void> {
  const look = (): Promise<PetitionView | undefined> =>
    getPetition(client, id, options).then(requireReady, (error: unknown) => {
      if (errorCode(error) !== 'RPC_NOT_FOUND') throw error
      return undefined
    })
  const petition = wait ? await waitForPetition(client, id, options) : await look()
  if (petition?.state === 'completed' || petition?.aim === 'access') return
  const complete = async (): Promise<void> => {
    try {
      await sendFamilyCall(client, 'complete', { petition: id }, options)
    } catch (error) {
      if (resultOf(error) !== 'PETITION_CLOSED' || (await look())?.state !== 'completed')
        throw error
    }
  }
  const isEarly = (error: unknown): boolean =>
    petition !== undefined && resultOf(error) === 'PETITION_NOT_READY'
  await retry(complete, { ...EARLY, when: isEarly, signal: options.signal })
}

function requireReady(petition: PetitionView): PetitionView {
  const { id, state, approvals, needed, readyMs } = petition
  if (state === 'ready' || state === 'completed') return petition
  const details = {
    petition: toHex(id),
    state,
    ...(state === 'collecting' && { approvals: approvals.length, needed }),
    ...(state === 'waiting' && { ready: new Date(readyMs!).toISOString() }),
  }
  throw clientError('CLIENT_PETITION_NOT_READY', { details })
}
