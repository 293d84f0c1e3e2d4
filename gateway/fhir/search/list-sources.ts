/**
 * Finds the versions that a list may show, in its order and in batches.
 *
 * A list is a search or history across patients. The timeline is the custodian's index of versions,
 * in the order in which they were stored. It has an outline of each: the few elements that lists
 * filter by. The snapshot is the block as of which all pages of one list are read.
 */
import { TIMELINE_LIMITS, type TimelineQuestion } from '../../../custodian-api/messages/timeline.ts'
import { fromHex, toHex } from '../../../primitives/bytes.ts'
import { Refusal } from '../../core/refusal.ts'
import { versionTimes } from '../chart-facts.ts'
import type { FhirJson } from '../json.ts'
import type { Chart } from '../read/chart.ts'
import { unavailable } from '../read/permits.ts'
import { RequestReading } from '../read/reading.ts'
import { sortTimeOf } from './matching.ts'
import { selectPage, type SortKey } from './paging.ts'
import type { TypeParameters } from './parameters.ts'
import type { Query } from './query.ts'
import { valuesTest } from './values.ts'
import { permittedAmong, type Listed, type Proposed, type Snapshot } from './list-permitted.ts'
import {
  toTimelineClauses,
  isDecidedByIndex,
  isIndexed,
  allowedStartRange,
  LAST_UPDATED,
} from './list-question.ts'
import { startDeadline } from './list-work.ts'

/** One pass over a worklist's matches sorts so many of them by date. */
const SORTED_MAX = 8_192
/** Each question to the custodian asks for this many times more versions than the last. */
const LIMIT_GROWTH = 4
/** The size to charge for a version from a chart's listing, which has no sizes. */
const ASSUMED_BYTES = 2 ** 22

/** A search or history across patients, with the position of the requested page. */
export interface List {
  readonly reading: RequestReading
  readonly query: Query
  readonly parameters: TypeParameters
  readonly isHistory: boolean
  readonly snapshot: Snapshot
  readonly after: SortKey | undefined
  /** At least the patients whom the caller may read, or null if they are many. */
  readonly subjects: Uint8Array[] | null
}

export const UNLISTED_MESSAGE = 'records of release 0.1.0 are not listed until they are repacked'

/** Whether the institution has records that the timeline does not cover. */
export async function hasUnlistedRecords({ context }: RequestReading): Promise<boolean> {
  const { custodian } = context.institution
  const status = await custodian.index('status')
  return Boolean(status?.formatOne)
}

/**
 * Whether a cursor is that of a list. A position in the timeline ends with a key of 24 bytes, and
 * one in a chart with a longer id.
 */
export const isListPosition = (position: SortKey): boolean =>
  /^[\da-f]{48}$/.test(String(position.at(-1)))

/** The versions whose outlines pass the filters. Their position is by date if the list sorts so. */
async function* proposals(
  { reading, query, parameters }: List,
  firstQuestion: TimelineQuestion,
  checkDeadline: () => void,
): AsyncGenerator<Proposed[]> {
  const dateParameter = query.sort.find(
    ({ parameter }) => parameter.name !== LAST_UPDATED,
  )?.parameter
  const tests = query.filters
    .filter((filter) => isDecidedByIndex(query.type, filter))
    .map(({ parameter, modifier, values }) => ({
      parameter,
      test: valuesTest(parameter, modifier, values),
    }))
  const { custodian } = reading.context.institution
  for (let question = firstQuestion; ;) {
    checkDeadline()
    const page = await custodian.proposeVersions(question)
    if (page === undefined) {
      const message = 'the custodian is still indexing for lists and polling, or needs an upgrade'
      throw new Refusal(503, 'GATEWAY_UNAVAILABLE', message)
    }
    yield page.versions.flatMap((each) => {
      const meta = { lastUpdated: new Date(Number(each.timeMs)).toISOString() }
      const json = { ...(JSON.parse(each.outline ?? '{}') as FhirJson), meta }
      // A version without an outline can be tested only for `_lastUpdated`. Its body decides the
      // rest.
      const applicable = tests.filter(
        ({ parameter }) => each.outline || parameter.name === LAST_UPDATED,
      )
      if (!applicable.every(({ parameter, test }) => test(parameters.valuesOf(parameter, json))))
        return []
      const date = dateParameter ? sortTimeOf(parameters.valuesOf(dateParameter, json)[0]) : null
      return { ...each, position: [date, toHex(each.key)] }
    })
    if (page.next === null) return
    question = {
      ...question,
      after: page.next,
      limit: Math.min(LIMIT_GROWTH * question.limit, TIMELINE_LIMITS.versions),
    }
  }
}

