/**
 * One page of a list without a patient: of Patients, a worklist, a poll or a type's history (ADR 0127).
 *
 * 1. The first page notes the newest block. Every page shows the charts as of that block's time.
 * 2. The custodian proposes versions. It knows nothing of the caller.
 * 3. The node drops those that the caller may not open now.
 * 4. The ordinary audited read opens as many as the page lacks, and the usual filters test them.
 *
 * The size of a page, its total and its cursor depend only on records that the caller may see. A page
 * ends when it is full or its work is spent. It then always has a next one, which may be empty: to
 * look ahead would read a patient who is not on the page.
 *
 * A page's work is the records and charts that it may open (list-work.ts). A notice tells the
 * caller that a record which it was served has been deleted, or is back (list-notices.ts). The
 * allowance limits how fast one caller may read Patients.
 */
import { TIMELINE_LIMITS } from '../../../custodian-api/messages/timeline.ts'
import { toHex } from '../../../primitives/bytes.ts'
import { requireNetworkFor } from '../../core/outage-rules.ts'
import { badRequest } from '../../core/refusal.ts'
import { COST_MS, SearchAllowance } from '../../core/search-allowance.ts'
import { PATIENTS_OPENED } from '../patients/namesakes.ts'
import type { Chart } from '../read/chart.ts'
import { tooCostly } from '../read/permits.ts'
import { PROVIDER_TYPES, type RequestReading } from '../read/reading.ts'
import type { PageRequest } from './bundle.ts'
import { notSupported } from './conditions.ts'
import type { Page } from './hits.ts'
import { parametersOf } from './parameters.ts'
import type { Query } from './query.ts'
import { countMatches, positionAtOffset, TOO_MANY_TO_COUNT, whyUncounted } from './list-count.ts'
import { fill, type Filled } from './list-fill.ts'
import { isAtNotices, NO_NOTICES, pageOfNotices, type NoticePage } from './list-notices.ts'
import { versionKeyOf } from './list-open.ts'
import { fetchListStart, type Snapshot } from './list-permitted.ts'
import type { SortKey } from './paging.ts'
import { isScan, sortParametersOf } from './list-question.ts'
import {
  fromCharts,
  fromTimeline,
  hasUnlistedRecords,
  UNLISTED_MESSAGE,
  type List,
} from './list-sources.ts'
import { WORK_LIMITS } from './list-work.ts'

/** A cursor starts with this word and a number if the first page had a total. */
const TOTAL = 'total'

export interface ListPage extends Page {
  readonly total: number | undefined
  /** The list has every permitted match that was stored up to this instant. */
  readonly watermark?: string
  /** In a history: the records that the caller was served, and that are gone. */
  readonly deleted?: NoticePage['deleted']
}

/** A history gives all its notices first, and then fills its pages with versions. */
async function fillAfterNotices(
  list: List,
  charts: readonly Chart[] | undefined,
): Promise<Filled & Pick<NoticePage, 'deleted'>> {
  const hasNotices = isAtNotices(list)
  const confinedTo = list.reading.confined ? charts : undefined
  const { deleted, reopened, next } = hasNotices
    ? await pageOfNotices(list, confinedTo)
    : NO_NOTICES
  const patientsRead = new Set(reopened.map(({ subject }) => toHex(subject))).size
  if (next !== undefined) return { page: [...reopened], deleted, next, patientsRead }
  const count = list.query.count - deleted.length - reopened.length
  const versionList = hasNotices
    ? { ...list, query: { ...list.query, count }, after: undefined }
    : list
  const versions = await fill(
    versionList,
    charts ? fromCharts(versionList, charts) : fromTimeline(versionList),
  )
  const keysOnPage = new Set(versions.page.map(versionKeyOf))
  const page = [...versions.page, ...reopened.filter((each) => !keysOnPage.has(versionKeyOf(each)))]
  return { page, deleted, next: versions.next, patientsRead: patientsRead + versions.patientsRead }
}

/** Refuses the counts, offsets and sorts that would open every chart. */
function requireListableQuery(reading: RequestReading, query: Query, isHistory: boolean): void {
  const { type, count, offset, sort } = query
  const whyNoCount = isHistory
    ? 'it is a history; follow its next links'
    : whyUncounted(reading, query)
  if (whyNoCount !== undefined && (count === 0 || offset > 0))
    throw tooCostly(`this list cannot be counted or skipped, because ${whyNoCount}`)
  if (sort.length > 1) throw badRequest('a list without a patient takes one _sort')
  const sortable = sortParametersOf(type)
  if (sort.some(({ parameter }) => !sortable.includes(parameter.name)))
    throw notSupported(
      `_sort of a list without a patient must be one of: ${sortable.join(', ')}. ` +
        'Any other order would open every chart',
    )
}

/** Fills the page that the cursor or the offset names. */
async function fillRequested(
  list: List,
  charts: readonly Chart[] | undefined,
): Promise<Filled & Pick<NoticePage, 'deleted'>> {
  const { count, offset } = list.query
  if (count === 0) return { page: [], deleted: [], next: undefined, patientsRead: 0 }
  const startsAtOffset = list.after === undefined && offset > 0
  const after = startsAtOffset ? await positionAtOffset(list) : list.after
  return fillAfterNotices({ ...list, after }, charts)
}

