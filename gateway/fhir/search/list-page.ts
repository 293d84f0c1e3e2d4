/**
 * One page of a list without a patient: of Patients, a worklist, a poll or a type's history (ADR 0127).
 *
 * 1. The first page notes the newest block. Every page shows the charts as of that block's time.
 * 2. The custodian proposes versions. It knows nothing of the caller.
 * 3. The node drops those that the caller may not open now.
 * 4. The ordinary audited read opens as many as the page lacks, and the usual filters judge them.
 *
 * The size of a page, its total and its cursor depend only on what it serves. So a full page always
 * has a next one, which may be empty: to look ahead would read a patient who is not on the page.
 */
import { TIMELINE_LIMITS } from '../../../custodian-api/messages/timeline.ts'
import { forEachBounded } from '../../../primitives/bounded.ts'
import { toHex } from '../../../primitives/bytes.ts'
import { errorCode } from '../../../primitives/error.ts'
import { groupBy } from '../../../primitives/group-by.ts'
import { RECORD_LOST } from '../../../primitives/pack-fault.ts'
import { badRequest } from '../../core/refusal.ts'
import { COST_MS, SearchAllowance } from '../patients/allowance.ts'
import { OPENED } from '../patients/namesakes.ts'
import type { Chart } from '../read/chart.ts'
import { wantedOf } from '../read/listing.ts'
import { withMergeLinks } from '../read/merged.ts'
import { tooCostly, unavailable } from '../read/permits.ts'
import { CHARTS_AT_ONCE, PROVIDER_TYPES, type RequestReading } from '../read/reading.ts'
import type { Served } from '../read/served.ts'
import { versionKey } from '../readable.ts'
import type { PageRequest } from './bundle.ts'
import { keepMatches } from './filter.ts'
import type { Page } from './hits.ts'
import { parametersOf } from './parameters.ts'
import { oneOf, type Query } from './query.ts'
import { isAtNotices, NO_NOTICES, pageOfNotices, type NoticePage } from './list-notices.ts'
import { startOfList, type Listed } from './list-permitted.ts'
import { isPoll, listParametersOf, UPDATED } from './list-question.ts'
import { fromCharts, fromTimeline, type List } from './list-sources.ts'

/** A page is full with this much content. */
const PAGE_BYTES = 64 * 1024 * 1024
/** More charts that do not open are an outage, in which a page must not try every patient. */
const UNSETTLED_MAX = 8

export interface ListPage extends Page {
  readonly total: number | undefined
  /** The list has every permitted match that was stored up to this instant. */
  readonly watermark?: string
  /** In a history: the records that the caller was served, and that are gone. */
  readonly deleted?: NoticePage['deleted']
}

const nameOf = ({ record, version }: Pick<Listed, 'record' | 'version'>): string =>
  versionKey(record, version)

/** A Patient as a read serves her, with what a merge adds. */
async function asServed(reading: RequestReading, served: Served): Promise<Served> {
  if (served.type !== 'Patient') return served
  const charts = await reading.chartsOf(served.subject)
  if (charts.length === 1) return served
  if (reading.confined) return { ...served, id: charts[0]!.hex }
  const merged = await reading.patient(served.subject)
  return merged && nameOf(merged) === nameOf(served) ? merged : withMergeLinks(served, charts)
}

/** By `nameOf`. A chart's newest versions share a decision, and each older one takes its own. */
async function openMatches(
  { reading, query, known }: List,
  due: readonly Listed[],
): Promise<Map<string, Served>> {
  const opened = new Map<string, Served>()
  const older = due.filter(({ isNewest }) => !isNewest)
  const byChart = groupBy(
    due.filter(({ isNewest }) => isNewest),
    ({ subject }) => reading.chart(subject),
  )
  await forEachBounded([...byChart], CHARTS_AT_ONCE, async ([chart, own]) => {
    const byId = new Map(own.map((each) => [toHex(each.record), each]))
    for await (const batch of chart.open([...byId.keys()].map(wantedOf))) {
      for (const served of batch) {
        const wanted = byId.get(toHex(served.record))!
        // The record may have been corrected since the node was asked.
        if (served.version !== wanted.version) older.push(wanted)
        else opened.set(nameOf(served), await asServed(reading, served))
      }
    }
  })
  await forEachBounded(older, CHARTS_AT_ONCE, async ({ subject, record, version }) => {
    const chart = reading.chart(subject)
    const served = await chart.version(record, version).catch((error: unknown) => {
      if (errorCode(error) !== RECORD_LOST) throw error
      chart.missing.set(versionKey(record, version), RECORD_LOST)
    })
    if (served) opened.set(nameOf(served), await asServed(reading, served))
  })
  const matches = await keepMatches(reading, [...opened.values()], query, known)
  return new Map(matches.map((each) => [nameOf(each), each]))
}

