/** Resolves `--for NAME`: the accounts of a person whom the signer guards or represents. */
import { Option } from 'commander'
import { listWards } from '../../../client/actions/family/get-family.ts'
import { provenAccount } from '../../../client/charts/sources.ts'
import type { Ward } from '../../../client/wallet-wards.ts'
import { equalBytes, fromHex, toHex } from '../../../primitives/bytes.ts'
import { SteleError } from '../../../primitives/error.ts'
import type { ChartPart } from '../chart-parts.ts'
import type { Person, PersonOptions } from '../command-options.ts'
import { selectedContext } from '../contexts/context-selection.ts'
import { plain } from '../output.ts'
import { hospitalName } from '../patient-accounts.ts'
import { listWardsOrWarn, warnOfMissing } from './listed-wards.ts'
import { onlyMatch, prefixOf, Reference } from './references.ts'

export const forOption = (
  help = 'act for this person, by your name for them, NAME@HOSPITAL or an account id',
): Option => new Option('--for <name>', help)

/**
 * Looks among the wallet's labels, then the short names of the context, then account ids. Sign for
 * each result with `wallet.account(relation)`. Its tags are `wallet.wards.tags(account)`.
 */
export async function findWards(
  person: Person,
  text: string,
  options: PersonOptions,
): Promise<Ward[]> {
  const { client, wallet } = person
  const labelled = wallet.wards.named(text)
  if (labelled.length > 0) return labelled
  const [, name, hospital] = /^(.+)@([\w-]+)$/.exec(text) ?? []
  if (name !== undefined)
    return atHospital(person, await findWards(person, name, options), hospital!)
  const listed = (await listWardsOrWarn(person)).wards.map(
    ({ subject: account, member, relation, label }): Ward => ({
      account,
      member,
      ...wallet.wards.list().find((saved) => equalBytes(saved.account, account)),
      relation,
      label: label ?? text,
    }),
  )
  const known = accountsInContext(person, text, options)
  const named = listed.filter((ward) =>
    known.some((each) => equalBytes(each.account, ward.account)),
  )
  if (named.length > 0) return named

  // An officer is nobody's guardian, and acts at the officer's own institution.
  const ownAt = (member: number): number | undefined =>
    wallet.relations.find((each) => each.member === member && each.account)?.index
  const atOwn = known.flatMap(({ account, member }) => {
    const relation = ownAt(member)
    return relation === undefined ? [] : [{ account, member, relation, label: text }]
  })
  if (atOwn.length > 0) return atOwn

  const prefix = prefixOf(text)
  const matches = listed
    .map((ward) => ({ ...ward, id: toHex(ward.account) }))
    .filter(({ id }) => prefix !== undefined && id.startsWith(prefix))
  if (matches.length > 0) {
    const { id: _, ...ward } = onlyMatch(new Reference('account', text), matches, '')
    return [ward]
  }
  if (prefix?.length !== 64) {
    throw new SteleError({
      code: 'USAGE_NAME_UNKNOWN',
      message: `you guard or represent nobody called "${plain(text)}"; \`stele guardian list\` shows who has named you`,
    })
  }
  const account = fromHex(prefix)
  await client.callSigned('identity_account', { account: prefix, consistency: 'linearizable' })
  const { member } = await provenAccount(client, account, {})
  return [{ account, member, relation: ownAt(member) ?? person.relation, label: text }]
}

async function atHospital({ client }: Person, wards: Ward[], hospital: string): Promise<Ward[]> {
  const names = await Promise.all(wards.map(({ member }) => hospitalName(client, member)))
  const there = wards.filter(({ member }, i) =>
    [String(member), names[i]].includes(hospital.toLowerCase()),
  )
  if (there.length > 0) return there
  const message = `this person has no account at ${hospital}, only at ${names.join(', ')}`
  throw new SteleError({ code: 'USAGE_NAME_UNKNOWN', message })
}

/** The accounts of the person with this short name in the selected context. */
export function accountsInContext(
  { client }: Pick<Person, 'client'>,
  name: string,
  options: PersonOptions,
): readonly { readonly account: Uint8Array; readonly member: number }[] {
  const context = selectedContext(options)
  const people = context && equalBytes(context.chain, client.chain.id) ? context.people : []
  return people.find((each) => each.name === name.toLowerCase())?.accounts ?? []
}

/** The accounts for `stele chart --for`, with the purpose that the audit trail is to show. */
export async function wardParts(
  person: Person,
  text: string,
  options: PersonOptions,
): Promise<{
  readonly parts: ChartPart[]
  readonly use: { readonly capacity: 'guardian'; readonly purpose: 'PWATRNY' | 'FAMRQT' }
}> {
  const { client, wallet } = person
  const parts: ChartPart[] = []
  const onIncomplete = (): void => warnOfMissing('people')
  let represents = false
  for (const { account: subject, member, relation } of await findWards(person, text, options)) {
    const account = wallet.account(relation)
    parts.push({ subject, account, hospital: await hospitalName(client, member) })
    represents ||= (await listWards(client, { account, onIncomplete })).some(
      (ward) => ward.isRepresentative && equalBytes(ward.subject, subject),
    )
  }
  return { parts, use: { capacity: 'guardian', purpose: represents ? 'PWATRNY' : 'FAMRQT' } }
}
