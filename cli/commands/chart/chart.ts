/** `stele chart`: everything that the reader may see of a patient, as a table or a FHIR Bundle. */
import { once } from 'node:events'
import { createWriteStream } from 'node:fs'
import { pipeline } from 'node:stream/promises'
import { InvalidArgumentError, Option } from 'commander'
import type { Command } from 'commander'
import { readMergedChart } from '../../../client/actions/read-chart.ts'
import type { MergedChart } from '../../../client/actions/read-chart.ts'
import { bundlePieces } from '../../../client/charts/bundle.ts'
import { isDate, isNarrowed } from '../../../client/charts/filter.ts'
import type { ChartFilter } from '../../../client/charts/filter.ts'
import type { ChartResource } from '../../../client/charts/types.ts'
import { loadUnits, summarizeChart } from '../../../client/summary/index.ts'
import { mustBeWritable } from '../../../host/files.ts'
import { OPENING_ACTIONS } from '../../../primitives/calls/labels.ts'
import type { Action } from '../../../primitives/calls/labels.ts'
import { PURPOSES } from '../../../primitives/calls/purposes.ts'
import type { Purpose } from '../../../primitives/calls/purposes.ts'
import { genesisAccountId } from '../../../primitives/genesis.ts'
import { anonymousDetails, anonymousOptions, goAnonymous } from '../../support/anonymous.ts'
import type { AnonymousFlags } from '../../support/anonymous.ts'
import { detailsOf, detailsOptions } from '../../support/audit-details-file.ts'
import { ownParts, partsOfPatient } from '../../support/chart-parts.ts'
import type { ChartPart } from '../../support/chart-parts.ts'
import { chartRows, chartTable, chartWarnings, counted } from '../../support/text/chart-text.ts'
import { collect, hexBytes, integer, openPerson } from '../../support/command-options.ts'
import { personOptions } from '../../support/options/network-options.ts'
import { ContentSpool } from './content-spool.ts'
import { EXIT, print, printJson, say } from '../../support/output.ts'
import { isRelationGiven, openWholeWallet } from '../../support/patient-accounts.ts'
import { patientId, memberNumber, prefixOf } from '../../support/names/references.ts'
import { summaryPage } from '../../support/text/summary-page.ts'
import { usage } from '../../support/usage.ts'
import { forOption, wardParts } from '../../support/names/wards.ts'
import { purposeFromConsent } from './chart-purpose.ts'

interface ChartCommandOptions extends AnonymousFlags {
  readonly patient?: string
  readonly for?: string
  readonly subject?: Uint8Array | string
  readonly directory?: number
  readonly details?: string
  readonly reason?: string
  readonly action: Action
  readonly purpose: Purpose
  readonly localPurpose?: { readonly system: string; readonly code: string }
  readonly auditor?: readonly Uint8Array[]
  readonly type?: readonly string[]
  readonly code?: ChartFilter['codes']
  readonly since?: string
  readonly latest?: boolean
  readonly out?: string
  readonly wait?: number
}

/** A terminal is told of progress after each so many records. */
const PROGRESS_RECORDS = 2_000

const HELP = `
Examples:
  stele chart ana --as rao --reason follow-up --type Observation --latest
  stele chart --wallet rao.json --subject HEX --details asking.json --out chart.json
  stele chart --wallet ana.json                  your own chart, from all your hospitals
  stele chart --for mia --reason "school forms"  as a representative or guardian

Without --purpose, a chart that is shared with you for one purpose only is read for that purpose.

The request appears in the patient's audit trail. If a part of the chart cannot be read, the rest
is still written, the missing part is named on standard error, and the exit code is 5.`

