// `stele demo`: runs a temporary network and shows consent, access and audit on it.
import type { Command } from 'commander'
import type { Options } from '../demo/demo.ts'
import { integer } from '../support/command-options.ts'

export function register(program: Command): void {
  program
    .command('demo')
    .description('watch four local institutions share patient records, from consent to audit')
    .option('--fhir <dir>', 'import the FHIR R4 bundles (*.json) in this folder, one patient each')
    .option(
      '--patients <n>',
      'number of made-up patients, used without --fhir (default: 4)',
      integer(1, 1_000),
    )
    .option('--nodes <n>', 'number of institutions, 4 to 7', integer(4, 7), 4)
    .option('--keep', 'leave the network running until Ctrl-C')
    .showHelpAfterError()
    .addHelpText(
      'after',
      `
Examples:
  stele demo                  use made-up patients
  stele demo --fhir DIR       use your own bundles (synthetic data only)
  stele demo --nodes 7        the three extra institutions only vote and store copies
  stele demo --keep           print the node URLs at the end and keep running

The demo runs on this machine in a temporary folder, which it deletes when it ends.`,
    )
    .action(async (options: Options): Promise<void> => {
      const { runDemo } = await import('../demo/demo.ts')
      process.exit(await runDemo(options))
    })
}
