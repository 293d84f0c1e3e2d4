/** Finds the changes that a subscriber may read, and reads those that match its criteria. */
import { fromHex, toHex } from '../../../primitives/bytes.ts'
import type { RpcChangedCharts } from '../../../primitives/rpc-types.ts'
import type { Caller } from '../../auth/caller.ts'
import type { GatewayContext } from '../../core/context.ts'
import { listNotices, type Notice } from '../copies/notices.ts'
import { matching } from '../search/criteria.ts'
import { locate } from '../locate.ts'
import type { Row } from '../read/listing.ts'
import { withMergeLinks } from '../read/merged.ts'
import { RequestReading } from '../read/reading.ts'
import type { Served } from '../read/served.ts'
import { allAccountsOf, readableCharts } from '../readable.ts'
import { matchesToken } from '../search/matching.ts'
import type { Query } from '../search/query.ts'
import type { Authorized } from './subscription.ts'

/** The permitted records of one chart whose newest change is in one block. */
export interface Change {
  readonly subject: string
  readonly height: number
  readonly records: readonly string[]
}

/** Caches each account's merged accounts for one poll of changes, which all subscriptions share. */
const accountsByPoll = new WeakMap<RpcChangedCharts, Map<string, Promise<string[]>>>()

/** Lists all accounts of the account's patient. A failed lookup is not cached. */
function mergedWith(
  context: GatewayContext,
  poll: RpcChangedCharts,
  account: string,
): Promise<string[]> {
  const lookups = accountsByPoll.get(poll) ?? new Map<string, Promise<string[]>>()
  const answer =
    lookups.get(account) ??
    allAccountsOf(context, account).catch((error: unknown) => {
      lookups.delete(account)
      throw error
    })
  lookups.set(account, answer)
  accountsByPoll.set(poll, lookups)
  return answer
}

/** Narrows the changed charts to those whose ids the criteria name. Null means any chart. */
export async function watchedCharts(
  context: GatewayContext,
  caller: Caller,
  { patients }: Authorized,
  changed: RpcChangedCharts,
): Promise<RpcChangedCharts> {
  let subjects = changed.subjects
  // Each list is one parameter of the criteria, and a chart must be in every list.
  for (const list of patients) {
    if (subjects?.length === 0) break
    const named = await Promise.all(list.map((id) => locate({ context, caller }, 'Patient', id)))
    const ids = new Set(named.map(({ id }) => id))
    // A changed chart also counts if it is merged with a named one.
    const toCheck = subjects === null ? [...ids] : subjects.filter((subject) => !ids.has(subject))
    for (const account of toCheck) {
      const accounts = await mergedWith(context, changed, account)
      if (accounts.some((each) => ids.has(each))) for (const each of accounts) ids.add(each)
    }
    subjects = subjects === null ? [...ids] : subjects.filter((subject) => ids.has(subject))
  }
  return { subjects, height: changed.height }
}

/** Lists the records of a type that the subscriber was served, and that have gone after a block. */
export async function deletionsAfter(
  context: GatewayContext,
  caller: Caller,
  type: string,
  { subjects, height }: RpcChangedCharts,
  changedAfter: number,
): Promise<Notice[]> {
  if (subjects?.length === 0) return []
  const notices = await listNotices(context, caller, {
    height,
    isRecent: (closing) => closing.height > changedAfter,
    hasType: (each) => each === type,
    hasChart: (subject) => subjects === null || subjects.includes(subject),
  })
  return notices.filter((each) => each.isGone && each.height <= height)
}

/**
 * Lists the changes after block `changedAfter` that the subscriber may read.
 * It opens no record, so the patient's audit trail gets no entry.
 */
export async function permittedChanges(
  context: GatewayContext,
  caller: Caller,
  changed: RpcChangedCharts,
  changedAfter: number,
): Promise<Change[]> {
  const changes: Change[] = []
  // If the subjects are not known, one request covers all charts.
  const { subjects } = changed
  const selections = subjects === null ? [{}] : subjects.map((subject) => ({ subject }))
  for (const selection of selections) {
    for (const chart of await readableCharts(context, caller, { ...selection, changedAfter })) {
      // Leave out later blocks, which the next poll reports.
      const polledRecords = chart.records.filter(({ height }) => height <= changed.height)
      for (const [height, list] of Map.groupBy(polledRecords, (each) => each.height))
        changes.push({ subject: chart.subject, height, records: list.map(({ record }) => record) })
    }
  }
  return changes
}

/** A file is stored under any type, has no id, and is served as a DocumentReference. */
function mayBeServedAs({ descriptor }: Row, type: string): boolean {
  const isFile = (descriptor.id ?? descriptor.fullUrl) === undefined
  return descriptor.resourceType === type || (isFile && type === 'DocumentReference')
}

/**
 * Reads the records of a change that match the criteria. It opens their descriptors, and then only
 * the bodies of the criteria's type.
 */
export async function readMatches(
  context: GatewayContext,
  caller: Caller,
  query: Query,
  { subject, records }: Change,
): Promise<readonly Served[]> {
  const reading = new RequestReading(context, caller)
  const chart = reading.chart(fromHex(subject))
  const rows = await chart.rowsOf(records)
  const ofType = rows.filter((row) => mayBeServedAs(row, query.type))
  const wanted = ofType.map(({ id }) => id)
  if (wanted.length > 0 && query.patientIdentifiers.length > 0) {
    const [survivor] = await reading.chartsOf(chart.subject)
    const patient = await reading.patient(survivor!.subject)
    const identifiers = [patient?.json['identifier']].flat()
    const isNamed = query.patientIdentifiers.every((tokens) =>
      tokens.some((token) => identifiers.some((identifier) => matchesToken(token, identifier))),
    )
    // A Patient that failed to open must not count as a mismatch, so throw and try again.
    if (patient === undefined) reading.requireNoOutage()
    if (!isNamed) return []
  }
  const charts = query.type === 'Patient' ? await reading.chartsOf(chart.subject) : [chart]
  const opened = await chart.records(wanted.map(fromHex))
  const served = opened.map((each) => withMergeLinks(each, charts))
  const matches = await matching(reading, query, served)
  // `link` rewrites ids and references in place, to those that this caller knows.
  await reading.link(matches)
  // Throw, and so try again, only if a changed record did not open. A format 1 record is no change,
  // and its custodian's outage must not hold the others up.
  if (records.some((record) => chart.missing.has(record))) reading.requireNoOutage()
  const positions = new Map(wanted.map((record, at) => [record, at]))
  return matches.toSorted(
    (a, b) => positions.get(toHex(a.record))! - positions.get(toHex(b.record))!,
  )
}
