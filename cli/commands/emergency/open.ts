/** `stele emergency open` and `extend`: the two steps of break-glass. */
import { writeFileSync } from 'node:fs'
import type { Command } from 'commander'
import { breakGlass, extendBreakGlass } from '../../../client/actions/emergency/break-glass.ts'
import type { EmergencyChart } from '../../../client/actions/emergency/break-glass.ts'
import { chartBundle } from '../../../client/charts/bundle.ts'
import type { Client } from '../../../client/create-client.ts'
import { parseEmergencyCard } from '../../../client/emergency/card.ts'
import { HISTORY_CAUTION } from '../../../client/emergency/caution.ts'
import type { Declaration } from '../../../client/emergency/declaration.ts'
import { causeOf } from '../../../client/failed-call.ts'
import { summarizeChart } from '../../../client/summary/index.ts'
import { mustBeWritable } from '../../../host/files.ts'
import { equalBytes, fromHex } from '../../../primitives/bytes.ts'
import { errorCode, SteleError } from '../../../primitives/error.ts'
import { detailsOf, detailsOptions } from '../../support/audit-details-file.ts'
import type { DetailsOptions } from '../../support/audit-details-file.ts'
import { timeText } from '../../support/text/audit-text.ts'
import { partsOfNotes } from '../../support/chart-parts.ts'
import { chartRows, chartWarnings, counted } from '../../support/text/chart-text.ts'
import { openPerson } from '../../support/command-options.ts'
import { personOptions } from '../../support/options/network-options.ts'
import type { PersonOptions } from '../../support/command-options.ts'
import { selectedContext } from '../../support/contexts/context-selection.ts'
import { emergencyChartText, short, spanText } from './emergency-text.ts'
import { bad, EXIT, print, printJson, say, suggest } from '../../support/output.ts'

interface OpenOptions extends PersonOptions, DetailsOptions {
  readonly out?: string
}

const HELP = `
It needs an active licence, and lasts 4 hours. The patient, their guardians and the privacy officers
are notified at once, and a review follows. Repeating the command uses the same emergency.
If a part cannot be read, the rest is still shown, and the exit code is 5.
Without a card, \`stele patient find --emergency\` gives the account for a number or a name.

Examples:
  stele emergency open ana --as rao --reason "unconscious after a fall"
  stele emergency open STELE1:5F0C…:9A41… --as rao --reason "road accident"
  stele emergency extend ana --as rao --reason "needs surgery" --out chart.json`

const STEPS = [
  [
    'open',
    'declare an emergency and read the summary: code status, allergies, medication and more',
    breakGlass,
  ],
  ['extend', 'take the second step, and read the rest of the chart too', extendBreakGlass],
] as const

export function registerEmergencyOpen(emergency: Command): void {
  for (const [name, description, step] of STEPS) {
    detailsOptions(personOptions(emergency.command(name).description(description)))
      .argument('<patient...>', 'the scanned text of an emergency card, account ids, or a name')
      .option('--out <file>', 'write a FHIR Bundle to this new file, or to standard output with -')
      .addHelpText('after', HELP)
      .action((words: string[], options: OpenOptions) => run(step, words, options))
  }
}

async function subjectsOf(
  client: Client,
  words: readonly string[],
  options: OpenOptions,
): Promise<readonly Uint8Array[]> {
  const text = words.join(' ')
  if (/^\s*stele\d/i.test(text)) return parseEmergencyCard(text, client.chain.id).accounts
  if (words.every((word) => /^[0-9a-f]{64}$/i.test(word)))
    return words.map((word) => fromHex(word.toLowerCase()))
  const context = selectedContext(options)
  const people = context && equalBytes(context.chain, client.chain.id) ? context.people : []
  const saved = people.find(({ name }) => name === text.toLowerCase())?.accounts ?? []
  if (saved.length > 0) return saved.map(({ account }) => account)
  const parts = await partsOfNotes(
    client,
    text,
    'give the text of their card or their account ids, which `stele patient find --emergency` looks up',
  )
  return parts.map(({ subject }) => subject)
}

async function run(step: typeof breakGlass, words: string[], options: OpenOptions): Promise<void> {
  const { out } = options
  if (out !== undefined && out !== '-') mustBeWritable(out)
  const details = detailsOf(options)
  const { client } = await openPerson(options)
  const onDeclared = ({ id, subject, untilMs, isNew }: Declaration): void =>
    say(
      `${isNew ? 'declared' : 'using'} emergency ${short(id)} for account ${short(subject)}: ` +
        `${spanText(untilMs - client.nowMs())} left, until ${timeText(untilMs)}`,
    )
  try {
    const subjects = await subjectsOf(client, words, options)
    const chart = await step(client, { subjects, details }, { onDeclared }).catch(explainDenial)
    report(chart, options)
  } finally {
    await client.transport.close()
  }
}

/** The usual advice for a denial is about consents. */
function explainDenial(cause: unknown): never {
  if (errorCode(cause) !== 'CLIENT_ACCESS_DENIED') throw cause
  const message = 'nothing was opened, which says nothing about allergies, medication or conditions'
  const { details } = cause as SteleError
  throw new SteleError({ code: 'EMERGENCY_DENIED', message, details, cause })
}

function report(chart: EmergencyChart, { out, json }: OpenOptions): void {
  const { resources, missing, faults, requests, emergencies, caution, identityConflict } = chart
  const isFirstStep = emergencies.some(({ full }) => !full)
  const failed = chart.failed.map(({ subject, error }) => ({
    subject,
    code: causeOf(error),
  }))
  const problems = [
    ...chartWarnings(chart),
    ...failed.map(
      ({ subject, code }) =>
        `incomplete: nothing of account ${short(subject)} could be read: ${code} (see docs/errors.md)`,
    ),
  ]
  const outcome = {
    caution,
    identityConflict,
    emergencies,
    count: resources.length,
    requests,
    missing,
    unapplied: chart.unapplied,
    failed,
    faults,
  }
  if (out === '-') process.stdout.write(chartBundle(chart))
  else if (out !== undefined) {
    writeFileSync(out, chartBundle(chart), { mode: 0o600, flag: 'wx' })
    if (json === true) printJson({ ...outcome, out })
    else print(`wrote ${counted(resources.length, 'resource')} to ${out}`)
  } else if (json === true) {
    const summary = identityConflict ? null : summarizeChart(resources, { nowMs: Date.now() })
    printJson({ ...outcome, summary, resources: chartRows(resources) })
  } else {
    const isPartial = caution.includes(HISTORY_CAUTION)
    print(`${emergencyChartText(resources, identityConflict, isFirstStep, isPartial)}\n`)
  }
  // They go with the table, so that a printed or piped copy has them too.
  const warn = out === undefined && json !== true ? print : say
  for (const line of [...problems, caution]) warn(bad(line))
  if (missing.length + failed.length > 0 || chart.unapplied) process.exitCode = EXIT.incomplete
  if (isFirstStep)
    suggest('if you need the rest of the chart, repeat this with `stele emergency extend`')
}