export function register(program: Command): void {
  const chart = program
    .command('chart')
    .description('read everything that you may see of a patient, as a table or a FHIR Bundle')
  anonymousOptions(detailsOptions(personOptions(chart)), ['details', 'for', 'directory'])
    .argument('[patient...]', 'a name or id from `stele patients`; reads all their hospitals')
    .option('--patient <name>', 'the same as the argument')
    .addOption(
      forOption('read as a guardian or representative of this person').conflicts('purpose'),
    )
    .option(
      '--subject <patient>',
      'one account, by its id or as NAME@HOSPITAL; a name alone is the same as --patient',
      subjectOrName,
    )
    .addOption(
      new Option('--directory <member>', "read an institution's practitioners and places instead")
        .argParser(memberNumber)
        .conflicts('subject'),
    )
    .addOption(
      new Option('--action <verb>', 'query for descriptions only, read for the content')
        .choices(OPENING_ACTIONS)
        .default('read'),
    )
    .addOption(
      new Option('--purpose <code>', 'why you need the chart, as an HL7 purpose-of-use code')
        .choices(PURPOSES)
        .default('TREAT'),
    )
    .option(
      '--local-purpose <system|code>',
      'a narrower purpose that the consent names, such as one study',
      localCode,
    )
    .option(
      '--auditor <hex>',
      'public encryption key of a further auditor who may read --details, repeatable',
      collect(hexBytes(32)),
    )
    .option('--type <name...>', 'only these FHIR resource types')
    .option('--code <system|code...>', "only these codes: 'loinc|718-7', or 718-7", collect(code))
    .option('--since <date>', 'only from this clinical date on: YYYY, YYYY-MM or YYYY-MM-DD', date)
    .option('--latest', 'only the newest resource of each type and code')
    .option('--out <file>', 'write a FHIR Bundle to this new file, or to standard output with -')
    .option(
      '--wait <s>',
      'seconds to wait for keys (default: 3, and 8 for the custodian of older records)',
      integer(1, 600),
    )
    .addHelpText('after', HELP)
    .action(run)
}

/** A name stays text: it stands for all of a patient's accounts, not for the first. */
function subjectOrName(text: string): ReturnType<typeof patientId> | string {
  return prefixOf(text) !== undefined || text.includes('@') ? patientId(text) : text
}

function code(text: string): { system?: string; code: string } {
  const at = text.lastIndexOf('|')
  if (at === text.length - 1) throw new InvalidArgumentError('Expected system|code, or a code.')
  return { ...(at > 0 && { system: text.slice(0, at) }), code: text.slice(at + 1) }
}

function localCode(text: string): { system: string; code: string } {
  const at = text.lastIndexOf('|')
  if (at < 1 || at === text.length - 1) throw new InvalidArgumentError('Expected system|code.')
  return { system: text.slice(0, at), code: text.slice(at + 1) }
}

function date(text: string): string {
  if (!isDate(text)) throw new InvalidArgumentError('Expected YYYY, YYYY-MM or YYYY-MM-DD.')
  return text
}

