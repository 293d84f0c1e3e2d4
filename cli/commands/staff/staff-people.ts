/** The `stele staff` commands that treat the accounts of one member of staff as one person. */
import { Option, type Command } from 'commander'
import { findStaff, getDirectories } from '../../../client/actions/staff/get-directories.ts'
import { recordDeparture } from '../../../client/actions/staff/staff-departure.ts'
import * as links from '../../../client/actions/staff/staff-links.ts'
import type { Client } from '../../../client/create-client.ts'
import { provenPeople, sharesConsents } from '../../../client/staff/people.ts'
import type { Institution } from '../../../institution/core/institution.ts'
import { equalBytes, toHex } from '../../../primitives/bytes.ts'
import { createSigner, type Signer } from '../../../primitives/signature.ts'
import { openDesk, openPerson } from '../../support/command-options.ts'
import { institutionOptions, personOptions } from '../../support/options/network-options.ts'
import type { PersonOptions } from '../../support/command-options.ts'
import { print, printJson, say, table } from '../../support/output.ts'
import { offlineOption } from '../../support/options/key-options.ts'
import { staffId, staffPersonId } from '../../support/names/references.ts'
import { usage } from '../../support/usage.ts'
import { readGovernance } from '../custody/custody-recover.ts'

interface Options {
  readonly config: string
  readonly rpc: readonly string[]
  readonly json?: boolean
  readonly account: Uint8Array
  readonly with?: Uint8Array
  readonly only?: boolean
  readonly governance?: string
  readonly governancePassphraseFile?: string
}

const BY = 'name, account id or id prefix'
const CONFIG = '--config lakeside/custodian.yaml'

const withGovernance = (command: Command, effect: string): Command =>
  offlineOption(command)
    .option('--governance <file>', `the institution's governance key file; ${effect}`)
    .option(
      '--governance-passphrase-file <file>',
      "file containing the governance key's passphrase (default: the institution's passphrase)",
    )

export function registerPeople(staff: Command): void {
  const command = (name: string, description: string, examples: string): Command =>
    institutionOptions(staff.command(name).description(description)).addHelpText(
      'after',
      `\nExamples:\n  stele staff ${name} ${CONFIG}${examples}`,
    )

  const linking = command(
    'link',
    'make two accounts one person, such as a portal account and a gateway sign-in',
    ` --account 3fa9c1 --with 77b02e --governance governance.json
  stele staff link ${CONFIG} --account 'Dr Kim' --only

Patients then see one name, and a refusal of either account holds for both. So do consents, with
--governance or once the person runs \`stele staff confirm\`. Until a sign-in is linked or marked
with --only, the refusals of all colleagues who have no sign-in hold for it.
See docs/staff/people.md.`,
  )
    .requiredOption('--account <person>', BY, staffId)
    .option('--with <person>', "the same person's other account", staffId)
    .addOption(
      new Option('--only', 'this sign-in is the only account of its person').conflicts([
        'with',
        'governance',
      ]),
    )
  withGovernance(linking, 'consents then hold for both accounts').action(link)

  const unlinking = command(
    'unlink',
    'undo a wrong link: the account is a person of its own again',
    ' --account 77b02e --governance governance.json',
  ).requiredOption('--account <person>', BY, staffId)
  withGovernance(unlinking, 'without it, the refusals stay shared').action(unlink)

  command(
    'accounts',
    "show a person's accounts, or the sign-ins that are not matched with a person yet",
    `\n  stele staff accounts ${CONFIG} --account 'Dr Kim'`,
  )
    .option('--account <person>', BY, staffPersonId)
    .action(accounts)

  personOptions(
    staff.command('confirm').description('let your linked accounts use the consents that name you'),
  )
    .requiredOption('--account <person>', 'your other account, by id or id prefix', staffId)
    .option('--undo', 'take the confirmation back')
    .addHelpText(
      'after',
      `
Examples:
  stele staff confirm --as kim --account 77b02e

An administrator links the accounts first. Confirm only an account that is yours: it reads what
patients share with you, under your name.`,
    )
    .action(confirm)

  command(
    'left',
    'this person has left: end every role, token, session, invitation and place among the auditors',
    ` --account 'Dr Rao'

It suspends all linked accounts, and old audit entries keep the name. It is safe to repeat.
Also disable the person at your identity provider. See docs/staff/people.md#when-someone-leaves.`,
  )
    .requiredOption('--account <person>', BY, staffPersonId)
    .action(left)
}

async function withInstitution(
  options: Pick<Options, 'config' | 'rpc'>,
  work: (institution: Institution) => Promise<void>,
): Promise<void> {
  const institution = await openDesk(options)
  await work(institution).finally(() => institution.close())
}

async function keyOf(options: Options, institution: Institution): Promise<Signer | undefined> {
  const { governance } = options
  if (governance === undefined) return undefined
  return createSigner(await readGovernance({ ...options, governance }, institution))
}

function link(options: Options): Promise<void> {
  const { account, with: other } = options
  if (other === undefined && options.only !== true) throw usage('give --with or --only')
  return withInstitution(options, async (institution) => {
    const { client } = institution
    if (other !== undefined) {
      const governanceKey = await keyOf(options, institution)
      await links.linkAccounts(client, { account, other, governanceKey })
    } else {
      const person = await links.getLinkedAccounts(client, account)
      if (person.length !== 1 || person[0]!.signIn === 'none')
        throw usage("--only is for a gateway's sign-in that is linked to no other account")
      await links.markOnlyAccount(client, { account })
    }
    await showPerson(client, account, options)
  })
}

