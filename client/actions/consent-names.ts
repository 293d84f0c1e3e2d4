/** Looks up the names of the people and institutions that consents mention. */
import { toHex } from '../../primitives/bytes.ts'
import type { Actor, DirectiveTerms } from '../../primitives/calls/directives/directives.ts'
import type { Client, SignedOptions } from '../create-client.ts'
import { entryOfPerson, provenPeople, withLinked } from '../staff/people.ts'
import { getDirectories } from './staff/get-directories.ts'

/** For `describeConsent`. The names come from the verified staff directories. */
export async function findActorNames(
  client: Client,
  consents: readonly DirectiveTerms[],
  options: SignedOptions = {},
): Promise<(actor: Actor) => string | undefined> {
  const actors = consents.flatMap(({ rules }) => rules.flatMap((rule) => rule.actors))
  if (actors.length === 0) return () => undefined
  const accounts = actors.flatMap(({ kind, value }) => (kind === 'account' ? [value] : []))
  const accountsOf = await provenPeople(client, accounts, options)
  const names = new Map<string | number, string>()
  for (const { member, memberName, staff } of await getDirectories(client, {
    ...options,
    accounts: withLinked(accountsOf, accounts),
  })) {
    names.set(member, memberName)
    for (const { account, name } of staff) names.set(toHex(account), `${name} (${memberName})`)
  }
  return ({ kind, value }) =>
    kind === 'account'
      ? entryOfPerson(withLinked(accountsOf, [value]), names)
      : kind === 'member'
        ? names.get(value)
        : undefined
}
