/** `stele outage`: whether a hospital reads the charts that it keeps while the network is down. */
import { Option, type Command } from 'commander'
import { renewOutageReads, setOutageReads } from '../../../client/actions/outage-reads.ts'
import { OUTAGE_READING_MS } from '../../../primitives/calls/outages.ts'
import { HOUR_MS } from '../../../primitives/time.ts'
import { integer, openDesk } from '../../support/command-options.ts'
import { institutionOptions, ownNodeOptions } from '../../support/options/network-options.ts'
import { print, printJson } from '../../support/output.ts'
import { timeText } from '../../support/text/audit-text.ts'
import { withVoter, type VoterOptions } from '../feature/voter.ts'
import { registerRestrictions } from './restrictions.ts'
import { describeOutage } from './status-text.ts'

const HOURS_MAX = OUTAGE_READING_MS / HOUR_MS

const HELP = `
Examples:
  stele outage status --dir /srv/stele
  stele outage on --dir /srv/stele --offline /media/key/offline
  stele outage renew --dir /srv/stele --offline /media/key/offline
  stele outage off --config city-hospital/custodian.yaml --governance governance.json

In an outage, the hospital's approved read-back systems and its clinicians' break-glass can read the
charts that it keeps, for ${HOURS_MAX} hours. Each read enters the patient's trail when the network is back.
\`on\` and \`off\` need the network. The other commands need only the hospital's own node.
See docs/operators/downtime.md.`

const governanceOptions = (command: Command): Command =>
  command
    .addOption(
      new Option(
        '--offline <folder>',
        'the offline folder from `stele setup`, instead of --governance',
      ).conflicts('governance'),
    )
    .option('--governance <file>', "this member's governance key file")
    .option(
      '--governance-passphrase-file <file>',
      "file containing the governance key's passphrase (default: STELE_PASSPHRASE, or a prompt)",
    )

export function register(program: Command): void {
  const outage = program
    .command('outage')
    .description("control the reading of the hospital's own charts while the network is down")
    .addHelpText('after', HELP)
  const subcommand = (name: string, description: string): Command =>
    outage.command(name).description(description).addHelpText('after', HELP)
  ownNodeOptions(
    subcommand('status', 'show whether there is an outage, and what can be read'),
  ).action(status)
  governanceOptions(
    institutionOptions(subcommand('on', 'allow reading in an outage, with the governance key')),
  ).action((options: VoterOptions) => turn(true, options))
  governanceOptions(
    institutionOptions(subcommand('off', 'forbid reading in an outage, with the governance key')),
  ).action((options: VoterOptions) => turn(false, options))
  governanceOptions(
    ownNodeOptions(
      subcommand('renew', 'go on reading in the present outage, with the governance key'),
    ),
  )
    .option('--hours <n>', 'how long from now', integer(1, HOURS_MAX), HOURS_MAX)
    .action(renew)
  registerRestrictions(outage)
}

async function status(options: Pick<VoterOptions, 'config' | 'json'>): Promise<void> {
  const institution = await openDesk({ config: options.config, rpc: [] })
  try {
    const found = await institution.client.callSigned('outage_status', {})
    if (options.json === true) return printJson(found)
    const { text, next } = describeOutage(found)
    print(next === undefined ? text : `${text}\n→ ${next}`)
  } finally {
    await institution.close()
  }
}

function turn(on: boolean, options: VoterOptions): Promise<void> {
  return withVoter(options, async ({ client }, governanceKey) => {
    const { isOn, revision, receipt } = await setOutageReads(client, { on, governanceKey })
    if (options.json === true) return printJson({ isOn, revision, height: receipt?.height ?? null })
    const when = receipt === undefined ? 'already' : `(block ${receipt.height})`
    print(`reading in an outage is ${isOn ? 'on' : 'off'} ${when}`)
  })
}

function renew({ hours, ...options }: VoterOptions & { readonly hours: number }): Promise<void> {
  return withVoter({ ...options, rpc: [] }, async ({ client }, governanceKey) => {
    const renewed = await renewOutageReads(client, { governanceKey, hours })
    if (options.json === true) printJson(renewed)
    else
      print(
        `this hospital reads the charts that it keeps until ${timeText(renewed.untilMs)}, or until the network is back`,
      )
  })
}