async function fill(list: List, source: AsyncIterator<Listed[], void>): Promise<Page> {
  const { reading, query } = list
  const { count } = query
  const unindexed = new Set<string>()
  const unsettled = new Set<string>()
  const page: Served[] = []
  let waiting: Listed[] = []
  let bytes = 0
  for (;;) {
    while (waiting.length < count - page.length) {
      const { done, value } = await source.next()
      if (done) break
      waiting = waiting.concat(value)
    }
    if (waiting.length + page.length === 0) reading.requireSettled()
    if (waiting.length === 0) return { page, next: undefined }
    const due: Listed[] = []
    for (
      let room = PAGE_BYTES - bytes;
      room > 0 && waiting[0] && page.length + due.length < count;
    ) {
      room -= waiting[0].bytes
      due.push(waiting.shift()!)
    }
    for (const { subject, isUnopened } of due) if (isUnopened) unindexed.add(toHex(subject))
    if (unindexed.size > UNSETTLED_MAX) throw unavailable('the custodian has not indexed them yet')
    const matches = await openMatches(list, due)
    for (const { subject } of due)
      if (reading.chart(subject).isUnsettled) unsettled.add(toHex(subject))
    // A poller reads no warning, and would move past what did not open.
    if (isPoll(query) || unsettled.size > UNSETTLED_MAX) reading.requireSettled()
    for (const each of due) {
      const served = matches.get(nameOf(each))
      if (served === undefined) continue
      bytes += served.size ?? 0
      if (page.push(served) === count || bytes >= PAGE_BYTES) return { page, next: each.position }
    }
  }
}

/** A history gives all its notices first, and then fills its pages with versions. */
async function fillAfterNotices(
  list: List,
  charts: readonly Chart[] | undefined,
  subjects: Uint8Array[] | null,
): Promise<Page & Pick<NoticePage, 'deleted'>> {
  const hasNotices = isAtNotices(list)
  const confinedTo = list.reading.confined && charts
  const { deleted, reopened, next } = hasNotices
    ? await pageOfNotices(list, confinedTo)
    : NO_NOTICES
  if (next !== undefined) return { page: [...reopened], deleted, next }
  const count = list.query.count - deleted.length - reopened.length
  const rest = hasNotices ? { ...list, query: { ...list.query, count }, after: undefined } : list
  const versions = await fill(
    rest,
    charts ? fromCharts(rest, charts) : fromTimeline(rest, subjects),
  )
  const listed = new Set(versions.page.map(nameOf))
  const page = [...versions.page, ...reopened.filter((each) => !listed.has(nameOf(each)))]
  return { page, deleted, next: versions.next }
}

function checkShape({ type, count, offset, sort }: Query): void {
  if (count === 0 || offset > 0)
    throw tooCostly('a list without a patient cannot be counted or skipped; follow its next links')
  if (sort.length > 1) throw badRequest('a list without a patient takes one _sort')
  const sortable = [UPDATED, ...listParametersOf(type).filter((name) => name === 'date')]
  for (const { parameter } of sort)
    oneOf('_sort of a list without a patient', parameter.name, sortable)
}

/** The matches are not linked yet. */
export async function listPage(
  reading: RequestReading,
  request: PageRequest,
  asked: Query,
  isHistory = false,
): Promise<ListPage> {
  checkShape(asked)
  const { context, caller } = reading
  const { type } = asked
  const charts = PROVIDER_TYPES.includes(type) ? reading.institutionCharts : reading.confined
  // An include can bring each match's Patient.
  const namesPatients = type === 'Patient' || asked.includes.length > 0
  const allowance = namesPatients && !charts ? context.service(SearchAllowance) : undefined
  const countMax = request.params.has('_count') ? OPENED.max : OPENED.usual
  const query =
    allowance && type === 'Patient' ? { ...asked, count: Math.min(asked.count, countMax) } : asked

  const { newest, subjects } = await startOfList(reading)
  const [height = newest.height, timeMs = newest.timeMs, ...position] = request.after ?? []
  const snapshot = { height: Number(height), timeMs: Number(timeMs) }
  const isRecent = isHistory || newest.timeMs - snapshot.timeMs <= TIMELINE_LIMITS.pastMs
  if (!(isRecent && snapshot.height <= newest.height))
    throw badRequest('_cursor is too old; repeat the search')
  const after = request.after && position
  const list = { reading, query, known: await parametersOf(type), isHistory, snapshot, after }
  const { id } = caller.grant.profile
  // A full page is paid for in advance, so that parallel lists cannot outrun the limit.
  allowance?.admit(id)
  allowance?.charge(id, query.count * COST_MS.patient)
  const { page, deleted, next } = await fillAfterNotices(list, charts, subjects).finally(() =>
    allowance?.charge(id, -query.count * COST_MS.patient),
  )
  const patients = new Set(page.map(({ subject }) => toHex(subject)))
  allowance?.charge(id, patients.size * COST_MS.patient)
  // A caller who has been shut out must get a refusal, not an answer that looks complete.
  if (next === undefined) await caller.recheck()
  if (!charts && !after && (await context.institution.door.index('status'))?.formatOne)
    reading.warn('suppressed', 'records of release 0.1.0 are not listed until they are repacked')
  return {
    page,
    deleted,
    next: next && [snapshot.height, snapshot.timeMs, ...next],
    total: (after ?? next) ? undefined : page.length + deleted.length,
    // A later block may have the same time, but never an earlier one.
    watermark: new Date(snapshot.timeMs - 1).toISOString(),
  }
}
