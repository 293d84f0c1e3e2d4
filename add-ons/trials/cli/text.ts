/** Trials and their reports as text. All that others wrote passes through `table`. */
import type { EntryFinding, OutcomeChange, TrialDetails } from '../client/types.ts'
import type { TrialProtocol, TrialReport, TrialSummary } from '../client/types.ts'
import { timeText } from '../../../cli/support/text/audit-text.ts'
import { table } from '../../../cli/support/output.ts'

export type MemberName = (member: number) => string
type Facts = readonly (readonly [string, string | undefined])[]

const NONE = '  none'
const WITHHELD = '  unknown: the sponsor did not produce a document that matches the ledger'

export const line = (text: string): string => table([[text]])
const indented = (rows: readonly (readonly string[])[]): string =>
  table(rows.map((row) => ['', ...row]))
const factsText = (facts: Facts): string =>
  table(facts.flatMap(([label, value]) => (value ? [[`${label}:`, value]] : [])))

function stateOf({ lockedMs, results }: TrialSummary): string {
  if (lockedMs === null) return 'open'
  return results === 0 ? 'locked' : 'reported'
}

export function protocolText(protocol: TrialProtocol, more: Facts): string {
  const { nct, name, title, conditions, interventions, start, completion, outcomes } = protocol
  const facts = factsText([
    ['Trial', [nct, name].filter(Boolean).join(', ')],
    ['Title', title],
    ['Conditions', conditions.join('; ')],
    ['Interventions', interventions.join('; ')],
    ['Start', start],
    ['Completion', completion],
    ...more,
  ])
  const rows = outcomes.map(({ rank, measure, timeFrame }) => [
    rank,
    timeFrame === undefined ? measure : `${measure} [${timeFrame}]`,
  ])
  return `${facts}\n\nOutcomes:\n${indented(rows) || NONE}`
}

export function listText({ trials }: { trials: TrialSummary[] }, nameOf: MemberName): string {
  if (trials.length === 0) return 'no trials; a researcher starts one with `stele trial register`'
  const rows = trials.map((trial) => [
    trial.name ?? '-',
    nameOf(trial.sponsor),
    stateOf(trial),
    ...[trial.version, trial.participants, trial.entries].map(String),
    trial.title ?? "(the sponsor's gateway has not sent the protocol)",
  ])
  return table([['TRIAL', 'SPONSOR', 'STATE', 'VERSION', 'ENROLLED', 'ENTRIES', 'TITLE'], ...rows])
}

const summaryFacts = (trial: TrialSummary, nameOf: MemberName): Facts => [
  ['Sponsor', nameOf(trial.sponsor)],
  ['Sites', trial.sites.map(nameOf).join(', ')],
  ['Registered', timeText(trial.registeredMs)],
  ['Locked', trial.lockedMs === null ? 'no' : timeText(trial.lockedMs)],
  ['Enrolled', `${trial.participants}, of whom ${trial.withdrawn} withdrew`],
  ['Entries', `${trial.entries}, each due within ${trial.windowDays} days of its visit`],
]

export function detailsText(trial: TrialDetails, nameOf: MemberName): string {
  const facts = summaryFacts(trial, nameOf)
  const versions = trial.versions.map(({ version, timeMs, change }) => [
    String(version),
    timeText(timeMs),
    change ?? '',
  ])
  const own = trial.own.map(({ number, name, state, hasSignedConsent }) => [
    String(number),
    name ?? '-',
    state,
    hasSignedConsent ? 'signed consent on file' : 'SIGNED CONSENT MISSING',
  ])
  return [
    trial.protocol === null ? factsText(facts) : protocolText(trial.protocol, facts),
    `Versions:\n${indented(versions)}`,
    `Participants at this site (open invitations: ${trial.invited}):\n${indented(own) || NONE}`,
  ].join('\n\n')
}

export function changesText(changes: readonly OutcomeChange[] | null): string {
  if (changes === null) return WITHHELD
  const rows = changes.map(({ kind, before, after }) => {
    const { measure, rank, timeFrame } = (before ?? after)!
    if (kind === 'promoted' || kind === 'demoted')
      return [kind, `${measure}: was ${rank}, is ${after!.rank}`]
    if (kind === 'time-frame')
      return [
        'time frame',
        `${measure}: was ${timeFrame ?? 'none'}, is ${after!.timeFrame ?? 'none'}`,
      ]
    return [kind, `${measure} (${[rank, timeFrame].filter(Boolean).join(', ')})`]
  })
  return indented(rows) || NONE
}

function findingText({
  kind,
  visitMs,
  committedMs,
  revision,
  fields,
  reason,
}: EntryFinding): string {
  const committed = `committed ${timeText(committedMs)}`
  if (visitMs !== undefined) return `visit ${timeText(visitMs)}, ${committed}`
  const what = {
    missing: 'not produced by the site',
    mismatch: 'what the site produced does not match the ledger',
    edited: [fields && `changed ${fields.join(', ')}`, reason && `reason: ${reason}`],
  }[kind as 'missing' | 'mismatch' | 'edited']
  return [`revision ${revision}, ${committed}`, what].flat().filter(Boolean).join('; ')
}

export function reportText(report: TrialReport, nameOf: MemberName): string {
  const { trial, entries, amendments, results, silentSites } = report
  const rows = entries.map((each) => [
    each.kind,
    nameOf(each.site),
    `participant ${each.participant}`,
    each.form ?? '-',
    findingText(each),
  ])
  const amended = amendments.map(
    ({ version, timeMs, participants, changes }) =>
      `Outcomes changed by version ${version}, ${timeText(timeMs)}, with ${participants} enrolled:\n${changesText(changes)}`,
  )
  const reported =
    results === null
      ? 'Reported outcomes:\n  no results yet'
      : `Reported outcomes that differ from version ${results.comparedWith}, the last before enrolment:\n${changesText(results.changes)}`
  return [
    factsText([
      ['Trial', `${trial.name ?? '-'}, ${trial.title ?? '-'}`],
      ...summaryFacts(trial, nameOf),
      ['Results', trial.results > 1 ? `committed ${trial.results} times; the newest count` : ''],
      ['No answer from', silentSites.map(nameOf).join(', ')],
    ]),
    `Late, edited, missing or altered entries:\n${indented(rows) || NONE}`,
    ...(amended.length > 0 ? amended : [`Outcomes changed after the first enrolment:\n${NONE}`]),
    reported,
  ].join('\n\n')
}
