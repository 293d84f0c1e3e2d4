/** What a patient can know about the reader whom a rule names. */
import type { RuleUse } from '../../primitives/calls/directives/directive-matcher.ts'
import type { Actor } from '../../primitives/calls/directives/directives.ts'
import { getAccount } from '../actions/identity.ts'
import type { Client, SignedOptions } from '../create-client.ts'

/** Someone who is this actor, and of whom nothing else is known. */
export async function requesterOf(
  client: Client,
  actor: Actor | undefined,
  signed: SignedOptions,
): Promise<RuleUse['requester']> {
  const unknown = { account: new Uint8Array(32), member: 0, role: undefined, specialty: undefined }
  const anyone = { ...unknown, groups: [] }
  if (actor === undefined) return anyone
  if (actor.kind === 'group')
    return { ...unknown, member: actor.value.member, groups: [actor.value.group] }
  if (actor.kind === 'anonymous') return { ...anyone, role: actor.value }
  if (actor.kind !== 'account') return { ...anyone, [actor.kind]: actor.value }
  const { member, attributes } = await getAccount(client, actor.value, signed)
  const [role, specialty] = ['role', 'specialty'].map(
    (name) =>
      attributes.find(({ attribute, until }) => attribute === name && until > client.nowMs())
        ?.value,
  )
  return { account: actor.value, member, role, specialty, groups: [] }
}
