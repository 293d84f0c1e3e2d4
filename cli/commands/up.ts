// `stele up`: runs a development network with custodians and sample people.
import type { Command } from 'commander'
import type { UpOptions } from '../demo/up.ts'
import { integer } from '../support/command-options.ts'
import type { AddOn } from '../support/add-on.ts'

export function register(program: Command, addOns: readonly AddOn[]): void {
  program
    .command('up')
    .description(
      'run four institutions with portals and sample people on this machine; Ctrl-C stops them',
    )
    .option(
      '--data <dir>',
      'folder for keys and data, reused by the next run (default: a temporary folder, deleted on exit)',
    )
    .option(
      '--port-base <n>',
      'first port of a new network; each institution uses seven, and the next starts 10 higher (default: free ports)',
      integer(1024, 65_000),
    )
    .option(
      '--volunteers <n>',
      'add this many made-up patients who consent to studies, at each of three hospitals',
      integer(0, 1_000),
    )
    .option('--features', 'switch on anonymous credentials, the coin, claims and drug tracing')
    .option('--json', 'print one line of JSON when everything is ready')
    .addHelpText(
      'after',
      `
Examples:
  stele up
  stele up --data ./net --port-base 8500
  stele up --json > ready.json &

While it runs, its context is current, so other commands need no --rpc, --genesis or --wallet.
The passphrases are stored next to the keys. Never use this network for real data.`,
    )
    .action(async (options: UpOptions) => {
      const { runUp } = await import('../demo/up.ts')
      // Ends what an interrupted setup still waits for, once an error has been reported.
      await runUp(options, addOns).finally(() => setTimeout(() => process.exit(), 2_000).unref())
    })
}
