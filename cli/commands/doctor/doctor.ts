/** `stele doctor`: checks an institution's machine and says what to do next. */
import { Option, type Command } from 'commander'
import { EXIT, print, printJson } from '../../support/output.ts'
import { urlOf } from '../../support/rpc-connection.ts'

interface Options {
  readonly config?: readonly string[]
  readonly dir?: string
  readonly rpc?: readonly string[]
  readonly json?: boolean
}

export function register(program: Command): void {
  program
    .command('doctor')
    .description('check clock, disks, permissions, certificates, peers, key shares and versions')
    .option('--config <path...>', 'configuration files, or their folder (default: this folder)')
    .addOption(
      new Option('--dir <folder>', 'the folder from `stele setup`, instead of --config').conflicts(
        'config',
      ),
    )
    .option(
      '--rpc <url>',
      "another member's node to compare clocks with while yours is down, repeatable",
      (url: string, before: readonly string[] = []) => [...before, urlOf(url)],
    )
    .option('--json', 'print one line of JSON')
    .addHelpText(
      'after',
      `
Examples:
  stele doctor --dir /srv/stele
  stele doctor --config node.yaml --rpc https://stele.lake-clinic.example:8545 --json

The check \`growth\` says how many days each store has left at its present growth.

It also reads config.yaml, custodian.yaml and gateway.yaml beside the given files. Run it as the
services' user. It needs no passphrase, changes nothing, and works while the node is down.

Exits with 3 if a check fails, otherwise with 0, even with warnings.`,
    )
    .action(run)
}

async function run({ dir = '.', config = [dir], rpc = [], json }: Options): Promise<void> {
  const [{ examine }, { formatFindings }] = await Promise.all([
    import('./examine.ts'),
    import('./finding.ts'),
  ])
  const findings = await examine(config, rpc)
  const ok = findings.every(({ status }) => status !== 'fail')
  if (json === true) printJson({ ok, findings })
  else print(formatFindings(findings))
  if (!ok) process.exitCode = EXIT.notReady
}
