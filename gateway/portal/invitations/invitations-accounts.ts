/**
 * Finds, claims and enrols the ledger accounts of invited people. Every step is safe to repeat.
 *
 * An account is unclaimed while the hospital holds it for a patient who has not joined. She claims
 * it by putting her own keys on it.
 */
import { certifyAttribute } from '../../../client/actions/identity.ts'
import { mergedAccounts } from '../../../client/actions/merges.ts'
import { publishDirectory } from '../../../client/actions/staff/publish-directory.ts'
import { linkAccounts } from '../../../client/actions/staff/staff-links.ts'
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

/** How long new staff are certified for. It is the default of `stele identity certify`. */
const CERTIFIED_MS = 365 * DAY_MS
const ACCOUNT_KIND_BY_ROLE: Partial<Record<Role, EnrolledKind>> = {
  'privacy-officer': 'auditor',
  researcher: 'researcher',
}

export const alreadyClaimed = (): Refusal =>
  new Refusal(409, 'INVITATION_ACCOUNT_CLAIMED', 'this patient has joined already')
const notPatient = (): Refusal =>
  new Refusal(404, 'INVITATION_NOT_PATIENT', 'this institution has no such living patient')

/** Finds the invited patient's account by its id or her identifier, or enrols an unclaimed one. */
export async function findOrEnrolInvitedPatient(
  context: GatewayContext,
  { name, birthDate, identifier, account: givenAccount }: InvitedPatient,
  { mayBeDead = false }: { readonly mayBeDead?: boolean } = {},
): Promise<Uint8Array> {
  const { institution, locks } = context
  const { custodian } = institution
  const identifiers = identifier === undefined ? [] : [identifier]
  const identity = toIdentity({ names: [name], birthDates: [birthDate], identifiers })
  const findOrRegister = async (): Promise<Uint8Array> => {
    if (givenAccount === undefined) return (await registerPatient(institution, identity)).account
    await requireOwnPatient(institution, fromHex(givenAccount))
    await claimIdentity(custodian, fromHex(givenAccount), identity, 'check')
    return fromHex(givenAccount)
  }
  // A queued message may be about to give this number to an existing account, so we wait for it.
  if (givenAccount === undefined)
    await context.service(FeedOrder).awaitQueued(() => ({ identities: [identity] }))
  const account = await withLocks(locks, enrolmentLocks(identity), findOrRegister).catch(
    (error: unknown) => {
      if (!(error instanceof SteleError) || error.code !== 'PATIENT_MISMATCH') throw error
      const { fields } = error.details
      throw new Refusal(409, error.code, error.message, fields === undefined ? {} : { fields })
    },
  )
  const invited = await nextToClaim(institution, account, identity)
  for (const id of new Set([account, invited])) {
    if (!mayBeDead && (await custodian.identity(id)).deceased) throw notPatient()
    const isChartClosed = (await closedAmong(context, [toHex(id)])).size > 0
    if (isChartClosed) throw notPatient()
  }
  return invited
}

/**
 * Picks the account that the invitation will claim. A patient who holds one of her merged accounts
 * is invited to the next. The merge may be wrong, so that one must have her name, and the birth
 * date that is the invitation's second factor.
 */
async function nextToClaim(
  { client, custodian }: Institution,
  account: Uint8Array,
  invitee: PatientIdentity,
): Promise<Uint8Array> {
  const { accounts } = await mergedAccounts(client, account)
  if (accounts.length === 1 || (await isUnclaimed(client, account))) return account
  for (const id of accounts) {
    const onRecord = await custodian.identity(id)
    const isSamePerson =
      onRecord.birthDates.includes(invitee.birthDates[0]!) && hasSameName(onRecord, invitee)
    if (isSamePerson && (await isUnclaimed(client, id))) return id
  }
  return account
}

/**
 * Throws unless the account is that of a patient here. The custodian has a tag key for each patient
 * until erasure, and one for the institution.
 */
async function requireOwnPatient(
  { client, custodian }: Institution,
  account: Uint8Array,
): Promise<void> {
  const isInstitution = equalBytes(account, client.signer().id)
  if (isInstitution || (await custodian.tagKey(account)) === undefined) throw notPatient()
}

/** Puts the patient's own keys on her unclaimed account. */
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

/** Enrols a member of staff, lists her in the directory, and certifies her attributes. */
export async function enrolStaff(
  institution: Institution,
  { name, role, specialty, licensed, sameAs, replaces }: Extract<Invitee, { kind: 'staff' }>,
  keys: PublicKeys,
): Promise<Uint8Array> {
  const { client } = institution
  // The custodian keeps tag keys only for patients, so this one is a placeholder.
  const card = { ...keys, tagKey: new Uint8Array(32) }
  const { account } = await enrol(institution, ACCOUNT_KIND_BY_ROLE[role] ?? 'clinician', card)
  // Link before certifying a role, so that refusals of the person bind the account from its first
  // read.
  if (sameAs !== undefined) await linkAccounts(client, { account, other: fromHex(sameAs) })
  const licenceEndMs =
    replaces === undefined
      ? undefined
      : await carryRestrictions(institution, fromHex(replaces), account)
  const untilMs = Date.now() + CERTIFIED_MS
  const licence = { attribute: 'licence', value: 'active', untilMs: licenceEndMs ?? untilMs }
  const writes: Promise<unknown>[] = []
  if (licensed) writes.push(certifyAttribute(client, { account, ...licence }))
  writes.push(publishDirectory(client, { add: [{ account, name }] }))
  for (const [attribute, value] of Object.entries({ role, specialty }))
    if (value !== undefined)
      writes.push(certifyAttribute(client, { account, attribute, value, untilMs }))
  await Promise.all(writes)
  return account
}
