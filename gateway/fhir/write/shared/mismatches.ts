/**
 * Limits how often a caller may send details that contradict a patient's account.
 *
 * Whether a Patient is accepted tells if its birth date is right, and that date is an invitation's
 * second factor. Without a limit, a caller could guess it.
 */
import { createHmac } from 'node:crypto'
import { LRUCache } from 'lru-cache'
import {
  splitNotes,
  type PatientIdentity,
} from '../../../../custodian-api/patients/patient-identity.ts'
import { retry } from '../../../../institution/core/retry.ts'
import { claimIdentity } from '../../../../institution/enrolment/identity-check.ts'
import { doubted, errorOf, type Doubted } from '../../../../institution/identity/doubt.ts'
import {
  resolvePatient,
  type Resolved,
  type ResolveOptions,
} from '../../../../institution/identity/resolve.ts'
import type { Conversion } from '../../../../interop/conversion.ts'
import { toHex } from '../../../../primitives/bytes.ts'
import { errorCode } from '../../../../primitives/error.ts'
import { DAY_MS } from '../../../../primitives/time.ts'
import type { Caller } from '../../../auth/caller.ts'
import type { GatewayContext } from '../../../core/context.ts'
import { Refusal } from '../../../core/refusal.ts'
import type { Store } from '../../../core/store.ts'
import { translateWriteError } from './refusals.ts'

export const MISMATCHES_MAX = 5
/** As long as an invitation can last. */
const RETENTION_MS = 30 * DAY_MS

/** A keyed digest of each refused identity → when it was first sent. */
type Mismatches = Readonly<Record<string, number>>

/** Opens the store of mismatches. A key is the caller's account, a space, and the patient's. */
export const mismatchStore = (context: GatewayContext): Promise<Store<Mismatches>> =>
  context.store('mismatches', {
    patientsOf: (_known, key) => key.split(' ').slice(1),
    expiresAt: (earlierMismatches) => Math.max(...Object.values(earlierMismatches)) + RETENTION_MS,
  })

/**
 * Saves each message a read of the store. An entry changes only under the store's lock for its key.
 */
class MismatchCache {
  readonly byKey = new LRUCache<string, Mismatches>({ max: 20_000 })
}

const withoutExpired = (all: Mismatches = {}): Mismatches =>
  Object.fromEntries(Object.entries(all).filter(([, atMs]) => Date.now() - atMs < RETENTION_MS))

/**
 * Throws `PATIENT_MISMATCH` if the identity contradicts the account. A feed that repeats a refused
 * identity learns nothing by it, so that counts once, and passes when the account is corrected.
 */
export async function checkIdentity(
  context: GatewayContext,
  caller: Caller,
  account: Uint8Array,
  identity: PatientIdentity,
): Promise<void> {
  const { client, custodian } = context.institution
  await compareAndCountMismatch(context, caller, account, identity, async () => {
    await retry(client, () => claimIdentity(custodian, account, identity, 'check'))
    // The custodian throws for a contradiction, so the details agree if it has returned.
    return false
  })
}

/**
 * Finds a message's patient, and counts each mismatch against the sender. Over the limit it returns
 * a doubt instead of throwing, so that a feed holds the message and loses nothing.
 */
export async function resolveCountingMismatches(
  context: GatewayContext,
  callerAccount: string,
  conversion: Conversion,
  options: Omit<ResolveOptions, 'onCompared'>,
): Promise<Resolved | (Doubted & { readonly refusal: Refusal })> {
  const compared: { account: Uint8Array }[] = []
  try {
    const result = await resolvePatient(context.institution, conversion, {
      ...options,
      onCompared(account, claim, differs) {
        compared.push({ account })
        return compareAndCountMismatch(context, callerAccount, account, claim, async () => differs)
      },
    })
    return 'doubt' in result
      ? { ...result, refusal: translateWriteError(errorOf(result.doubt))! }
      : result
  } catch (error) {
    if (!(error instanceof Refusal)) throw error
    return { ...doubted('limit', compared), refusal: error }
  }
}

/**
 * Runs the comparison `differs`, and counts the identity if that returns true or throws
 * `PATIENT_MISMATCH`. Over the limit it throws without comparing, unless this identity was counted
 * before.
 */
export async function compareAndCountMismatch(
  context: GatewayContext,
  caller: Caller | string,
  account: Uint8Array,
  identity: PatientIdentity,
  differs: () => Promise<boolean>,
): Promise<void> {
  const callerAccount = typeof caller === 'string' ? caller : toHex(caller.client.signer().id)
  const who = { caller: callerAccount, patient: toHex(account) }
  const store = await mismatchStore(context)
  const key = `${who.caller} ${who.patient}`
  const digest = createHmac('sha256', context.secret('mismatches'))
    .update(JSON.stringify([key, splitNotes(identity).identity]))
    .digest('hex')
  await store.exclusive(key, async () => {
    const { byKey } = context.service(MismatchCache)
    const earlierMismatches = withoutExpired(byKey.get(key) ?? (await store.get(key)))
    byKey.set(key, earlierMismatches)
    const count = Object.keys(earlierMismatches).length
    const isNew = !(digest in earlierMismatches)
    if (isNew && count >= MISMATCHES_MAX) throw limitReached(earlierMismatches)
    const recordMismatch = async (): Promise<void> => {
      if (!isNew) return
      byKey.delete(key)
      await store.put(key, { ...earlierMismatches, [digest]: Date.now() })
      const fields = { ...who, code: 'PATIENT_MISMATCH', count: count + 1 }
      context.logger.warn(fields, "a caller's patient details contradict the account")
    }
    try {
      if (await differs()) await recordMismatch()
    } catch (error) {
      if (errorCode(error) === 'PATIENT_MISMATCH') await recordMismatch()
      throw error
    }
  })
}

/** Makes the refusal, which names the first day after the oldest mismatch has expired. */
function limitReached(earlierMismatches: Mismatches): Refusal {
  const day = new Date(
    Math.min(...Object.values(earlierMismatches)) + RETENTION_MS + DAY_MS,
  ).toISOString()
  return new Refusal(
    403,
    'GATEWAY_MISMATCH_LIMIT',
    `this caller has sent ${MISMATCHES_MAX} different sets of details that contradict this ` +
      `patient, so no others are compared before ${day.slice(0, 10)}; ` +
      'resources that refer to Patient/ID are still taken',
  )
}
