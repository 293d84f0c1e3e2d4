/** `stele custody`: the state of key shares, key recovery, and succession. */
import type { Command } from 'commander'
import { sendAndWait } from '../../../client/actions/wait-for-receipt.ts'
import { endRecovery, isOpen, newestRecovery } from '../../../custodian/backup/recovery.ts'
import { successionBytes } from '../../../primitives/calls/charts.ts'
import { SteleError } from '../../../primitives/error.ts'
import { createSigner } from '../../../primitives/signature.ts'
import { openDesk } from '../../support/command-options.ts'
import { institutionOptions } from '../../support/network-options.ts'
import { formatCustody, isSound, ownGroups } from '../../support/custody-text.ts'
import { EXIT, print, printJson, say } from '../../support/output.ts'
import { registerAddGateway } from './add-gateway.ts'
import { registerCompactions } from './compactions.ts'
import { governanceOptions, readGovernance, registerRecover } from './custody-recover.ts'
import type { CustodyOptions, GovernanceOptions } from './custody-recover.ts'
import { registerLosses } from './losses.ts'
import { formatRepair, readStatus } from './repair-status.ts'
import { memberNumber } from '../../support/references.ts'

export function register(program: Command): void {
  const custody = program
    .command('custody')
    .description('check the key shares of your records, and recover lost keys')
    .addHelpText(
      'after',
      `
Examples:
  stele custody status --config city-hospital/custodian.yaml
  stele custody recover --config city-hospital/custodian.yaml --governance governance.json`,
    )
  institutionOptions(
    custody
      .command('status')
      .description("show which nodes hold the key shares of the institution's packs")
      .option('--all', 'show the packs of every institution'),
  )
    .addHelpText(
      'after',
      `
Examples:
  stele custody status --config city-hospital/custodian.yaml

Exits with 3 if a pack cannot be opened or is waiting for repair, and with --all also while a node
still copies ciphertext after a change of members.`,
    )
    .action(status)
  registerRecover(custody)
  registerLosses(custody)
  registerAddGateway(custody)
  institutionOptions(
    custody.command('cancel').description("cancel the institution's open key recovery"),
  )
    .addHelpText(
      'after',
      `
Examples:
  stele custody cancel --config city-hospital/custodian.yaml

The operator key is enough. If nobody at your institution started the recovery, both its governance
key and its operator key are stolen: rotate them.`,
    )
    .action(cancel)
  governanceOptions(
    institutionOptions(
      custody
        .command('vote-successor')
        .description('vote for the member that takes over the charts of a member that has left')
        .requiredOption(
          '--departed <member>',
          'name or number of the member that has left',
          memberNumber,
        )
        .requiredOption(
          '--successor <member>',
          'name or number of the member that takes over',
          memberNumber,
        ),
    ),
  )
    .addHelpText(
      'after',
      `
Examples:
  stele custody vote-successor --departed 3 --successor 1 \\
    --config lake-clinic/custodian.yaml --governance governance.json

It takes as many votes as a change of members, and cannot be undone. The successor then runs
\`stele custody recover\`, which gives it the keys of all those charts.`,
    )
    .action(voteSuccessor)
  registerCompactions(custody)
}

async function status(options: CustodyOptions & { readonly all?: boolean }): Promise<void> {
  const desk = await openDesk(options)
  const { whole, repair } = await readStatus(desk).finally(() => desk.close())
  const shown = options.all === true ? whole : { ...whole, groups: ownGroups(whole, desk.member) }
  if (options.json === true) printJson({ member: desk.member, ...shown, repair })
  else print([formatCustody(shown, desk.member, Date.now()), ...formatRepair(repair)].join('\n'))
  const isCopying = options.all === true && (shown.copying ?? []).length > 0
  if (isCopying || !shown.groups.every(isSound)) process.exitCode = EXIT.notReady
}

async function cancel(options: CustodyOptions): Promise<void> {
  const desk = await openDesk(options)
  try {
    const recovery = await newestRecovery(desk.client, desk.member)
    const number = isOpen(recovery, Date.now()) ? recovery.number : null
    if (number !== null) await endRecovery(desk.client, number)
    if (options.json === true) printJson({ cancelled: number })
    else print(number === null ? 'no recovery is open' : `recovery ${number} is cancelled`)
  } finally {
    await desk.close()
  }
}

async function voteSuccessor({
  departed,
  successor,
  ...options
}: GovernanceOptions & { readonly departed: number; readonly successor: number }): Promise<void> {
  const desk = await openDesk(options)
  const { client } = desk
  const membersNow = async () =>
    (await client.callSigned('custody_status', { consistency: 'linearizable' })).members
  const refuse = (message: string): SteleError =>
    new SteleError({ code: 'USAGE_MEMBERSHIP', message, details: { departed, successor } })
  try {
    const governance = await readGovernance(options, desk)
    const members = await membersNow()
    const [left, next] = [departed, successor].map((n) =>
      members.find(({ member }) => member === n),
    )
    if (left?.present !== false) throw refuse('--departed must name a member that has been removed')
    if (next?.present !== true) throw refuse('--successor must name a present member')
    if (left.successor !== null && left.successor !== successor)
      throw refuse(`member ${left.successor} is already the successor`)
    if (left.successor === null) {
      const message = successionBytes(client.chain.id, departed, successor)
      const args = { departed, successor, signature: createSigner(governance).sign(message) }
      await sendAndWait(client, { contract: 'charts', call: 'voteSuccessor', args })
    }
    const decided = (await membersNow())[departed - 1]!.successor === successor
    if (options.json === true) return printJson({ departed, successor, decided })
    print(
      decided ? `member ${successor} succeeds member ${departed}` : 'voted; more votes are needed',
    )
    if (decided) say(`member ${successor} now runs: stele custody recover`)
  } finally {
    await desk.close()
  }
}
