/** `stele genome check`: validates a VCF file without a node. */
import type { Command } from 'commander'
import { openOneFile } from '../../../cli/support/input-file.ts'
import { print, printJson, say, table } from '../../../cli/support/output.ts'

export const VCF_ARGUMENT = 'VCF 4.0 to 4.5, plain, gzip or bgzip, or - for standard input'

export const warn = (warning: string): void => say(`warning: ${warning}`)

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

Nothing is stored or sent. The first fault is reported with its line. A fault in a part that
\`stele genome put\` does not store is only a warning.`,
    )
    .action(async (path: string, { json }: { readonly json?: boolean }) => {
      const { readVcf } = await import('../interop/vcf.ts')
      const report = await readVcf(await openOneFile(path))
      if (json === true) return printJson(report)
      const { samples } = report
      const names = [...samples.slice(0, 3), ...(samples.length > 3 ? ['…'] : [])].join(', ')
      const rows = [
        ['format', `${report.warnings ? 'usable' : 'valid'} VCF ${report.version}`],
        ['assembly', report.assembly ?? 'not stated; `stele genome put` needs --assembly'],
        ['samples', samples.length === 0 ? '0' : `${samples.length} (${names})`],
        ['sites', `${report.sites}, with ${report.alleles} ALT alleles`],
        ['calls', `${report.variantCalls} with an ALT allele, ${report.missingCalls} missing`],
      ]
      print(table(rows))
      report.warnings?.forEach(warn)
    })
}
