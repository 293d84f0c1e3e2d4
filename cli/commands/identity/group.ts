/** `stele identity group`: the staff groups that a patient's consent can name. */
import type { Command } from 'commander'
import { addToGroup, removeFromGroup } from '../../../client/actions/staff/staff-groups.ts'
import { groupReference } from '../../../client/directives/choices.ts'
import { DAY_MS } from '../../../primitives/time.ts'
import { integer, openDesk } from '../../support/command-options.ts'
import { institutionOptions } from '../../support/options/network-options.ts'
import { print, printJson } from '../../support/output.ts'
import { staffId } from '../../support/names/references.ts'

interface GroupOptions {
  readonly config: string
  readonly rpc: readonly string[]
  readonly account: Uint8Array
  readonly days?: number
  readonly json?: boolean
}

const HELP = `
Examples:
  stele identity group add on-call --config city-hospital/custodian.yaml --account rao --days 7
  stele identity group remove on-call --config city-hospital/custodian.yaml --account rao

A group needs no setup. The ledger holds a hash of its name, so spell it as the patients' consents do.`

export function registerGroup(identity: Command): void {
  const group = identity
    .command('group')
    .description('put staff into groups that a consent or refusal can name')
    .addHelpText('after', HELP)
  const subcommand = (name: string, description: string): Command =>
    institutionOptions(group.command(name).description(description))
      .argument('<group>', 'a FHIR reference such as CareTeam/7; a plain name means Group/NAME')
      .requiredOption('--account <person>', 'name, account id or id prefix', staffId)
      .addHelpText('after', HELP)
      .action(change)
  subcommand('add', 'add a member of staff to a group, or extend the membership').option(
    '--days <n>',
    'number of days the membership lasts',
    integer(1, 3650),
    365,
  )
  subcommand('remove', 'remove a member of staff from a group')
}

async function change(name: string, options: GroupOptions): Promise<void> {
  const { account, days } = options
  const group = groupReference(name)
  const institution = await openDesk(options)
  const { client } = institution
  const { id, height } = await (
    days === undefined
      ? removeFromGroup(client, { account, group })
      : addToGroup(client, { account, group, untilMs: client.nowMs() + days * DAY_MS })
  ).finally(() => institution.close())
  if (options.json === true) return printJson({ transaction: id, height, group })
  const result = days === undefined ? `not in ${group} from now on` : `in ${group} for ${days} days`
  print(`${result} (block ${height})`)
}