async function run(words: string[], options: ChartCommandOptions, command: Command): Promise<void> {
  const { action, auditor: auditors = [], out, wait, subject, directory } = options
  const patient = words.length > 0 ? words.join(' ') : (options.patient ?? subject)
  // A request stays in the audit trail, so everything that can fail here is checked before it.
  if (
    [words[0], options.patient, options.for, subject, directory].filter(
      (each) => each !== undefined,
    ).length > 1
  )
    throw usage('give only one of a name, --patient, --for, --subject and --directory')
  if (out !== undefined && action === 'query')
    throw usage('--out needs the content, and --action query opens only descriptions')
  if (out !== undefined && out !== '-') mustBeWritable(out)
  const isStated = (options.details ?? options.reason) !== undefined
  if (!isStated && (patient ?? options.for) !== undefined)
    throw usage('give --reason TEXT or --details FILE, which tells the patient who reads and why')
  const isAnonymous = options.anonymous === true
  if (isAnonymous && !(patient instanceof Uint8Array))
    throw usage(
      "--anonymous needs --subject with the account's id, which an anonymous search shows",
    )
  const details = isAnonymous
    ? anonymousDetails(options.reason)
    : isStated
      ? detailsOf(options)
      : { who: 'the holder of the account', device: '', reason: '' }
  const filter: ChartFilter = {
    ...(options.type && { types: options.type }),
    ...(options.code && { codes: options.code }),
    ...(options.since && { since: options.since }),
    ...(options.latest && { latest: true }),
  }
  const person = await (isAnonymous || isRelationGiven(command) ? openPerson : openWholeWallet)(
    options,
  )
  const { client } = person
  const spool = new ContentSpool()
  try {
    const family =
      options.for === undefined ? undefined : await wardParts(person, options.for, options)
    const parts =
      family?.parts ??
      (directory !== undefined
        ? [{ subject: genesisAccountId(client.chain.id, directory) }]
        : patient instanceof Uint8Array
          ? [{ subject: patient }]
          : patient !== undefined
            ? await partsOfPatient(person, patient, options)
            : await ownParts(person, isRelationGiven(command)))
    const isOrdinaryRead =
      patient !== undefined && action === 'read' && !isAnonymous && !options.localPurpose
    const purpose =
      isOrdinaryRead && command.getOptionValueSource('purpose') === 'default'
        ? await purposeFromConsent(
            client,
            parts.map((part) => part.subject),
          )
        : options.purpose
    const asked = { kind: 'read', purpose, subject: patient as Uint8Array } as const
    // Also those that `--latest` drops after the accounts are merged.
    const opened: ChartResource[] = []
    const keep = (each: ChartResource): ChartResource => {
      opened.push(spool.keep(each))
      if (process.stderr.isTTY && opened.length % PROGRESS_RECORDS === 0)
        say(`read ${opened.length} records so far`)
      return opened.at(-1)!
    }
    const chart = await readMergedChart(
      isAnonymous ? await goAnonymous(person, asked, options) : client,
      {
        accounts: parts,
        action,
        purpose,
        details,
        auditors,
        ...family?.use,
        ...filter,
        ...(options.localPurpose && { localPurpose: options.localPurpose }),
      },
      {
        ...(wait !== undefined && { keyWaitMs: wait * 1000 }),
        partial: true,
        onProgress,
        keep,
        ...(out === undefined && { onReport: keep }),
      },
    )
    await report(chart, parts, options, isNarrowed(filter) ? opened : undefined)
  } finally {
    spool.close()
    await client.transport.close()
  }
}

function onProgress(done: number, total: number): void {
  if (process.stderr.isTTY && done % 25 === 0) say(`read ${done} of ${total} older records`)
}

async function report(
  chart: MergedChart,
  parts: readonly ChartPart[],
  { out, json, action, directory }: ChartCommandOptions,
  /** With a filter: all that was read, including the reports of its results. */
  opened: readonly ChartResource[] | undefined,
): Promise<void> {
  const narrowed = opened !== undefined
  const { resources, missing, unapplied, faults, requests } = chart
  const failed = chart.failed.map(({ subject, error }) => ({
    subject,
    hospital: parts.find((each) => each.subject === subject)?.hospital,
    code: error.code,
  }))
  const complete = missing.length + failed.length === 0 && unapplied === undefined
  const outcome = {
    complete,
    count: resources.length,
    requests,
    missing,
    unapplied,
    failed,
    faults,
  }
  // The summary of a filtered chart would pass for that of the whole.
  const isWhole = !narrowed && action !== 'query' && (directory ?? out) === undefined
  const convert = isWhole ? await loadUnits() : undefined
  const summary = isWhole ? summarizeChart(resources, { nowMs: Date.now(), convert }) : null
  if (out === '-') {
    for (const piece of bundlePieces(chart))
      if (!process.stdout.write(piece)) await once(process.stdout, 'drain')
  } else if (out !== undefined) {
    const file = createWriteStream(out, { mode: 0o600, flags: 'wx' })
    await pipeline(bundlePieces(chart), file)
    if (json === true) printJson({ ...outcome, bytes: file.bytesWritten, out })
    else print(`wrote ${counted(resources.length, 'resource')} to ${out}`)
  } else if (json === true)
    printJson({ ...outcome, summary, resources: chartRows(resources, opened) })
  else if (resources.length > 0)
    print(
      (summary ? `${summaryPage(summary)}\n\nAll records\n` : '') + chartTable(resources, opened),
    )
  else print(narrowed ? 'no resource that you may see matches' : 'no resources to show')
  for (const line of chartWarnings(chart)) say(line)
  for (const each of failed)
    say(
      `incomplete: nothing from ${each.hospital ?? 'a merged account'} could be read: ${each.code} (see docs/errors.md)`,
    )
  if (!complete) process.exitCode = EXIT.incomplete
}
