/** `stele custody`: the state of key shares, key recovery, and succession. */
import type { Command } from 'commander'
import { endRecovery, isOpen, newestRecovery } from '../../../custodian/backup/recovery.ts'
import { openDesk } from '../../support/command-options.ts'
import { institutionOptions } from '../../support/options/network-options.ts'
import { formatCustody, isSound, ownGroups } from '../../support/text/custody-text.ts'
import { EXIT, print, printJson } from '../../support/output.ts'
import { ownFiles } from '../../support/own-files.ts'
import { registerAddGateway } from './add-gateway.ts'
import { registerCompactions } from './compactions.ts'
import { governanceOptions, registerRecover } from './custody-recover.ts'
import type { CustodyOptions } from './custody-recover.ts'
import { registerLosses } from './losses.ts'
import { formatRepair, readPlan, readStatus } from './repair-status.ts'
import { memberNumber } from '../../support/names/references.ts'
import { nextSteps, nextText, planProgress } from '../../support/membership-progress.ts'
import { voteSuccessor } from './vote-successor.ts'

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
still copies ciphertext after a change of members, or a planned change waits.`,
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

Use it after a removal that named no successor. It takes as many votes as a change of members, and
cannot be undone. The successor runs it too, also to name its recovery key late or again. Its
custodian then recovers the keys of all those charts. Before protocol 5, the successor runs
\`stele custody recover\` for that.`,
    )
    .action(voteSuccessor)
  registerCompactions(custody)
}

async function status(options: CustodyOptions & { readonly all?: boolean }): Promise<void> {
  const desk = await openDesk(options)
  const [{ whole, repair }, { membership, obstacle }] = await Promise.all([
    readStatus(desk),
    readPlan(desk),
  ]).finally(() => desk.close())
  const own = ownFiles(options.config)
  const next = nextSteps(membership, { own, successions: whole.successions })
  const shown = options.all === true ? whole : { ...whole, groups: ownGroups(whole, desk.member) }
  if (options.json === true) printJson({ member: desk.member, ...shown, repair, obstacle, next })
  else
    print(
      [
        formatCustody(shown, desk.member, Date.now()),
        ...formatRepair(repair),
        ...planProgress(membership, own),
        ...(obstacle === null ? [] : [`the change waits for this member: ${obstacle}`]),
        ...nextText(next),
      ].join('\n'),
    )
  const isChanging =
    (whole.copying ?? []).length > 0 ||
    membership.plan !== undefined ||
    (whole.needingEveryHolder ?? 0) > 0
  if ((options.all === true && isChanging) || !shown.groups.every(isSound))
    process.exitCode = EXIT.notReady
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
