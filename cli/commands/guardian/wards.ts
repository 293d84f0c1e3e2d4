/** `list`, `accept` and `status`, which `stele guardian` and `stele representative` share. */
import type { Command } from 'commander'
import { getFamilyEverywhere } from '../../../client/actions/family/family-everywhere.ts'
import { getFamily } from '../../../client/actions/family/get-family.ts'
import type { WalletWard } from '../../../client/actions/family/list-wallet-wards.ts'
import { checkLabel } from '../../../client/wallet-wards.ts'
import { equalBytes, toHex } from '../../../primitives/bytes.ts'
import { errorCode, SteleError } from '../../../primitives/error.ts'
import { personOptions } from '../../support/options/network-options.ts'
import type { Person, PersonOptions } from '../../support/command-options.ts'
import { atWards, report, withWallet } from '../../support/options/family-options.ts'
import { familyText } from '../../support/text/family-text.ts'
import { EXIT, print, printJson, say, table } from '../../support/output.ts'
import { hospitalName } from '../../support/patient-accounts.ts'
import {
  listWardsOrWarn,
  warnOfMissing,
  type ListedWards,
} from '../../support/names/listed-wards.ts'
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
    const isIncomplete = outcomes.some((each) => !each.error && each.value.incomplete)
    await report(client, outcomes, { ...options, field: 'family', isIncomplete }, familyText)
    if (isIncomplete) warnOfMissing('requests')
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
  return withWallet(command, (person) => printWards(person, json === true))
}

/** Prints the people who have named the signer, and sets the exit code if some may be missing. */
export async function printWards(person: Person, asJson: boolean): Promise<void> {
  const { wards, isIncomplete } = await listWardsOrWarn(person)
  if (isIncomplete) process.exitCode = EXIT.incomplete
  // Programs expect an array, so each entry carries the flag.
  if (asJson) printJson(isIncomplete ? wards.map((ward) => ({ ...ward, incomplete: true })) : wards)
  else if (wards.length > 0) print(await wardsTable(person, wards))
  else print(isIncomplete ? 'nobody was found' : 'nobody has named you')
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
    const listed = await listWardsOrWarn(person)
    const chosen =
      ids.length > 0
        ? ids.map((id) => byPrefix(listed.wards, id))
        : await chooseWithoutIds(person, listed, label, options)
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

/**
 * Chooses the accounts that `accept` saves under `label` if it gets no ids. Anyone can name anyone,
 * so a new account never joins a saved person without its id.
 */
export async function chooseWithoutIds(
  person: Person,
  { wards, isIncomplete }: ListedWards,
  label: string,
  options: PersonOptions,
): Promise<WalletWard[]> {
  const known = [...person.wallet.wards.named(label), ...accountsInContext(person, label, options)]
  const ids = new Set(known.map(({ account }) => toHex(account)))
  const same = wards.filter(({ subject }) => ids.has(toHex(subject)))
  if (same.length > 0) return same
  const fresh = wards.filter((ward) => ward.label === null)
  // The only new account in an incomplete list may be a stranger's.
  if (fresh.length === 1 && !isIncomplete) return fresh
  if (fresh.length > 0)
    throw usage(`give the ids of this person's accounts:\n${await wardsTable(person, fresh)}`)
  throw new SteleError({
    code: 'USAGE_NAME_UNKNOWN',
    message: isIncomplete
      ? 'nobody new was found; try again when the audit archive can be read'
      : 'nobody new has named you as a guardian or representative',
  })
}
