/** `stele staff`: an institution's signed directory of names, which audit trails show. */
import type { Command } from 'commander'
import { publishDirectory } from '../../../client/actions/index.ts'
import type { DirectoryChange, StaffDirectory, StaffEntry } from '../../../client/actions/index.ts'
import { withTransport } from '../../../client/create-client.ts'
import { joinParts } from '../../../client/staff/fetch-parts.ts'
import { readOwnDirectory } from '../../../client/staff/own-directory.ts'
import type { Institution } from '../../../institution/core/institution.ts'
import { equalBytes, toHex } from '../../../primitives/bytes.ts'
import { openDesk } from '../../support/command-options.ts'
import { institutionOptions } from '../../support/options/network-options.ts'
import { print, printJson, say, table } from '../../support/output.ts'
import { directoryText, staffName } from '../../support/options/staff-options.ts'
import { staffId } from '../../support/names/references.ts'
import { registerAuditors } from './staff-auditors.ts'
import { registerPeople } from './staff-people.ts'

interface StaffOptions {
  readonly config: string
  readonly rpc: readonly string[]
  readonly json?: boolean
}

interface AccountOptions extends StaffOptions {
  readonly account: Uint8Array
}

const CONFIG = '--config lakeside/custodian.yaml'

export function register(program: Command): void {
  const staff = program
    .command('staff')
    .description("name an institution's staff, link their accounts, and record who has left")
    .addHelpText(
      'after',
      `
Examples:
  stele staff publish ${CONFIG} --institution 'Lakeside Clinic'
  stele staff add ${CONFIG} --account HEX --name 'Dr Rao'
  stele staff list ${CONFIG}

The directory is signed with the operator key and stays off the ledger. Every account on the
network can read it. The institution's own node must be running.`,
    )
  const command = (name: string, description: string, examples: string): Command =>
    institutionOptions(staff.command(name).description(description)).addHelpText(
      'after',
      `\nExamples:\n  stele staff ${name} ${CONFIG}${examples}`,
    )

  command(
    'add',
    'name a staff account, or correct its entry',
    ` --account HEX --name 'Dr Rao' --title 'Head of cardiology'

\`stele identity enrol --name\` does this for a new account. Patients cannot be listed.`,
  )
    .requiredOption('--account <person>', 'name, account id or id prefix', staffId)
    .requiredOption('--name <text>', "the person's name, as patients should see it")
    .option('--title <text>', 'job title; `stele identity certify` sets the role')
    .action(add)

  command(
    'remove',
    'mark a person as having left; old audit entries keep the name',
    ` --account HEX

This does not end the account's access. \`stele staff left\` does both.`,
  )
    .requiredOption('--account <person>', 'name, account id or id prefix', staffId)
    .option('--forget', 'delete the entry, so that old audit entries say that the name was deleted')
    .action(remove)

  command('list', "show the institution's directory", '').action(list)

  command(
    'publish',
    "set the institution's display name, or sign the directory again with a new operator key",
    ` --institution 'Lakeside Clinic'
  stele staff publish ${CONFIG}

After a rotation of the operator key, readers ignore the directory until you run this. It signs
the entries that \`stele staff list\` shows, so check them first if the old key was stolen.`,
  )
    .option('--institution <text>', 'display name (default: unchanged)')
    .action(publish)

  registerAuditors(staff)
  registerPeople(staff)
}

async function withInstitution<T>(
  options: StaffOptions,
  work: (institution: Institution) => Promise<T>,
): Promise<T> {
  const institution = await openDesk(options)
  return work(institution).finally(() => institution.close())
}

async function change(options: StaffOptions, what: DirectoryChange, done: string): Promise<void> {
  const directory = await withInstitution(options, ({ client }) => publishDirectory(client, what))
  if (options.json === true) printJson(directory)
  else print(`${done} (directory ${directory.sequence} of ${directory.name})`)
}

function add(options: AccountOptions & { name: string; title?: string }): Promise<void> {
  const entry = { account: options.account, ...staffName(options.name, options.title) }
  return change(options, { add: [entry] }, `listed ${entry.name}`)
}

function remove(options: AccountOptions & { forget?: boolean }): Promise<void> {
  const accounts = [options.account]
  return options.forget === true
    ? change(options, { forget: accounts }, 'the account is no longer listed')
    : change(options, { remove: accounts }, 'marked as having left')
}

/** Only the own node is trusted with a copy that the present key has not signed. */
const ownNode = ({ client }: Institution): Institution['client'] =>
  withTransport(client, client.transport.nodes()[0]!)

async function publish(options: StaffOptions & { institution?: string }): Promise<void> {
  const { institution } = options
  const name = institution === undefined ? undefined : directoryText('--institution', institution)
  const directory = await withInstitution(options, (own) =>
    publishDirectory(ownNode(own), { name }, { resign: true }),
  )
  if (options.json === true) printJson(directory)
  else print(directoryTable(directory))
}

async function list(options: StaffOptions): Promise<void> {
  const directory = await withInstitution(options, async (own) => {
    const { member, client } = own
    const { main, parts } = await readOwnDirectory(ownNode(own), member, undefined)
    if (main === undefined) return null
    if ([main, ...parts].some(({ key }) => !equalBytes(key, client.signer().signer.publicKey)))
      say('warning: signed with another operator key; check it, then run `stele staff publish`')
    return joinParts(
      main.directory,
      parts.map((part) => part.directory),
    )
  })
  if (options.json === true) printJson(directory)
  else if (directory === null) print('no directory yet; start one with `stele staff add`')
  else print(directoryTable(directory))
}

function directoryTable({ name, sequence, staff }: StaffDirectory): string {
  const row = (entry: StaffEntry): string[] => [
    entry.name,
    entry.title ?? '',
    entry.left ? 'left' : 'current',
    toHex(entry.account),
  ]
  const rows = table([['NAME', 'TITLE', 'STATUS', 'ACCOUNT'], ...staff.map(row)])
  return `${name}, directory ${sequence}\n${staff.length === 0 ? 'nobody is listed' : rows}`
}
