/** `stele identity read-back`: the accounts that read an institution's charts without consent. */
import { Option } from 'commander'
import type { Command } from 'commander'
import {
  addToGroup,
  approveReadBack,
  listReadBack,
  withdrawReadBack,
} from '../../../client/actions/index.ts'
import type { Institution } from '../../../institution/core/institution.ts'
import { toHex } from '../../../primitives/bytes.ts'
import { READ_BACK_GROUP } from '../../../primitives/calls/directives/directives.ts'
import { AUTHORITY_PROTOCOL } from '../../../primitives/protocol.ts'
import { DAY_MS } from '../../../primitives/time.ts'
import { integer, openDesk } from '../../support/command-options.ts'
import { institutionOptions } from '../../support/options/network-options.ts'
import { print, printJson, say } from '../../support/output.ts'
import { staffId } from '../../support/names/references.ts'
import { usage } from '../../support/usage.ts'
import { voterOptions, withVoter } from '../feature/voter.ts'
import type { VoterOptions } from '../feature/voter.ts'
import {
  formatAccounts,
  GATEWAY_OPTION,
  gatewayClients,
  namedAccounts,
  NO_END_MS,
} from './read-back-accounts.ts'
import type { ReadBackOptions } from './read-back-accounts.ts'

interface AccountOptions extends ReadBackOptions {
  readonly account?: Uint8Array
  readonly client?: string
}

const HELP = `
Examples:
  stele identity read-back list --config city-hospital/custodian.yaml
  stele identity read-back approve --client lab --config city-hospital/custodian.yaml --governance governance.json
  stele identity read-back withdraw --account 3fa9c1 --config city-hospital/custodian.yaml

A read-back account reads every chart that the institution keeps, at every level, without consent.
The governance key approves an account once, with the keys that it has then. The operator key is
enough to renew its membership and to withdraw the approval. A gateway client that has made no
request yet gets its account from these commands, for which the custodian must run.`

export function registerReadBack(identity: Command): void {
  const readBack = identity
    .command('read-back')
    .description("approve, list and withdraw the systems that read the institution's own charts")
    .addHelpText('after', HELP)
  const subcommand = (name: string, description: string): Command =>
    readBack
      .command(name)
      .description(description)
      .option(...GATEWAY_OPTION)
      .addHelpText('after', HELP)
  const aboutAccount = (command: Command): Command =>
    command
      .option('--account <person>', 'name, account id or id prefix', staffId)
      .addOption(
        new Option('--client <id>', "a client's id in the gateway's configuration").conflicts(
          'account',
        ),
      )
  institutionOptions(subcommand('list', 'list the read-back accounts and their approvals')).action(
    list,
  )
  voterOptions(aboutAccount(subcommand('approve', 'approve an account, with the governance key')))
    .option(
      '--days <n>',
      'an account that is not in the group joins it for this long (default: without an end)',
      integer(1, 3650),
    )
    .action(approve)
  institutionOptions(
    aboutAccount(subcommand('withdraw', 'end the read-back of an account at once')),
  ).action(withdraw)
}

async function chosenAccount(
  institution: Institution,
  options: AccountOptions,
): Promise<Uint8Array> {
  if (options.account !== undefined) return options.account
  if (options.client === undefined) throw usage('give --account or --client')
  const clients = await gatewayClients(institution, options, true)
  const found = clients.find(({ id }) => id === options.client)
  if (found === undefined)
    throw usage(`the gateway has no client "${options.client}" with readBack: true`)
  return found.account
}

async function list(options: ReadBackOptions): Promise<void> {
  const institution = await openDesk(options)
  try {
    const accounts = await namedAccounts(institution, await gatewayClients(institution, options))
    const { protocol, carriesOver, items, more } = accounts
    if (options.json === true) return printJson({ protocol, carriesOver, accounts: items, more })
    print(items.length === 0 ? 'no read-back accounts' : formatAccounts(accounts))
    if (protocol < AUTHORITY_PROTOCOL)
      say('note: the operator key alone can add accounts until `stele member upgrade` has passed')
    else if (carriesOver)
      say('note: run `stele member upgrade` to confirm the accounts that were carried over')
  } finally {
    await institution.close()
  }
}

function approve(options: AccountOptions & VoterOptions & { days?: number }): Promise<void> {
  return withVoter(options, async (institution, governanceKey) => {
    const { client } = institution
    const account = await chosenAccount(institution, options)
    const { id, height } = await approveReadBack(client, { account, governanceKey })
    const [item] = (await listReadBack(client, { account })).items
    if ((item?.until ?? 0) <= client.nowMs()) {
      const { days } = options
      const untilMs = days === undefined ? NO_END_MS : client.nowMs() + days * DAY_MS
      await addToGroup(client, { account, group: READ_BACK_GROUP, untilMs })
    }
    if (options.json === true) printJson({ account, transaction: id, height })
    else print(`${toHex(account)} is approved for read-back (block ${height})`)
  })
}

async function withdraw(options: AccountOptions): Promise<void> {
  const institution = await openDesk(options)
  try {
    const account = await chosenAccount(institution, options)
    const [before] = (await listReadBack(institution.client, { account })).items
    const { id, height } = await withdrawReadBack(institution.client, { account })
    if (before === undefined || before.standing === 'unapproved' || before.standing === 'withdrawn')
      say(
        'warning: this account had no approval to withdraw; `stele identity read-back list` shows those that have one',
      )
    if (options.json === true) printJson({ account, transaction: id, height })
    else print(`${toHex(account)} reads back no more (block ${height})`)
  } finally {
    await institution.close()
  }
}
