/** `stele drug`: traces medicines from the manufacturer to the patient. */
import type { Command } from 'commander'
import { registerDrugHash } from './hash.ts'

export function register(program: Command): void {
  const drug = program
    .command('drug')
    .description('trace medicines with EPCIS events and GS1 codes')
    .addHelpText(
      'after',
      `
Examples:
  stele drug hash events.jsonld

See docs/drug-formats.md.`,
    )
  registerDrugHash(drug)
}
