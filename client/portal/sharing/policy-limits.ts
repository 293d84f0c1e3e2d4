/** Compares a consent with what the consortium's policy can allow its grantees. */
import { ROLES, type Role } from '../../../primitives/calls/attributes.ts'
import type { Actor, Rule } from '../../../primitives/calls/directives/directives.ts'
import { purposeCovers, type Purpose } from '../../../primitives/calls/purposes.ts'
import type { Client, SignedOptions } from '../../create-client.ts'
import { listAllowedPurposes, type AllowedPurpose } from '../purposes.ts'
import { SHARING_PURPOSES, type SharingPurpose } from './choices.ts'

export interface PolicyLimits {
  /** The policy lets none of the grantees read anything under the consent. */
  readonly isBlocked: boolean
  /** The policy closes a part of what the consent opens. */
  readonly isLimited: boolean
  /** The consent's purposes that no grantee can read for. */
  readonly refused: readonly Purpose[]
  /** For an institution's staff, the roles that can read. */
  readonly roles: readonly Role[]
}

/** The purposes that a form offers for sharing with this reader, or for a request by them. */
export const sharingPurposesIn = (allowed: readonly AllowedPurpose[]): SharingPurpose[] =>
  SHARING_PURPOSES.filter((offered) =>
    allowed.some(
      ({ purpose }) => purposeCovers(offered, purpose) && !purposeCovers('ETREAT', purpose),
    ),
  )

/** An empty list of `purposes` stands for any purpose, as it does in a consent. */
export function policyLimitsFor(
  purposes: readonly Purpose[],
  allowed: readonly AllowedPurpose[],
): PolicyLimits {
  const usableFor = (named: Purpose): AllowedPurpose[] => {
    const exact = allowed.filter(({ purpose }) => purpose === named)
    return exact.length > 0 ? exact : allowed.filter(({ purpose }) => purposeCovers(named, purpose))
  }
  const usable = purposes.length === 0 ? allowed : purposes.flatMap(usableFor)
  const refused = purposes.filter((each) => usableFor(each).length === 0)
  // A role that may read only for a narrower purpose reads under this consent too.
  const covered = allowed.filter(({ purpose }) =>
    purposes.some((named) => purposeCovers(named, purpose)),
  )
  return {
    isBlocked: usable.length === 0,
    isLimited: refused.length > 0 || usable.some(({ limited }) => limited),
    refused,
    roles: [...new Set(covered.flatMap(({ roles }) => roles ?? []))],
  }
}

async function allowedForActor(
  client: Client,
  actor: Actor | undefined,
  signed: SignedOptions,
): Promise<readonly AllowedPurpose[]> {
  if (actor?.kind === 'account')
    return listAllowedPurposes(client, { account: actor.value }, signed)
  if (actor?.kind === 'member') return listAllowedPurposes(client, { member: actor.value }, signed)
  if (actor?.kind === 'group')
    return listAllowedPurposes(client, { member: actor.value.member }, signed)
  const forAnyStaff = await listAllowedPurposes(client, {}, signed)
  if (actor === undefined || actor.kind === 'specialty') return forAnyStaff
  return forAnyStaff.filter(
    ({ roles }) => roles?.some((each) => ROLES[each] === actor.value) ?? true,
  )
}

/** Takes a consent's main rule. Undefined for a refusal, and for a permit that is not for reading. */
export async function findPolicyLimits(
  client: Client,
  { effect, actors, actions, purposes }: Pick<Rule, 'effect' | 'actors' | 'actions' | 'purposes'>,
  signed: SignedOptions,
): Promise<PolicyLimits | undefined> {
  if (effect !== 'permit' || (actions.length > 0 && !actions.includes('read'))) return undefined
  const readers = actors.length === 0 ? [undefined] : actors
  const lists = await Promise.all(readers.map((actor) => allowedForActor(client, actor, signed)))
  const together = policyLimitsFor(purposes, lists.flat())
  const isOneBlocked = lists.some((allowed) => policyLimitsFor(purposes, allowed).isBlocked)
  return { ...together, isLimited: together.isLimited || isOneBlocked }
}
