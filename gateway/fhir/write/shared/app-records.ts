/**
 * Finds the records that an application wrote for this person, even if a security label now hides
 * them from it. Only the keyed tags on the ledger are consulted, so no content is read.
 */
import { everTagged } from '../../../../institution/charts/log-index.ts'
import { latestVersion, type ChartRecord } from '../../../../institution/charts/stored-chart.ts'
import { toHex } from '../../../../primitives/bytes.ts'
import { newestOf } from '../../../../primitives/calls/charts/chart-log.ts'
import type { Author, Caller } from '../../../auth/caller.ts'
import { Refusal } from '../../../core/refusal.ts'
import { isLedgerId } from '../../ids.ts'
import type { Query } from '../../search/query.ts'
import { tokensIn } from '../../search/values.ts'
import { identifierTag, isOwn } from './app-marks.ts'
import type { OpenChart } from './chart.ts'
import type { Deleted } from './write.ts'

interface ChartLookups {
  patient(name: string): Promise<string | undefined>
  accounts(account: string): Promise<string[]>
  chart(account: string): Promise<OpenChart>
  chartOf(type: string, name: string): Promise<string | undefined>
}

/** Whether the newest version is live, not lost, and by this application for this person. */
function isLiveAndOwn(author: Author, chart: OpenChart, record: ChartRecord): boolean {
  const newest = record.packed.at(-1)
  return newest?.state === 'live' && !chart.stored.isLost(newest) && isOwn(author, chart, record)
}

/**
 * Opens the charts of a patient's merged accounts, unless the token is confined to another patient.
 */
async function openPatientCharts(
  caller: Caller,
  lookups: ChartLookups,
  id: string,
): Promise<OpenChart[]> {
  if ((await lookups.patient(id)) !== id) return []
  const accounts = await lookups.accounts(id)
  // A token without `charts` is confined to nobody. One with `charts` must list one of hers.
  if (caller.charts?.some(({ subject }) => accounts.includes(toHex(subject))) === false) return []
  const open = (account: string) =>
    lookups.chart(account).catch((error: unknown) => {
      // Nothing has admitted the caller yet, so it must not learn that a chart is being erased.
      if (error instanceof Refusal && error.status < 500) return []
      throw error
    })
  return (await Promise.all(accounts.map(open))).flat()
}

/**
 * Finds the application's own record by id. An unknown, withdrawn or foreign one gives undefined.
 */
export async function findOwnRecord(
  caller: Caller,
  lookups: ChartLookups,
  type: string,
  id: string,
): Promise<Deleted | undefined> {
  const { author } = caller.grant
  if (author === undefined || !isLedgerId(id)) return undefined
  const account = await lookups.chartOf(type, id)
  for (const chart of account ? await openPatientCharts(caller, lookups, account) : []) {
    const found = await chart.ofType(type, id)
    if (found === undefined || !isLiveAndOwn(author, chart, found)) continue
    const { subject } = chart.scope
    // The content is not read, so the size is given as 0.
    return { type, id, subject, record: found.record, version: latestVersion(found), size: 0 }
  }
  return undefined
}

/**
 * Returns the ids of the application's own records that match a condition. It finds none unless the
 * condition has only one `identifier` and the ids of patients.
 */
export async function findOwnMatches(
  caller: Caller,
  lookups: ChartLookups,
  { type, filters, joins, patients, patientIdentifiers }: Query,
  onlyChart: OpenChart | undefined,
): Promise<string[]> {
  const { author } = caller.grant
  const [filter, ...others] = filters
  if (author === undefined || filter?.parameter.name !== 'identifier' || filter.modifier) return []
  if (others.length + joins.length + patientIdentifiers.length > 0) return []
  const tags = tokensIn('identifier', filter.values).map((each) => identifierTag(type, each))
  const patientLists = patients.map((list) => list.map((each) => each.replace(/^Patient\//, '')))
  // Each `patient` parameter is a list of ids, and a chart must fit every list. So the first list
  // gives the candidates. Without one, the token's patient does.
  const candidateAccounts =
    patientLists[0] ?? caller.charts?.map(({ subject }) => toHex(subject)) ?? []
  const charts = onlyChart
    ? [onlyChart]
    : (
        await Promise.all(candidateAccounts.map((each) => openPatientCharts(caller, lookups, each)))
      ).flat()
  const ids: string[] = []
  for (const chart of charts) {
    const accounts = await lookups.accounts(chart.account)
    if (!patientLists.every((list) => list.some((each) => accounts.includes(each)))) continue
    for (const tag of tags) {
      const records = everTagged(chart.stored.log, chart.scope.tags.tagOf(tag))
        .filter((entry) => newestOf(entry) === entry)
        .map(({ key }) => chart.stored.byKey(key)!)
        .filter((each) => isLiveAndOwn(author, chart, each))
      ids.push(...records.map(({ record }) => toHex(record)))
    }
  }
  return ids
}
