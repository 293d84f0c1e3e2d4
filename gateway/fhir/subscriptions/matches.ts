/** Finds the changes that a subscriber may read, and reads those that match its criteria. */
import { fromHex, toHex } from '../../../primitives/bytes.ts'
import type { RpcChangedCharts } from '../../../primitives/rpc-types.ts'
import type { Caller } from '../../auth/caller.ts'
import type { GatewayContext } from '../../core/context.ts'
import { matching } from '../search/criteria.ts'
import { locate } from '../locate.ts'
import { Reading } from '../read/reading.ts'
import type { Served } from '../read/served.ts'
import { readableCharts } from '../readable.ts'
import { matchesToken } from '../search/matching.ts'
import type { Query } from '../search/query.ts'
import type { Authorized } from './subscription.ts'

/** The permitted records of one chart whose newest change is in one block. */
export interface Change {
  readonly subject: string
  readonly height: number
  readonly records: readonly string[]
}

/** Oldest first. This makes no audit entry. */
export async function permittedChanges(
  context: GatewayContext,
  caller: Caller,
  { patients }: Authorized,
  changed: RpcChangedCharts,
  changedAfter: number,
): Promise<Change[]> {
  let subjects = changed.subjects
  for (const list of patients) {
    if (subjects?.length === 0) break
    const named = await Promise.all(list.map((id) => locate({ context, caller }, 'Patient', id)))
    const ids = new Set(named.map(({ id }) => id))
    subjects = subjects?.filter((subject) => ids.has(subject)) ?? [...ids]
  }
  const changes: Change[] = []
  for (const selection of subjects?.map((subject) => ({ subject })) ?? [{}]) {
    for (const chart of await readableCharts(context, caller, { ...selection, changedAfter })) {
      // A later block comes in the next round.
      const due = chart.records.filter(({ height }) => height <= changed.height)
      for (const [height, list] of Map.groupBy(due, (each) => each.height))
        changes.push({ subject: chart.subject, height, records: list.map(({ record }) => record) })
    }
  }
  return changes.sort((a, b) => a.height - b.height)
}

/** Opens the changed descriptors, and then only the bodies of the criteria's type. */
export async function readMatches(
  context: GatewayContext,
  caller: Caller,
  query: Query,
  { subject, records }: Change,
): Promise<readonly Served[]> {
  const reading = new Reading(context, caller)
  const chart = reading.chart(fromHex(subject))
  // A file is stored under any type, has no id, and is served as a DocumentReference.
  const ofType = (await chart.rowsOf(records)).filter(
    ({ descriptor: { resourceType, id, fullUrl } }) =>
      resourceType === query.type ||
      (query.type === 'DocumentReference' && (id ?? fullUrl) === undefined),
  )
  const wanted = ofType.map(({ id }) => id)
  if (wanted.length > 0 && query.patientIdentifiers.length > 0) {
    const [patient] = await chart.ofTypes(['Patient'])
    const own = [patient?.json['identifier']].flat()
    const isNamed = query.patientIdentifiers.every((tokens) =>
      tokens.some((token) => own.some((identifier) => matchesToken(token, identifier))),
    )
    if (!isNamed) return []
  }
  const matches = await matching(reading, query, await chart.records(wanted.map(fromHex)))
  await reading.link(matches)
  // A format 1 record is no change, and its custodian's outage must not hold the others up.
  if (wanted.some((record) => chart.missing.has(record))) reading.requireComplete()
  const places = new Map(wanted.map((record, at) => [record, at]))
  return matches.toSorted((a, b) => places.get(toHex(a.record))! - places.get(toHex(b.record))!)
}