/** Yields the permitted candidates from the custodian's index of this institution's patients. */
export async function* fromTimeline(list: List): AsyncGenerator<Listed[]> {
  const { reading, query, isHistory, snapshot, subjects } = list
  const { start, end } = allowedStartRange(query.filters, LAST_UPDATED)
  const fromMs = Math.max(start, 0)
  const toMs = Math.min(end - 1, snapshot.timeMs)
  if (fromMs > toMs) return
  const [rule] = query.sort
  const isDescending = rule?.isDescending ?? false
  const checkDeadline = startDeadline()
  const filters = query.filters.filter((filter) => isIndexed(query.type, filter))
  const question: TimelineQuestion = {
    type: query.type,
    isHistory,
    clauses: await toTimelineClauses(reading, { ...query, filters }),
    subjects,
    height: BigInt(snapshot.height),
    asOfMs: BigInt(snapshot.timeMs),
    fromMs: BigInt(fromMs),
    toMs: BigInt(toMs),
    isDescending,
    after: null,
    limit: query.count,
  }
  if (rule === undefined || rule.parameter.name === LAST_UPDATED) {
    const after = list.after ? fromHex(String(list.after.at(-1))) : null
    for await (const batch of proposals(list, { ...question, after }, checkDeadline))
      yield await permittedAmong(reading, batch)
    return
  }
  // The timeline is not in the order of clinical dates, so each pass picks the next versions by
  // date.
  const order = { keyOf: ({ position }: Proposed) => position, descending: [isDescending] }
  let { after } = list
  do {
    let nextByDate: Proposed[] = []
    for await (const batch of proposals(list, question, checkDeadline))
      nextByDate = selectPage(nextByDate.concat(batch), order, SORTED_MAX, after).page
    // A pass that is not full was the last, and leaves `after` undefined.
    after = nextByDate[SORTED_MAX - 1]?.position
    while (nextByDate.length > 0)
      yield await permittedAmong(reading, nextByDate.splice(0, TIMELINE_LIMITS.versions))
  } while (after !== undefined)
}

/** Yields the history of a few known charts, newest first. An older version may be withheld. */
export async function* fromCharts(
  { reading, query, snapshot, after }: List,
  charts: readonly Chart[],
): AsyncGenerator<Listed[]> {
  const { start } = allowedStartRange(query.filters, LAST_UPDATED)
  const found: Listed[] = []
  // The request may have checked its read sessions before the snapshot's block.
  const caller = { ...reading.caller, freshness: () => ({ minHeight: snapshot.height }) }
  const snapshotReading = new RequestReading(reading.context, caller, {
    usesSession: true,
    filter: reading.filter,
  })
  await snapshotReading.openApprovedCharts()
  for (const { subject } of charts) {
    const rows = (await snapshotReading.chart(subject).listing())
      .ofTypes([query.type])
      .filter(({ timeMs = 0 }) => timeMs >= start)
    const timeOf = rows.some(({ version }) => version > 1)
      ? await versionTimes(reading.context, subject)
      : undefined
    for (const { id, record, version: newest, timeMs: newestMs } of rows) {
      const logLacksNewest = timeOf && newestMs && !timeOf(record, newest)
      if (logLacksNewest) throw unavailable('a node is behind')
      for (let version = newest; version > 0; version--) {
        const isNewest = version === newest
        const timeMs = isNewest ? newestMs : timeOf!(record, version)
        if (timeMs === undefined || timeMs < start || timeMs > snapshot.timeMs) continue
        found.push({
          subject,
          record,
          version,
          isNewest,
          bytes: ASSUMED_BYTES,
          position: [timeMs, version, id],
        })
      }
    }
  }
  snapshotReading.requireNoOutage()
  for (const { diagnostics } of snapshotReading.issues) reading.warn('suppressed', diagnostics)
  yield selectPage(
    found,
    { keyOf: ({ position }) => position, descending: [true, true] },
    found.length,
    after,
  ).page
}
