/** `stele member upgrade`: this member's vote for the newest protocol. */
import { Option } from 'commander'
import type { Command } from 'commander'
import type { Institution } from '../../../institution/core/institution.ts'
import { fromHex, toHex } from '../../../primitives/bytes.ts'
import {
  confirmationText,
  isConfirmationText,
  stagedId,
} from '../../../primitives/calls/read-back.ts'
import { AUTHORITY_PROTOCOL, CURRENT_PROTOCOL } from '../../../primitives/protocol.ts'
import type { Signer } from '../../../primitives/signature.ts'
import { collect, openDesk } from '../../support/command-options.ts'
import { print, printJson, say } from '../../support/output.ts'
import { mustBeGovernanceKey } from '../../support/membership-checks.ts'
import { staffId } from '../../support/names/references.ts'
import { formatAccounts, GATEWAY_OPTION } from '../identity/read-back-accounts.ts'
import type { NamedAccount, NamedAccounts } from '../identity/read-back-accounts.ts'
import { ReadBackConfirmation } from './confirm-read-back.ts'
import type { ConfirmOptions } from './confirm-read-back.ts'
import { upgradeProtocol } from './protocol-upgrade.ts'
import type { UpgradeStatus } from './protocol-upgrade.ts'
import { timeText } from '../../support/usage.ts'
import { notePolicyUpgrade } from '../../support/policy-advice.ts'

interface Options extends ConfirmOptions {
  readonly wait?: boolean
}

const ALLERGIES = `Protocol 3 also lets break-glass open restricted allergies (level R), unless the patient has refused.
To decline that, pass a policy first: docs/reference/operations/older-releases.md#allergies-and-labels.`

const CURRENT_ITEMS = `Protocol 5 lets break-glass open current restricted medicines and a pregnancy of unclaimed and new patients.
To decline that, see docs/reference/operations/older-releases.md#current-medicines-in-an-emergency.`

const HELP = `
Examples:
  stele member upgrade --config city-hospital/custodian.yaml --governance governance.json
  stele member upgrade --config lake-clinic/custodian.yaml --governance governance.json --wait
  stele member upgrade --config lake-clinic/custodian.yaml --governance governance.json --confirm Laboratory 3fa9c1

Update every node first, then run this at each member. The first run proposes, the others vote, and
the run that casts the deciding vote returns when the network has switched. It is safe to repeat.

From protocol 3 on, an account reads the institution's charts without consent only if the governance
key approved it. On an earlier protocol, the command lists those accounts, and asks about each. Those
that you do not confirm stop at the switch. Without a terminal and without a --confirm option, all of
them keep reading until you run the command again after the switch.

${ALLERGIES}`

const UNDECIDED =
  'note: your read-back accounts are not confirmed, so all of them keep reading. After the switch, run this again on a terminal or with --confirm.'

/** `command` has the options of an institution and of its governance key. */
export function registerUpgrade(
  command: Command,
  governanceKey: (options: Options) => Promise<Signer>,
): void {
  command
    .description('propose or vote for switching the network to the newest protocol')
    .option(
      '--wait',
      'keep running until the network has switched, and vote again if the proposal lapses',
    )
    .option(
      '--confirm <account...>',
      'approve exactly these read-back accounts, by name, account id or id prefix',
      collect(staffId),
    )
    .addOption(
      new Option(
        '--confirm-all',
        'approve every read-back account that is not suspended',
      ).conflicts(['confirm', 'confirmNone']),
    )
    .addOption(new Option('--confirm-none', 'approve no read-back account').conflicts('confirm'))
    .option(...GATEWAY_OPTION)
    .addHelpText('after', HELP)
    .action(async (options: Options) => {
      const institution = await openDesk(options)
      try {
        const { client, member } = institution
        const { protocol = 1 } = await client.call('node_info', {})
        if (protocol < AUTHORITY_PROTOCOL) say(`note: ${ALLERGIES}`)
        if (protocol < CURRENT_PROTOCOL) say(`note: ${CURRENT_ITEMS}`)
        let key: Promise<Signer> | undefined
        const openKey = (): Promise<Signer> => (key ??= governanceKey(options))
        const confirmation = new ReadBackConfirmation(institution, options)
        const status = await upgradeProtocol(
          { client, member, governanceKey: openKey, ballotText: () => confirmation.ballotText() },
          { wait: options.wait === true, onProgress: say },
        )
        const accounts = await confirmation.finish(async () => {
          const signer = await openKey()
          mustBeGovernanceKey(signer.publicKey, member, await client.call('cluster_membership', {}))
          return signer
        })
        const readBack = await outcomeOf(institution, status, accounts)
        if (options.json === true) printJson({ ...status, readBack })
        else print([describe(status), ...describeReadBack(readBack, accounts)].join('\n'))
        if (!readBack.decided && readBack.accounts.length > 0) say(UNDECIDED)
        await notePolicyUpgrade(client)
      } finally {
        await institution.close()
      }
    })
}

function describe(status: UpgradeStatus): string {
  const { protocol, height } = status
  if (status.state === 'active')
    return `the network runs protocol ${protocol}, since block ${height}`
  const { yes, no, needed, waitingFor, blocksLeft, until } = status
  const limit =
    blocksLeft === null
      ? `by ${timeText(until)}; the switch follows the deciding vote`
      : `within ${blocksLeft} blocks; on a busy network, use --wait`
  return [
    `protocol ${protocol} has ${yes.length} of the ${needed} votes it needs${no.length > 0 ? `, and ${no.length} against` : ''}`,
    `not voted yet: ${waitingFor.map(({ name }) => name).join(', ')}`,
    `they must run \`stele member upgrade\` ${limit}`,
  ].join('\n')
}

interface ReadBackOutcome {
  /** False while the member's whole read-back group is, or will be, carried over. */
  readonly decided: boolean
  readonly accounts: readonly (NamedAccount & { readonly confirmed: boolean })[]
}

async function outcomeOf(
  { client, member }: Institution,
  status: UpgradeStatus,
  { protocol, items, staged, carriesOver }: NamedAccounts,
): Promise<ReadBackOutcome> {
  if (status.state === 'active' || protocol >= AUTHORITY_PROTOCOL) {
    const accounts = items.map((item) => ({ ...item, confirmed: item.standing === 'approved' }))
    return { decided: !carriesOver, accounts }
  }
  const { proposals } = await client.call('cluster_membership', {})
  const { ballots = [] } = proposals.find(({ proposal }) => proposal === status.proposal) ?? {}
  const text = ballots.find((ballot) => ballot.member === member)?.text ?? null
  const isStaged = (account: string): boolean => staged.includes(toHex(stagedId(fromHex(account))))
  const isSigned = text === toHex(confirmationText(staged.map(fromHex)))
  return {
    decided: text !== null && isConfirmationText(fromHex(text)),
    accounts: items.map((item) => ({ ...item, confirmed: isSigned && isStaged(item.account) })),
  }
}

function describeReadBack({ decided, accounts }: ReadBackOutcome, listed: NamedAccounts): string[] {
  if (accounts.length === 0) return []
  const lines = ['', 'read-back accounts:', formatAccounts(listed)]
  if (!decided) return lines
  const confirmed = accounts.filter((each) => each.confirmed)
  const ids = confirmed.map(({ account }) => `${account.slice(0, 12)}…`)
  lines.push(`confirmed: ${ids.join(', ') || 'none'}`)
  if (confirmed.length < accounts.length)
    lines.push('from protocol 3 on, the others need `stele identity read-back approve`')
  return lines
}
