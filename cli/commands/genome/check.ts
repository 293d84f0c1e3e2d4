/** `stele genome check`: validates a VCF file without a node. */
import type { Command } from 'commander'
import { openOneFile } from '../../support/input-file.ts'
import { print, printJson, table } from '../../support/output.ts'

export const VCF_ARGUMENT = 'VCF 4.1 to 4.4, plain, gzip or bgzip, or - for standard input'

export function registerGenomeCheck(genome: Command): void {
  genome
    .command('check')
    .description('validate a VCF file and count its samples and sites; needs no node')
    .argument('<file>', VCF_ARGUMENT)
    .option('--json', 'print the report as JSON')
    .addHelpText(
      'after',
      `
Examples:
  stele genome check cohort.vcf.gz
  bcftools view cohort.bcf | stele genome check - --json

Nothing is stored or sent. The first fault is reported with its line.`,
    )
    .action(async (path: string, { json }: { readonly json?: boolean }) => {
      const { readVcf } = await import('../../../interop/genomics/vcf.ts')
      const report = await readVcf(await openOneFile(path))
      if (json === true) return printJson(report)
      const { samples } = report
      const names = [...samples.slice(0, 3), ...(samples.length > 3 ? ['…'] : [])].join(', ')
      const rows = [
        ['format', `valid VCF ${report.version}`],
        ['assembly', report.assembly ?? 'not stated; `stele genome put` needs --assembly'],
        ['samples', samples.length === 0 ? '0' : `${samples.length} (${names})`],
        ['sites', `${report.sites}, with ${report.alleles} ALT alleles`],
        ['calls', `${report.variantCalls} with an ALT allele, ${report.missingCalls} missing`],
      ]
      print(table(rows))
    })
}
