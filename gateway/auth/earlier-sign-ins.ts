/**
 * Joins a sign-in to what was decided about its person's earlier ones (ADR 0207).
 *
 * A gateway that started afresh has a new key, so everybody gets a new account, and it cannot tell
 * whose earlier account was whose. An administrator must say so before the new one works. The link
 * then brings the patients' refusals, and this file brings the administrators' bars.
 */
import { getLinkedAccounts } from '../../client/actions/staff/staff-links.ts'
import { sendAndWait } from '../../client/actions/wait-for-receipt.ts'
import { fromHex, toHex } from '../../primitives/bytes.ts'
import { LICENCES, ROLES, type Role } from '../../primitives/calls/attributes.ts'
import type { GatewayContext } from '../core/context.ts'
import { forbidden } from '../core/refusal.ts'
import type { Enrolled } from './enrolled.ts'
import { readStanding, type Standing } from './standing.ts'

/**
 * Whether an earlier sign-in could not have worked in this role when the gateway's data was lost.
 * Only the lost key could tell an administrator's certification from the gateway's own, so every
 * other role and every expiry counts as an administrator's decision.
 */
export function wasBarred(
  { suspended, held }: Standing,
  role: Role | undefined,
  afreshMs: number,
): boolean {
  if (suspended || held.role === undefined || held.licence === undefined) return true
  if (held.licence.value !== LICENCES.active) return true
  if (role === undefined || held.role.value !== ROLES[role]) return true
  return Math.min(held.role.untilMs, held.licence.untilMs) <= afreshMs
}

/**
 * Throws a 403 until an administrator has matched the sign-in. Suspends it if one of the person's
 * other accounts was barred. Each counts once, so that an administrator can resume the account.
 * Returns those that were new, in hex, and whether it has suspended the account.
 */
export async function inheritBars(
  context: GatewayContext,
  { account: id, inheritedFrom = [] }: Enrolled,
  role: Role | undefined,
  afreshMs: number,
): Promise<{ readonly earlier: string[]; readonly isSuspended: boolean }> {
  const { signal, institution } = context
  const account = fromHex(id)
  const person = await getLinkedAccounts(institution.client, account, { signal })
  if (person.find((each) => toHex(each.account) === id)?.signIn !== 'matched')
    throw forbidden(
      `this gateway has lost its record of who had which account; an administrator must first link your new account ${id} to your earlier one, under Staff or with \`stele staff link\``,
    )
  const others = person.filter((each) => ![id, ...inheritedFrom].includes(toHex(each.account)))
  const bars = others.map(async ({ account: other, signIn }) => {
    const standing = await readStanding(context, other)
    // A sign-in that was suspended before protocol 3 is not marked as one.
    return signIn === 'none' ? standing.suspended : wasBarred(standing, role, afreshMs)
  })
  const isSuspended = (await Promise.all(bars)).includes(true)
  if (isSuspended) {
    const suspension = { contract: 'identity', call: 'suspend', args: { account } } as const
    await sendAndWait(institution.client, suspension, { signal })
  }
  return { earlier: others.map((each) => toHex(each.account)), isSuspended }
}
