/** After the data lock: collects the sites' entries, and builds the report or the data set. */
import { Type } from 'typebox'
import { Value } from 'typebox/value'
import type { TrialData, TrialReport } from '../client/types.ts'
import { outcomeChanges } from '../interop/outcome-changes.ts'
import { equalBytes, toHex } from '../../../primitives/bytes.ts'
import { resultsRow, trialEntryRow, trialKeys } from '../../../primitives/calls/trials.ts'
import type { Outcome, OutcomeChange } from '../../../primitives/trial-protocol.ts'
import type { GatewayContext } from '../../../gateway/core/context.ts'
import { oneTo, proveAll } from '../../../gateway/core/contract-calls.ts'
import { forbidden } from '../../../gateway/core/refusal.ts'
import { Catalogue, summaryOf, type Trial } from './catalogue.ts'
import { openEntries } from './entries.ts'
import { refused } from './errors.ts'
import { checkEntry, entryFindings, historiesOf, type FormHistory } from './findings.ts'
import { askMember } from '../../../gateway/core/peers.ts'
import { openingSchema } from './site-store.ts'

export const OPENINGS_AT_ONCE = 256

/** Each opening is checked alone, so that one bad entry does not cast doubt on the others. */
const answer = Type.Object({ openings: Type.Array(Type.Unknown()) })

/** The ledger says which entries exist, so a site can leave none out unnoticed. */
async function collect(
  context: GatewayContext,
  trial: Trial,
): Promise<{ histories: FormHistory[]; silentSites: number[] }> {
  if (trial.lockedMs === null) throw refused('the data are not locked yet; see `stele trial lock`')
  const { member } = context.institution
  const keys = oneTo(trial.entries).map((number) => trialKeys.entries(trial.id, number))
  const rows = await proveAll(context, trialEntryRow, keys)
  const ask = async (site: number, commitments: string[]): Promise<unknown[] | undefined> => {
    if (site === member) return openEntries(context, trial, { commitments, member })
    const params = { trial: toHex(trial.id), commitments }
    return (await askMember(context, site, { method: 'trial_openings', params, answer }))?.openings
  }
  const produced = new Map<object, unknown>()
  const silentSites: number[] = []
  const asking = [...Map.groupBy(rows, ({ site }) => site)].map(async ([site, own]) => {
    for (let at = 0; at < own.length; at += OPENINGS_AT_ONCE) {
      const batch = own.slice(at, at + OPENINGS_AT_ONCE)
      const openings = await ask(
        site,
        batch.map(({ commitment }) => toHex(commitment)),
      )
      if (openings === undefined) return void silentSites.push(site)
      for (const [place, row] of batch.entries()) produced.set(row, openings[place])
    }
  })
  await Promise.all(asking)
  const entries = rows.map((row) => {
    const opening = produced.get(row) ?? null
    return opening === null || Value.Check(openingSchema, opening)
      ? checkEntry(row, opening, member === trial.sponsor)
      : { ...row, fault: 'mismatch' as const }
  })
  return { histories: historiesOf(entries), silentSites: silentSites.sort((a, b) => a - b) }
}

const changesBetween = (
  before: readonly Outcome[] | undefined,
  after: readonly Outcome[] | undefined,
): OutcomeChange[] | null => (before && after ? outcomeChanges(before, after) : null)

const outcomesOf = ({ versions }: Trial, version: number): readonly Outcome[] | undefined =>
  versions[version - 1]!.document?.protocol.outcomes

/** The ledger's hashes show a change even if the sponsor withholds the version. */
function amendmentsOf(trial: Trial): TrialReport['amendments'] {
  return trial.versions.flatMap(({ primary, secondary, participants, timeMs }, at) => {
    const before = trial.versions[at - 1]
    if (before === undefined || participants === 0) return []
    if (equalBytes(primary, before.primary) && equalBytes(secondary, before.secondary)) return []
    const changes = changesBetween(outcomesOf(trial, at), outcomesOf(trial, at + 1))
    return [{ version: at + 1, timeMs: Number(timeMs), participants, changes }]
  })
}

async function resultsOf(context: GatewayContext, trial: Trial): Promise<TrialReport['results']> {
  if (trial.results === 0) return null
  const [row] = await proveAll(context, resultsRow, [trialKeys.results(trial.id, trial.results)])
  const reported = await context.service(Catalogue).results(trial, row!.results)
  const comparedWith = trial.versions.findLastIndex(({ participants }) => participants === 0) + 1
  const changes = changesBetween(outcomesOf(trial, comparedWith), reported?.outcomes)
  return { timeMs: Number(row!.timeMs), comparedWith, changes }
}

export async function reportOn(context: GatewayContext, trial: Trial): Promise<TrialReport> {
  const { histories, silentSites } = await collect(context, trial)
  return {
    trial: summaryOf(trial),
    entries: entryFindings(histories, trial.windowDays),
    amendments: amendmentsOf(trial),
    results: await resultsOf(context, trial),
    silentSites,
  }
}

export async function dataOf(context: GatewayContext, trial: Trial): Promise<TrialData> {
  if (trial.sponsor !== context.institution.member)
    throw forbidden("only the sponsor's researchers may export the data")
  const { histories, silentSites } = await collect(context, trial)
  if (silentSites.length > 0)
    throw refused(`the gateway of member ${silentSites.join(', ')} did not answer; try again`)
  const forms = histories.flatMap(({ revisions }) => {
    const { site, participant, timeMs, opening } = revisions.at(-1)!
    if (opening?.body === undefined) return []
    const { form, visitMs } = opening.header
    const { values } = opening.body
    const revision = revisions.length
    const committedMs = Number(timeMs)
    return [{ site, participant, form, revision, visitMs, committedMs, values }]
  })
  return { forms, leftOut: histories.length - forms.length }
}
