/** `stele genome`: genomic files. */
import type { Command } from 'commander'
import { registerGenomeCheck } from './check.ts'
import { registerGenomePut } from './put.ts'

export function register(program: Command): void {
  const genome = program
    .command('genome')
    .description("check VCF files, and store them with each patient's use limits")
    .addHelpText(
      'after',
      `
Examples:
  stele genome check cohort.vcf.gz
  stele genome put cohort.vcf.gz --samples samples.csv

See docs/add-ons/genomics.md.`,
    )
  registerGenomeCheck(genome)
  registerGenomePut(genome)
}
