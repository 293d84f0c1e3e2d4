/**
 * Provides the ledger accounts under which approved applications read (ADR 0078). A patient's
 * application has its own account. All of a clinician's applications share a stand-in: a second
 * account that is linked to hers.
 */
import { getLinkedAccounts, linkAccounts } from '../../client/actions/staff/staff-links.ts'
import { sharesConsents } from '../../client/staff/people.ts'
import { protocolAt } from '../../contracts/membership/protocol.ts'
import { remoteState } from '../../datasets/remote-state.ts'
import { fromHex, toHex } from '../../primitives/bytes.ts'
import { NO_END } from '../../primitives/calls/directives/directives.ts'
import { AUTHORITY_PROTOCOL } from '../../primitives/protocol.ts'
import { CallerAccounts, type Profile } from '../auth/accounts.ts'
import { entryOf } from '../auth/enrolled.ts'
import type { ClientConfig } from '../clients/clients.ts'
import type { GatewayContext } from '../core/context.ts'
import { forbidden, Refusal } from '../core/refusal.ts'
import type { Signer } from '../core/signatures.ts'
import type { Approval } from './approval.ts'

/** Returns the account under which the application reads for this signer, enrolled if need be. */
export async function readerFor(
  context: GatewayContext,
  signer: Signer,
  { id, name }: ClientConfig,
): Promise<Approval['reader']> {
  // The default policy lets a clerk act on a patient's request, and for no other purpose.
  const profile: Profile =
    signer.kind === 'patient'
      ? { id: `application ${id}`, kind: 'service', name, role: 'clerk', readBack: false }
      : await standInFor(context, signer)
  const client = await context.service(CallerAccounts).clientOf(profile)
  return { account: toHex(client.signer().id), profile }
}

async function standInFor(context: GatewayContext, { account, role }: Signer): Promise<Profile> {
  const state = remoteState(context.institution.client, 'final', { signal: context.signal })
  if ((await state.read((reader) => protocolAt(reader, NO_END))) < AUTHORITY_PROTOCOL)
    throw new Refusal(409, 'UPGRADE_VOTE_MISSING', "clinicians' applications need protocol 3")
  const name = (await entryOf(context, account))?.name
  if (name === undefined) throw forbidden('the staff directory must name you, for patients to see')
  const id = `applications of ${toHex(account)}`
  return { id, kind: 'clinician', name, role, readBack: false, isStandIn: true }
}

/**
 * Links the stand-in to the clinician's account. Returns whether the clinician has confirmed the
 * link, which only her own key can do.
 */
export async function linkStandIn(
  { institution: { client }, signal }: GatewayContext,
  { account }: Signer,
  standIn: string,
): Promise<boolean> {
  const person = await getLinkedAccounts(client, account, { signal })
  const linked = person.find((each) => toHex(each.account) === standIn)
  if (linked !== undefined) return sharesConsents(account, linked)
  // A link joins all accounts of both sides, so it would undo an administrator's unlinking of hers.
  if ((await getLinkedAccounts(client, fromHex(standIn), { signal })).length > 1)
    throw forbidden(`an administrator must first unlink your applications' account ${standIn}`)
  await linkAccounts(client, { account, other: fromHex(standIn) }, { signal })
  return false
}
