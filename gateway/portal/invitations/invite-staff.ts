/**
 * The invitation with which a member of staff gets an account.
 *
 * With `replaces`, the new account takes the place of one whose keys are lost. With `sameAs`, it is
 * linked to the same person's sign-in, which is the account that the gateway made for her tokens.
 */
import { Type } from 'typebox'
import { getLinkedAccounts } from '../../../client/actions/staff/staff-links.ts'
import { sendAndWait } from '../../../client/actions/wait-for-receipt.ts'
import type { Invitee } from '../../../client/portal/invitations.ts'
import { hasProtocol } from '../../../institution/charts/chart-room.ts'
import { fromHex, toHex } from '../../../primitives/bytes.ts'
import { ROLES, SPECIALTIES } from '../../../primitives/calls/attributes.ts'
import type { Role, Specialty } from '../../../primitives/calls/attributes.ts'
import { FAMILY_PROTOCOL } from '../../../primitives/protocol.ts'
import { badRequest } from '../../core/refusal.ts'
import { CLOSED, hex32, textField } from '../../core/schemas.ts'
import { needsReplacement, shutLostAccount } from '../staff/lost-account.ts'
import { requireColleague } from '../staff/staff-people.ts'
import type { InvitationKind } from './invitation-kind.ts'
import { enrolStaff } from './invitations-accounts.ts'

export const staffInvitation: InvitationKind<Extract<Invitee, { kind: 'staff' }>> = {
  method: 'inviteStaff',
  schema: Type.Object(
    {
      kind: Type.Literal('staff'),
      name: textField,
      role: Type.Unsafe<Role>(Type.Enum(Object.keys(ROLES))),
      specialty: Type.Optional(Type.Unsafe<Specialty>(Type.Enum(Object.keys(SPECIALTIES)))),
      licensed: Type.Optional(Type.Boolean()),
      sameAs: Type.Optional(hex32),
      replaces: Type.Optional(hex32),
    },
    CLOSED,
  ),
  inviters: ['administrator'],
  async prepare(context, { sameAs, replaces }, signer): Promise<undefined> {
    if (replaces !== undefined && sameAs !== undefined)
      throw badRequest('give either replaces or sameAs')
    if (replaces !== undefined) await shutLostAccount(context, signer, replaces)
    if (sameAs === undefined) return
    const person = await requireColleague(context, signer, sameAs)
    const named = person.find(({ account }) => toHex(account) === sameAs)!
    if (named.signIn === 'none' || named.suspended)
      throw badRequest('sameAs must be a gateway sign-in that is not suspended, under protocol 3')
  },
  // New staff have no account yet, so their name and role must do.
  personKey: ({ role, name, replaces }) => replaces ?? `${role} ${name}`,
  // The invitation lapses if the person has left since, or her lost account no longer needs
  // replacing.
  async hasLapsed({ institution }, { sameAs, replaces }) {
    if (replaces !== undefined) return !(await needsReplacement(institution, replaces))
    if (sameAs === undefined) return false
    const accounts = await getLinkedAccounts(institution.client, fromHex(sameAs))
    return accounts.every(({ suspended }) => suspended)
  },
  async redeem({ institution }, { invitee, keys, author }) {
    const { client } = institution
    const isByPerson = author !== undefined && author.account !== toHex(client.signer().id)
    // Record the inviter, so that the two accounts cannot pass as two approvers. This applies to
    // every role, because the inviter can certify another one later.
    if (isByPerson && (await hasProtocol(client, FAMILY_PROTOCOL))) {
      const args = { sealKey: keys.sealKey, inviter: fromHex(author.account) }
      await sendAndWait(client, { contract: 'identity', call: 'noteInviter', args })
    }
    return enrolStaff(institution, invitee, keys)
  },
}