const unlink = (options: Options): Promise<void> =>
  withInstitution(options, async (institution) => {
    const { account } = options
    const governanceKey = await keyOf(options, institution)
    await links.unlinkAccount(institution.client, { account, governanceKey })
    if (governanceKey === undefined)
      say('note: the refusals stay shared; repeat this with --governance to end that')
    await showPerson(institution.client, account, options)
  })

const accounts = (options: Omit<Options, 'account'> & Partial<Options>): Promise<void> =>
  withInstitution(options, async ({ client, member }) => {
    if (options.account !== undefined) return showPerson(client, options.account, options)
    const [directory] = await getDirectories(client, { members: [member] })
    const entries = directory?.staff ?? []
    const accountsOf = await provenPeople(
      client,
      entries.map(({ account }) => account),
    )
    const signInOf = (id: Uint8Array): string =>
      accountsOf(id).find(({ account }) => equalBytes(account, id))?.signIn ?? 'none'
    // After the loss of a gateway's data, these usually hold the person's earlier accounts.
    const byName = Map.groupBy(entries, ({ name }) => name)
    const unmatched = entries
      .filter(({ account, left }) => !left && signInOf(account) === 'unmatched')
      .map(({ account, name }) => ({
        account,
        name,
        namesakes: byName
          .get(name)!
          .map((each) => each.account)
          .filter((other) => other !== account),
      }))
    if (options.json === true) return printJson({ unmatched })
    if (unmatched.length === 0) return print('no sign-in waits to be matched')
    const rows = unmatched.map(({ name, account, namesakes }) => [
      name,
      toHex(account),
      namesakes.map((other) => toHex(other)).join(' ') || '-',
    ])
    print(table([['UNMATCHED SIGN-IN', 'ACCOUNT', 'ACCOUNTS OF THE SAME NAME'], ...rows]))
    say(
      'for each, run `stele staff link` with --only, or with --with for every other account of hers',
    )
  })

async function confirm(
  options: PersonOptions & { readonly account: Uint8Array; readonly undo?: boolean },
): Promise<void> {
  const { client } = await openPerson(options)
  try {
    await links.confirmLink(client, { other: options.account, confirmed: options.undo !== true })
    await showPerson(client, client.signer().id, options)
  } finally {
    await client.transport.close()
  }
}

const left = (options: Options): Promise<void> =>
  withInstitution(options, async ({ client, member }) => {
    const { accounts: ended } = await recordDeparture(client, options)
    const [directory] = await getDirectories(client, { members: [member], accounts: ended })
    const names = [...new Set(directory?.staff.map(({ name }) => name))]
    const found = await Promise.all(
      names.map((name) => findStaff(client, name, { members: [member] })),
    )
    const namesakes = found.flat().map(({ account, name }) => ({ account, name }))
    if (options.json === true) printJson({ accounts: ended, namesakes })
    else
      print(`has left; suspended, with no role:\n${ended.map((id) => `  ${toHex(id)}`).join('\n')}`)
    for (const { account, name } of namesakes)
      say(
        `warning: ${name} (${toHex(account)}) is not linked and keeps its access; if it is the same person, repeat this for it`,
      )
  })

async function showPerson(
  client: Client,
  id: Uint8Array,
  { json }: { readonly json?: boolean },
): Promise<void> {
  const person = await links.getLinkedAccounts(client, id)
  if (person.length === 0) throw usage('there is no such account')
  const ids = person.map(({ account }) => account)
  const [directory] = await getDirectories(client, { members: [person[0]!.member], accounts: ids })
  const shown = person.map((each) => ({
    account: each.account,
    name: directory?.staff.find(({ account }) => equalBytes(account, each.account))?.name ?? null,
    kind: each.kind,
    signIn: each.signIn,
    suspended: each.suspended,
    usesConsentsOf: ids.filter((lender) => sharesConsents(lender, each)),
  }))
  if (json === true) return printJson({ accounts: shown })
  const rows = shown.map(({ account, name, signIn, suspended, usesConsentsOf }) => [
    name ?? '-',
    { none: 'own keys', matched: 'sign-in', unmatched: 'unmatched sign-in' }[signIn],
    suspended ? 'suspended' : 'active',
    usesConsentsOf.map((lender) => toHex(lender).slice(0, 8)).join(' ') || '-',
    toHex(account),
  ])
  print(table([['NAME', 'WAY IN', 'STATUS', 'USES CONSENTS OF', 'ACCOUNT'], ...rows]))
  const unshared = shown.filter((lender) =>
    person.some(
      (each) => !equalBytes(each.account, lender.account) && !sharesConsents(lender.account, each),
    ),
  )
  if (unshared.length === 0) return
  // A sign-in cannot confirm.
  const orConfirm = unshared.some(({ signIn }) => signIn === 'none')
    ? ' or `stele staff confirm`'
    : ''
  say(
    `note: refusals hold for all these accounts, but some consents do not; \`stele staff link --governance\`${orConfirm} shares them`,
  )
}
