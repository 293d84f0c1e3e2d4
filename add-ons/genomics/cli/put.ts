/** `stele genome put`: stores each sample of a VCF file in its patient's chart. */
import { Option, type Command } from 'commander'
import type { SampleOutcome } from '../institution/genome-import.ts'
import { ASSEMBLIES, type Assembly } from '../../../interop/genomes/alleles.ts'
import { parseLimits } from '../../../interop/genomes/data-use.ts'
import { openDesk } from '../../../cli/support/command-options.ts'
import { institutionOptions } from '../../../cli/support/options/network-options.ts'
import { flushOrWarn } from '../../../cli/support/flush-index.ts'
import { openOneFile } from '../../../cli/support/input-file.ts'
import { print, printJson, say, table } from '../../../cli/support/output.ts'
import { accountId } from '../../../cli/support/names/references.ts'
import { VCF_ARGUMENT, warn } from './check.ts'

interface PutOptions {
  readonly config: string
  readonly rpc: readonly string[]
  readonly samples?: string
  readonly subject?: Uint8Array
  readonly system?: string
  readonly enrol?: boolean
  readonly limits?: string
  readonly assembly?: Assembly
  readonly json?: boolean
}

export function registerGenomePut(genome: Command): void {
  const command = genome
    .command('put')
    .description("validate a VCF file, then store each sample's genotypes in that patient's chart")
    .argument('<file>', VCF_ARGUMENT)
    .option('--samples <file>', 'table with the columns sample, patient and perhaps limits')
    .addOption(
      new Option('--subject <patient>', 'the patient of a file that has one sample')
        .argParser(accountId)
        .conflicts(['samples', 'system', 'enrol']),
    )
    .option('--system <uri>', "the system of the patients' identifiers")
    .option('--enrol', 'make an unclaimed account for each identifier that no patient has')
    .option('--limits <terms>', 'DUO terms from the signed forms, such as HMB,NCU, or none')
    .addOption(new Option('--assembly <name>', 'if the header does not say').choices(ASSEMBLIES))
  institutionOptions(command)
    .addHelpText(
      'after',
      `
Examples:
  stele genome put ana.vcf.gz --subject ana --limits HMB,NCU
  stele genome put cohort.vcf.gz --samples samples.csv
  stele genome put cohort.vcf --system https://hospital.example/mrn --enrol --limits GRU

Without --samples or --subject, each sample's name is its patient's identifier. A patient without
limits is never counted by the Beacon. Limits that a patient has set in the portal stay.
It is safe to run the command again. With --json, each sample is one line. See docs/add-ons/genomics.md.`,
    )
    .action(put)
}

async function put(path: string, options: PutOptions): Promise<void> {
  const { importGenomes } = await import('../institution/genome-import.ts')
  const { readSampleSheet } = await import('../interop/sample-sheet.ts')
  const limits = options.limits === undefined ? undefined : parseLimits(options.limits)
  const sheet = options.samples
    ? await readSampleSheet(await openOneFile(options.samples))
    : undefined
  const chunks = await openOneFile(path)
  const outcomes: SampleOutcome[] = []
  const onSample = (outcome: SampleOutcome): void => {
    outcomes.push(outcome)
    if (options.json === true) printJson(outcome)
  }
  const institution = await openDesk(options)
  try {
    await importGenomes(institution, chunks, {
      ...options,
      sheet,
      limits,
      onSample,
      onWarning: warn,
    })
    await flushOrWarn(institution)
  } finally {
    if (options.json !== true && outcomes.length > 0) printOutcomes(outcomes)
    await institution.close()
  }
  if (outcomes.length === 0)
    say('warning: the sample sheet names no patient, so nothing was stored')
  if (outcomes.some((each) => each.limits === 'not given'))
    say('note: the Beacon counts only patients who have limits; give --limits, or let them choose')
}

function printOutcomes(outcomes: readonly SampleOutcome[]): void {
  const rows = outcomes
    .toSorted((a, b) => a.sample.localeCompare(b.sample))
    .map(({ sample, account, record, genome, limits }) => [
      sample,
      account.slice(0, 16),
      record.slice(0, 16),
      genome,
      limits === 'kept' ? "the patient's own choice stays" : limits,
    ])
  print(table([['SAMPLE', 'ACCOUNT', 'RECORD', 'GENOME', 'LIMITS'], ...rows]))
}
