/** The sponsor's commands: check, register, amend, lock, results and export. */
import type { Command } from 'commander'
import type { TrialChange, TrialData } from '../client/types.ts'
import { outcomeChanges } from '../interop/outcome-changes.ts'
import { TRIAL_LIMITS } from '../../../primitives/calls/trials.ts'
import { formatCsvRecord } from '../../../primitives/csv-writer.ts'
import { collect, integer } from '../../../cli/support/command-options.ts'
import { portalOptions, withPortal, type PortalOptions } from '../../../cli/support/open-portal.ts'
import { EXIT, print, printJson, say, suggest } from '../../../cli/support/output.ts'
import { changesText, line, protocolText } from './text.ts'

interface FileOptions extends PortalOptions {
  readonly study?: string
  readonly site?: readonly string[]
  readonly window?: number
  readonly change?: string
}

const FILE = "a ClinicalTrials.gov record (JSON), or Stele's YAML"
export const TRIAL = 'NCT number or short name'

export const example = (command: Command, ...lines: readonly string[]): Command =>
  command.addHelpText(
    'after',
    `\nExamples:\n${lines.map((each) => `  stele trial ${each}`).join('\n')}`,
  )

const withFile = (command: Command): Command =>
  command.argument('<file>', FILE).option('--study <nct>', 'which study, if the file has several')

export function registerSponsor(trial: Command): void {
  const add = (name: string, description: string, ...examples: string[]): Command =>
    example(trial.command(name).description(description), ...examples)

  withFile(add('check', 'preview a protocol file, without a network', 'check NCT03630471.json'))
    .option('--json', 'print JSON')
    .action(check)

  const registering = add(
    'register',
    'register a protocol and its outcomes, before anybody enrols',
    'register protocol.yaml --as lindqvist',
    'register NCT03630471.json --site 1 --site 3 --window 14 --as lindqvist',
  )
  portalOptions(withFile(registering))
    .option(
      '--site <member>',
      "a site; repeatable (default: the file's, or the sponsor)",
      collect(String),
    )
    .option(
      '--window <days>',
      "days after a visit in which an entry is on time (default: the file's, or 7)",
      integer(1, TRIAL_LIMITS.windowDaysMax),
    )
    .action(async (file: string, options: FileOptions) => {
      const { isNew, trial: made } = await change(
        'trial_register',
        await termsOf(file, options),
        options,
      )
      report(options, `${made.name} ${isNew ? 'is now' : 'was already'} registered: ${made.title}`)
      suggest('a site invites a patient with `stele trial invite`')
    })

  const amending = add(
    'amend',
    'register the next version; participants must consent to it',
    "amend SLEEP-2 protocol.yaml --change 'One more visit, in week 12.' --as lindqvist",
  )
  portalOptions(withFile(amending.argument('<trial>', TRIAL)))
    .requiredOption('--change <text>', 'what changes, in plain words for participants')
    .option('--site <member>', 'a further site; repeatable', collect(String))
    .action(async (name: string, file: string, options: FileOptions) => {
      const params = { trial: name, change: options.change, ...(await termsOf(file, options)) }
      const { isNew, trial: now } = await change('trial_amend', params, options)
      const outcome = isNew ? 'is now at' : 'is unchanged: the file equals'
      report(options, `${now.name} ${outcome} version ${now.version}`)
    })

  portalOptions(add('lock', 'end enrolment, entries and amendments for good', 'lock SLEEP-2'))
    .argument('<trial>', TRIAL)
    .action(async (name: string, options: PortalOptions) => {
      const { isNew, trial: now } = await change('trial_lock', { trial: name }, options)
      report(
        options,
        `${now.name} ${isNew ? 'is now' : 'was already'} locked (entries: ${now.entries})`,
      )
    })

  const results = add(
    'results',
    'commit the outcomes that are reported',
    'results SLEEP-2 results.yaml',
  )
  portalOptions(withFile(results.argument('<trial>', TRIAL))).action(commitResults)

  portalOptions(add('export', 'print the locked data as CSV', 'export SLEEP-2 > data.csv'))
    .argument('<trial>', TRIAL)
    .action(exportData)
}

async function change(
  method: string,
  params: object,
  options: PortalOptions,
): Promise<TrialChange> {
  const outcome = await withPortal(options, ({ call }) => call<TrialChange>(method, params))
  if (options.json === true) printJson(outcome)
  return outcome
}

function report({ json }: PortalOptions, text: string): void {
  if (json !== true) print(line(text))
}

async function termsOf(file: string, { study, site, window }: FileOptions): Promise<object> {
  const { readTrialFile, protocolOf } = await import('./file.ts')
  const draft = await readTrialFile(file, study)
  const protocol = protocolOf(draft)
  if (!protocol.outcomes.some(({ rank }) => rank === 'primary'))
    say('warning: the protocol has no primary outcome')
  return { protocol, sites: site ?? draft.sites, windowDays: window ?? draft.windowDays }
}

async function check(file: string, { study, json }: FileOptions): Promise<void> {
  const { readTrialFile, protocolOf, reportedOf } = await import('./file.ts')
  const draft = await readTrialFile(file, study)
  const protocol = protocolOf(draft)
  const { sites, windowDays } = draft
  // In Stele's own format, one list serves as registered or as reported outcomes.
  const hasResults = draft.reported !== undefined && draft.reported !== draft.protocol.outcomes
  const changes = hasResults ? outcomeChanges(protocol.outcomes, reportedOf(draft)) : undefined
  if (json === true) return printJson({ protocol, sites, windowDays, changes })
  const terms = [
    ['Sites', sites?.join(', ')],
    ['Window', windowDays === undefined ? undefined : `${windowDays} days`],
  ] as const
  print(protocolText(protocol, terms))
  if (changes) print(`\nResults, compared with this record's outcomes:\n${changesText(changes)}`)
}

async function commitResults(name: string, file: string, options: FileOptions): Promise<void> {
  const { readTrialFile, reportedOf } = await import('./file.ts')
  const draft = await readTrialFile(file, options.study)
  const params = { trial: name, outcomes: reportedOf(draft), nct: draft.protocol.nct }
  const { isNew, trial } = await change('trial_results', params, options)
  report(options, `the results of ${trial.name} ${isNew ? 'are now' : 'were already'} committed`)
  suggest('compare them with the protocol with `stele trial report`')
}

async function exportData(name: string, options: PortalOptions): Promise<void> {
  const data = await withPortal(options, ({ call }) =>
    call<TrialData>('trial_data', { trial: name }),
  )
  if (data.leftOut > 0) {
    say(
      `warning: missing or altered forms are left out (${data.leftOut}); see \`stele trial report\``,
    )
    process.exitCode = EXIT.incomplete
  }
  if (options.json === true) return printJson(data)
  const rows = data.forms.flatMap(({ site, participant, form, revision, values, ...times }) => {
    const instants = [times.visitMs, times.committedMs].map((ms) => new Date(ms).toISOString())
    const common = [site, participant, form, revision, ...instants].map(String)
    return Object.entries(values).map((pair) => [...common, ...pair])
  })
  const header = 'site participant form revision visit committed field value'.split(' ')
  process.stdout.write([header, ...rows].map(formatCsvRecord).join(''))
}
