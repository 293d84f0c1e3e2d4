/**
 * Builds the first pages of a type's `_history`. They hold notices about records that the caller
 * was served: those that it must now drop, and those that an undo has restored.
 */
import { fromHex } from '../../../primitives/bytes.ts'
import { findNotices, noticeUrl, type Notice } from '../copies/notices.ts'
import type { Chart } from '../read/chart.ts'
import type { Served } from '../read/served.ts'
import { readableCharts } from '../readable.ts'
import { allowedStartRange, LAST_UPDATED } from './list-question.ts'
import type { List } from './list-sources.ts'
import type { SortKey } from './paging.ts'

/** A position among the notices starts with this, and one among the versions with a number or null. */
const NOTICES = 'notices'

export interface NoticePage {
  readonly deleted: readonly Notice[]
  readonly reopened: readonly Served[]
  /** Set if the notices have filled the page. */
  readonly next?: SortKey
}

export const NO_NOTICES: NoticePage = { deleted: [], reopened: [] }

/** Whether the requested page starts among the notices, as a history's first page does. */
export const isAtNotices = ({ isHistory, after }: List): boolean =>
  isHistory && (after === undefined || after[0] === NOTICES)

/**
 * Reads a restored record. It checks the permission first, so that a consent that has ended leaves
 * no denial in the patient's trail.
 */
async function readRestored(
  { reading }: List,
  { subject, record, type }: Notice,
): Promise<Served[]> {
  const { context, caller } = reading
  // The check is skipped for a token for one patient, and for a hospital's provider records.
  if (!reading.confined && !reading.isInstitutionChart(fromHex(subject))) {
    const readable = await readableCharts(context, caller, {
      charts: [{ subject, records: [record] }],
    })
    if (readable.length === 0) return []
  }
  const found = await reading.named([`${type}/${type === 'Patient' ? subject : record}`])
  reading.requireNoOutage()
  return found
}

/**
 * Reads the next page of notices. `charts` confines the notices, for a token that is for one
 * patient.
 */
export async function pageOfNotices(
  list: List,
  charts: readonly Chart[] | undefined,
): Promise<NoticePage> {
  const { reading, query, snapshot, after } = list
  const sinceMs = allowedStartRange(query.filters, LAST_UPDATED).start
  // The cursor is `[NOTICES, chart, URL]` of the last notice. Without one, '' sorts before
  // everything.
  const [, lastChart = '', lastUrl = ''] = after?.map(String) ?? []
  const notices = findNotices(reading.context, reading.caller, {
    height: snapshot.height,
    isRecent: ({ timeMs }) => timeMs >= sinceMs,
    hasType: (type) => type === query.type,
    hasChart: (subject) =>
      subject >= lastChart && (charts?.some(({ hex }) => hex === subject) ?? true),
  })
  const deleted: Notice[] = []
  const reopened: Served[] = []
  for await (const notice of notices) {
    if (notice.subject === lastChart && noticeUrl(notice) <= lastUrl) continue
    if (notice.isGone) deleted.push(notice)
    // A history without `_since` has a restored record among its versions, and needs none here.
    else if (sinceMs > 0) reopened.push(...(await readRestored(list, notice)))
    if (deleted.length + reopened.length === query.count)
      return { deleted, reopened, next: [NOTICES, notice.subject, noticeUrl(notice)] }
  }
  return { deleted, reopened }
}