/**
 * Gives the total if the request asks for it, or warns why there is none. Later pages repeat
 * `firstPageTotal`.
 */
async function requestedTotal(
  list: List,
  { params }: PageRequest,
  firstPageTotal: number | undefined,
): Promise<number | undefined> {
  const { reading, query, isHistory } = list
  const isAsked = query.count === 0 || params.has('_total')
  if (isHistory || !isAsked || !query.hasTotal) return undefined
  const whyNoCount = whyUncounted(reading, query)
  const isCountable = whyNoCount === undefined
  const isLaterPage = list.after !== undefined && query.count > 0
  if (isCountable && isLaterPage) return firstPageTotal
  const total = isCountable ? await countMatches(list) : undefined
  if (total !== undefined) return total
  const message = `this list has no total, because ${whyNoCount ?? TOO_MANY_TO_COUNT}`
  if (query.count === 0) throw tooCostly(message)
  reading.warn('too-costly', message)
  return undefined
}

interface ListCursor {
  readonly snapshot: Snapshot
  readonly after: SortKey | undefined
  /** The total of the first page, which later pages repeat. */
  readonly total: number | undefined
}

/**
 * Reads the request's cursor, which is `[height, timeMs, ...position]`, after `[TOTAL, number]` if
 * there is a total. A first page has none, and starts at the newest block.
 */
function decodeCursor(
  cursor: SortKey | undefined,
  newest: Snapshot,
  isHistory: boolean,
): ListCursor {
  const parts = cursor ?? []
  const total = parts[0] === TOTAL ? Number(parts[1]) : undefined
  const [height = newest.height, timeMs = newest.timeMs, ...position] =
    total === undefined ? parts : parts.slice(2)
  const snapshot = { height: Number(height), timeMs: Number(timeMs) }
  const isRecent = isHistory || newest.timeMs - snapshot.timeMs <= TIMELINE_LIMITS.pastMs
  if (!(isRecent && snapshot.height <= newest.height))
    throw badRequest('_cursor is too old; repeat the search')
  return { snapshot, after: cursor === undefined ? undefined : position, total }
}

function encodeCursor({ snapshot, after, total }: ListCursor): SortKey | undefined {
  if (after === undefined) return undefined
  const position = [snapshot.height, snapshot.timeMs, ...after]
  return total === undefined ? position : [TOTAL, total, ...position]
}

/** Finds a list's requested page, and charges the allowance. Its matches are not linked yet. */
export async function listPage(
  reading: RequestReading,
  request: PageRequest,
  asked: Query,
  isHistory = false,
): Promise<ListPage> {
  requireListableQuery(reading, asked, isHistory)
  requireNetworkFor(reading.context, 'a list across patients')
  const { context, caller } = reading
  const { type } = asked
  // A list of providers or for one patient's token is in known charts. Others use the timeline.
  const charts = PROVIDER_TYPES.includes(type) ? reading.institutionCharts : reading.confined
  // A list that reads Patients is charged to the caller's allowance. An include or a chain can read
  // each match's Patient, so it is charged too.
  const namesPatients = type === 'Patient' || asked.includes.length + asked.joins.length > 0
  const isCharged = namesPatients && !charts
  const allowance = isCharged ? context.service(SearchAllowance) : undefined
  const countMax = request.params.has('_count') ? PATIENTS_OPENED.max : PATIENTS_OPENED.usual
  const query =
    isCharged && type === 'Patient' ? { ...asked, count: Math.min(asked.count, countMax) } : asked

  const { newest, subjects } = await fetchListStart(reading)
  const { snapshot, after, total: firstPageTotal } = decodeCursor(request.after, newest, isHistory)
  const parameters = await parametersOf(type)
  const list = { reading, query, parameters, isHistory, snapshot, after, subjects }
  const { id } = caller.grant.profile
  // A full page is paid for in advance, so that parallel lists cannot outrun the limit.
  allowance?.admit(id)
  const reservedMs = (isScan(query) ? WORK_LIMITS.scan.charts : query.count) * COST_MS.patient
  allowance?.charge(id, reservedMs)
  const { page, deleted, next, patientsRead } = await fillRequested(list, charts).finally(() =>
    allowance?.charge(id, -reservedMs),
  )
  allowance?.charge(id, patientsRead * COST_MS.patient)
  const isOnlyPage = !after && !next && query.count > 0 && query.offset === 0
  const total = isOnlyPage
    ? page.length + deleted.length
    : await requestedTotal(list, request, firstPageTotal)
  // A caller who has been shut out must get a refusal, not an answer that looks complete.
  if (next === undefined) await caller.recheck()
  if (!charts && !after && (await hasUnlistedRecords(reading)))
    reading.warn('suppressed', UNLISTED_MESSAGE)
  return {
    page,
    deleted,
    next: encodeCursor({ snapshot, after: next, total }),
    total,
    // A later block may have the same time, but never an earlier one, so the list is complete only
    // up to the millisecond before.
    watermark: new Date(snapshot.timeMs - 1).toISOString(),
  }
}
