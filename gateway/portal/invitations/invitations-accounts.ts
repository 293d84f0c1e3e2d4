/** What an invitation does on the ledger. Every step is safe to repeat. */
import { certifyAttribute } from '../../../client/actions/identity.ts'
import { mergedAccounts } from '../../../client/actions/merges.ts'
import { publishDirectory } from '../../../client/actions/publish-directory.ts'
import { linkAccounts } from '../../../client/actions/staff-links.ts'
import { resultOf } from '../../../client/failed-call.ts'
import type { InvitedPatient, Invitee } from '../../../client/portal/invitations.ts'
import {
  toIdentity,
  type PatientIdentity,
} from '../../../custodian-api/patients/patient-identity.ts'
import { hasSameName } from '../../../custodian-api/patients/patient-matching.ts'
import { enrol, type EnrolledKind } from '../../../institution/enrolment/enrolment.ts'
import { claimIdentity } from '../../../institution/enrolment/identity-check.ts'
import type { Institution } from '../../../institution/core/institution.ts'
import { claimAccount, isUnclaimed } from '../../../institution/enrolment/unclaimed.ts'
import { registerPatient } from '../../../institution/identity/account.ts'
import { equalBytes, fromHex, toHex } from '../../../primitives/bytes.ts'
import type { Role } from '../../../primitives/calls/attributes.ts'
import { SteleError } from '../../../primitives/error.ts'
import { DAY_MS } from '../../../primitives/time.ts'
import type { GatewayContext } from '../../core/context.ts'
import { closedAmong } from '../../core/contract-calls.ts'
import { Refusal } from '../../core/refusal.ts'
import { FeedOrder } from '../../core/feed-order.ts'
import { enrolmentLocks, withLocks } from '../../core/locks.ts'
import { carryRestrictions } from '../staff/lost-account.ts'

export type PublicKeys = Readonly<Record<'signKey' | 'sealKey', Uint8Array>>

/** As `stele identity certify` does by default. */
const CERTIFIED_MS = 365 * DAY_MS
const KINDS: Partial<Record<Role, EnrolledKind>> = {
  'privacy-officer': 'auditor',
  researcher: 'researcher',
}

export const alreadyClaimed = (): Refusal =>
  new Refusal(409, 'INVITATION_ACCOUNT_CLAIMED', 'this patient has joined already')
const notPatient = (): Refusal =>
  new Refusal(404, 'INVITATION_NOT_PATIENT', 'this institution has no such living patient')

/** The account that the invitation names, that its identifier leads to, or a new unclaimed one. */
export async function patientAccount(
  context: GatewayContext,
  { name, birthDate, identifier, account: named }: InvitedPatient,
  { mayBeDead = false }: { readonly mayBeDead?: boolean } = {},
): Promise<Uint8Array> {
  const { institution, locks } = context
  const identifiers = identifier === undefined ? [] : [identifier]
  const identity = toIdentity({ names: [name], birthDates: [birthDate], identifiers })
  const find = async (): Promise<Uint8Array> => {
    if (named === undefined) return (await registerPatient(institution, identity)).account
    await requireOwnPatient(institution, fromHex(named))
    await claimIdentity(institution.door, fromHex(named), identity, 'check')
    return fromHex(named)
  }
  // A queued message may be about to give this number to an existing account.
  if (named === undefined)
    await context.service(FeedOrder).awaitQueued(() => ({ identities: [identity] }))
  const account = await withLocks(locks, enrolmentLocks(identity), find).catch((error: unknown) => {
    if (!(error instanceof SteleError) || error.code !== 'PATIENT_MISMATCH') throw error
    const { fields } = error.details
    throw new Refusal(409, error.code, error.message, fields === undefined ? {} : { fields })
  })
  const invited = await nextToClaim(institution, account, identity)
  for (const id of new Set([account, invited])) {
    if (!mayBeDead && (await institution.door.identity(id)).deceased) throw notPatient()
    if ((await closedAmong(context, [toHex(id)])).size > 0) throw notPatient()
  }
  return invited
}

/**
 * A patient who holds one of her merged accounts is invited to the next. The merge may be wrong, so
 * that one must have her name, and the birth date that is the invitation's second factor.
 */
async function nextToClaim(
  { client, door: custodian }: Institution,
  account: Uint8Array,
  invitee: PatientIdentity,
): Promise<Uint8Array> {
  const { accounts } = await mergedAccounts(client, account)
  if (accounts.length === 1 || (await isUnclaimed(client, account))) return account
  for (const id of accounts) {
    const known = await custodian.identity(id)
    const fits = known.birthDates.includes(invitee.birthDates[0]!) && hasSameName(known, invitee)
    if (fits && (await isUnclaimed(client, id))) return id
  }
  return account
}

/** The custodian has a tag key for each patient until erasure, and one for the institution. */
async function requireOwnPatient(
  { client, door: custodian }: Institution,
  account: Uint8Array,
): Promise<void> {
  const isOwn = equalBytes(account, client.signer().id)
  if (isOwn || (await custodian.tagKey(account)) === undefined) throw notPatient()
}

export async function claimPatient(
  institution: Institution,
  account: Uint8Array,
  keys: PublicKeys,
): Promise<Uint8Array> {
  await requireOwnPatient(institution, account)
  await claimAccount(institution.client, { account, ...keys }).catch((error: unknown) => {
    throw resultOf(error) === 'ACCOUNT_CLAIMED' ? alreadyClaimed() : error
  })
  return account
}

export async function enrolStaff(
  institution: Institution,
  { name, role, specialty, licensed, sameAs, replaces }: Extract<Invitee, { kind: 'staff' }>,
  keys: PublicKeys,
): Promise<Uint8Array> {
  const { client } = institution
  // Only a patient's tag key is kept.
  const card = { ...keys, tagKey: new Uint8Array(32) }
  const { account } = await enrol(institution, KINDS[role] ?? 'clinician', card, () => {
    // Without the custodian's memory, a repeat would make a second account.
    throw new Refusal(503, 'GATEWAY_UNAVAILABLE', 'the custodian is not available; try again')
  })
  // Before the account gets a role, so that it never reads without the person's refusals.
  if (sameAs !== undefined) await linkAccounts(client, { account, other: fromHex(sameAs) })
  const licenceEndMs =
    replaces === undefined
      ? undefined
      : await carryRestrictions(institution, fromHex(replaces), account)
  const untilMs = Date.now() + CERTIFIED_MS
  const attributes = Object.entries({ role, specialty })
  const licence = { attribute: 'licence', value: 'active', untilMs: licenceEndMs ?? untilMs }
  await Promise.all([
    ...(licensed ? [certifyAttribute(client, { account, ...licence })] : []),
    publishDirectory(client, { add: [{ account, name }] }),
    ...attributes.flatMap(([attribute, value]) =>
      value === undefined ? [] : [certifyAttribute(client, { account, attribute, value, untilMs })],
    ),
  ])
  return account
}
