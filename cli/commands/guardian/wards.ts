/** `list`, `accept` and `status`, which `stele guardian` and `stele representative` share. */
import type { Command } from 'commander'
import { getFamilyEverywhere } from '../../../client/actions/family/family-everywhere.ts'
import { getFamily } from '../../../client/actions/family/get-family.ts'
import { listWalletWards } from '../../../client/actions/family/list-wallet-wards.ts'
import type { WalletWard } from '../../../client/actions/family/list-wallet-wards.ts'
import { checkLabel } from '../../../client/wallet-wards.ts'
import { equalBytes, toHex } from '../../../primitives/bytes.ts'
import { errorCode, SteleError } from '../../../primitives/error.ts'
import { personOptions } from '../../support/options/network-options.ts'
import type { Person, PersonOptions } from '../../support/command-options.ts'
import { atWards, report, withWallet } from '../../support/options/family-options.ts'
import { familyText } from '../../support/text/family-text.ts'
import { print, printJson, say, table } from '../../support/output.ts'
import { hospitalName } from '../../support/patient-accounts.ts'
import { onlyMatch, prefixOf, Reference } from '../../support/names/references.ts'
import { obtainTags } from '../../support/tag-key.ts'
import { usage } from '../../support/usage.ts'
import { accountsInContext, findWards, forOption } from '../../support/names/wards.ts'

export function registerWards(parent: Command): void {
  const name = `stele ${parent.name()}`
  personOptions(parent.command('status'))
    .description('show the guardians, representatives and requests; works while suspended')
    .addOption(forOption('show those of a person whom you act for (default: your own)'))
    .addHelpText('after', `\nExamples:\n  ${name} status\n  ${name} status --for ana`)
    .action(status)
  personOptions(parent.command('list'))
    .description('list the people who have named you, with their account ids')
    .addHelpText('after', `\nExample:\n  ${name} list --wallet ben.json`)
    .action(list)
  personOptions(parent.command('accept'))
    .description('save a person who has named you under a name of your choice, for use with --for')
    .argument('<name>', 'your name for the person; it stays in your wallet')
    .argument('[account...]', 'their account ids or id prefixes (default: the only new one)')
    .addHelpText(
      'after',
      `
Examples:
  ${name} accept ana
  ${name} accept ana 3fa9c1 77be02

A representative also gets the tag key that consents need, so the hospital's custodian must be running.`,
    )
    .action(accept)
}

function status(options: PersonOptions & { for?: string }, command: Command): Promise<void> {
  return withWallet(command, async (person) => {
    const { client, wallet, only } = person
    const outcomes =
      options.for === undefined
        ? await getFamilyEverywhere(client, wallet, { relation: only })
        : await atWards(person, await findWards(person, options.for, options), (signer, ward) =>
            getFamily(signer, { subject: ward.account }),
          )
    await report(client, outcomes, { ...options, field: 'family' }, familyText)
    const isOpen = outcomes.some((each) => !each.error && each.value.petitions.some((p) => p.open))
    if (isOpen && options.for === undefined)
      say('if you did not ask for this, stop it now: stele guardian veto')
  })
}

const rolesOf = ({ isGuardian, isRepresentative }: WalletWard): string =>
  [...(isGuardian ? ['guardian'] : []), ...(isRepresentative ? ['representative'] : [])].join(', ')

async function wardsTable({ client }: Person, wards: readonly WalletWard[]): Promise<string> {
  const rows = wards.map(async (ward) => [
    ward.label ?? '(not accepted)',
    await hospitalName(client, ward.member),
    rolesOf(ward),
    toHex(ward.subject),
  ])
  return table([['NAME', 'HOSPITAL', 'YOU ARE', 'ACCOUNT'], ...(await Promise.all(rows))])
}

function list({ json }: PersonOptions, command: Command): Promise<void> {
  return withWallet(command, async (person) => {
    const wards = await listWalletWards(person.client, person.wallet, {
      onIncomplete: () =>
        say('incomplete: the node cannot read its audit archive, so people may be missing'),
    })
    if (json === true) printJson(wards)
    else print(wards.length === 0 ? 'nobody has named you' : await wardsTable(person, wards))
  })
}

function accept(
  name: string,
  ids: readonly string[],
  options: PersonOptions,
  command: Command,
): Promise<void> {
  const label = checkLabel(name)
  return withWallet(command, async (person) => {
    const { client, wallet } = person
    const listed = await listWalletWards(client, wallet)
    const chosen =
      ids.length > 0
        ? ids.map((id) => byPrefix(listed, id))
        : await unnamed(person, listed, label, options)
    const wards = chosen.map(({ subject: account, member, relation }) => ({
      label,
      account,
      member,
      relation,
    }))
    await person.change((now) => wards.forEach((ward) => now.wards.set(ward)))
    const outcomes = await atWards(person, wards, async (signer, ward) => {
      const found = chosen[wards.indexOf(ward)]!
      if (found.isRepresentative) {
        const held = wallet.wards
          .named(label)
          .find((each) => equalBytes(each.account, ward.account))
        const tags = await obtainTags(signer, ward.account, held?.tagKey).catch(withoutTagKey)
        await person.change((now) => now.wards.set({ ...ward, ...tags }))
      }
      return rolesOf(found)
    })
    const text = (roles: string): string => `saved as ${label}; you are ${roles}`
    await report(client, outcomes, { ...options, field: 'roles' }, text)
  })
}

/** A representative who gets no tag key can still read, and write consents that need no tags. */
function withoutTagKey(error: unknown): undefined {
  if (errorCode(error) !== 'RPC_NOT_FOUND') throw error
  say('note: you get no tag key now, so your consents cannot name types, codes, topics or dates')
}

function byPrefix(wards: readonly WalletWard[], text: string): WalletWard {
  const prefix = prefixOf(text)
  const matches = wards
    .map((ward) => ({ ward, id: toHex(ward.subject), label: rolesOf(ward) }))
    .filter(({ id }) => prefix !== undefined && id.startsWith(prefix))
  const hint = '`stele guardian list` shows who has named you'
  return onlyMatch(new Reference('account', text), matches, hint).ward
}

/** Anyone can name anyone, so a new account never joins a saved person without its id. */
async function unnamed(
  person: Person,
  wards: readonly WalletWard[],
  label: string,
  options: PersonOptions,
): Promise<WalletWard[]> {
  const known = [...person.wallet.wards.named(label), ...accountsInContext(person, label, options)]
  const ids = new Set(known.map(({ account }) => toHex(account)))
  const same = wards.filter(({ subject }) => ids.has(toHex(subject)))
  if (same.length > 0) return same
  const fresh = wards.filter((ward) => ward.label === null)
  if (fresh.length === 1) return fresh
  if (fresh.length > 1)
    throw usage(`give the ids of this person's accounts:\n${await wardsTable(person, fresh)}`)
  throw new SteleError({
    code: 'USAGE_NAME_UNKNOWN',
    message: 'nobody new has named you as a guardian or representative',
  })
}
