/** `stele member upgrade`: this member's vote for the newest protocol. */
import type { Command } from 'commander'
import type { Signer } from '../../../primitives/signature.ts'
import { openDesk } from '../../support/command-options.ts'
import { print, printJson, say } from '../../support/output.ts'
import { upgradeProtocol } from './protocol-upgrade.ts'
import type { UpgradeStatus } from './protocol-upgrade.ts'

interface Options {
  readonly config: string
  readonly rpc: readonly string[]
  readonly json?: boolean
  readonly wait?: boolean
}

const HELP = `
Examples:
  stele member upgrade --config city-hospital/custodian.yaml --governance governance.json
  stele member upgrade --config lake-clinic/custodian.yaml --governance governance.json --wait

Update every node first, then run this at each member. The first run proposes, the others vote, and
the run that casts the deciding vote returns when the network has switched. It is safe to repeat.`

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
    .addHelpText('after', HELP)
    .action(async (options: Options) => {
      const institution = await openDesk(options)
      try {
        const { client, member } = institution
        const status = await upgradeProtocol(
          { client, member, governanceKey: () => governanceKey(options) },
          { wait: options.wait === true, onProgress: say },
        )
        if (options.json === true) printJson(status)
        else print(describe(status))
      } finally {
        await institution.close()
      }
    })
}

function describe(status: UpgradeStatus): string {
  const { protocol, height } = status
  if (status.state === 'active')
    return `the network runs protocol ${protocol}, since block ${height}`
  const { yes, no, needed, waitingFor, blocksLeft } = status
  return [
    `protocol ${protocol} has ${yes.length} of the ${needed} votes it needs${no.length > 0 ? `, and ${no.length} against` : ''}`,
    `not voted yet: ${waitingFor.map(({ name }) => name).join(', ')}`,
    `they must run \`stele member upgrade\` within ${blocksLeft} blocks; on a busy network, use --wait`,
  ].join('\n')
}
