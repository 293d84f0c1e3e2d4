/** `stele staff auditors`: who, beside the patient, can read the details of access requests. */
import { Option } from 'commander'
import type { Command } from 'commander'
import { getAuditors, getDirectories, setAuditors } from '../../../client/actions/index.ts'
import type { Client } from '../../../client/create-client.ts'
import { provenAccounts } from '../../../client/proven-rows.ts'
import { equalBytes, toHex } from '../../../primitives/bytes.ts'
import { CHART_LIMITS } from '../../../primitives/calls/charts/charts.ts'
import { collect, openDesk } from '../../support/command-options.ts'
import { institutionOptions } from '../../support/options/network-options.ts'
import { print, printJson, table } from '../../support/output.ts'
import { staffId } from '../../support/names/references.ts'
import { usage } from '../../support/usage.ts'

interface AuditorsOptions {
  readonly config: string
  readonly rpc: readonly string[]
  readonly json?: boolean
  readonly set?: readonly Uint8Array[]
  readonly none?: boolean
}

const { auditorsMax } = CHART_LIMITS

export function registerAuditors(staff: Command): void {
  const command = staff
    .command('auditors')
    .description('show or set the auditors who can read the details of access requests')
    .option(
      '--set <person...>',
      `replace the list with up to ${auditorsMax} auditors, by name, account id or id prefix`,
      collect(staffId),
    )
    .addOption(new Option('--none', 'empty the list').conflicts('set'))
  institutionOptions(command)
    .addHelpText(
      'after',
      `
Examples:
  stele staff auditors --config city-hospital/custodian.yaml
  stele staff auditors --config city-hospital/custodian.yaml --set 'Ms Okafor' 3fa9c1

The name, device and reason that a requester types are sealed to the patient and to these auditors.
A change applies to later requests only. A new auditor joins the list at enrolment while there is
room. Auditors enrolled before \`stele member upgrade\` must be set here.`,
    )
    .action(run)
}

async function run(options: AuditorsOptions): Promise<void> {
  const wanted = options.none === true ? [] : options.set
  if (wanted !== undefined && wanted.length > auditorsMax) {
    throw usage(`--set takes at most ${auditorsMax} accounts`)
  }
  const institution = await openDesk(options)
  const { client, member } = institution
  try {
    if (wanted !== undefined) await setAuditors(client, wanted)
    const auditors = await describe(client, member)
    if (options.json === true) return printJson({ auditors })
    if (auditors.length === 0) return print('no auditors: only patients can read the details')
    const rows = auditors.map(({ account, name, suspended }) => [
      name ?? '-',
      suspended ? 'suspended, gets no details' : 'active',
      toHex(account),
    ])
    print(table([['NAME', 'STATUS', 'ACCOUNT'], ...rows]))
  } finally {
    await institution.close()
  }
}

async function describe(
  client: Client,
  member: number,
): Promise<{ account: Uint8Array; name: string | null; suspended: boolean }[]> {
  const ids = await getAuditors(client, member)
  const [accounts, [directory]] = await Promise.all([
    provenAccounts(client, ids, {}),
    getDirectories(client, {
      members: [member],
      accounts: ids,
    }),
  ])
  return ids.map((id) => ({
    account: id,
    name: directory?.staff.find(({ account }) => equalBytes(account, id))?.name ?? null,
    suspended: accounts.get(toHex(id))?.suspended ?? false,
  }))
}
