/** The first part of a type's history: the records that the caller must drop, or take back after an undo. */
import { fromHex } from '../../../primitives/bytes.ts'
import { findNotices, noticeUrl, type Notice } from '../copies/notices.ts'
import type { Chart } from '../read/chart.ts'
import type { Served } from '../read/served.ts'
import { readableCharts } from '../readable.ts'
import { startsOf, UPDATED } from './list-question.ts'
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

export const isAtNotices = ({ isHistory, after }: List): boolean =>
  isHistory && (after === undefined || after[0] === NOTICES)

/** Asks first, so that a consent that has ended leaves no denial in the patient's trail. */
async function openAgain({ reading }: List, { subject, record, type }: Notice): Promise<Served[]> {
  const { context, caller } = reading
  if (!reading.confined && !reading.isInstitutionChart(fromHex(subject))) {
    const readable = await readableCharts(context, caller, {
      charts: [{ subject, records: [record] }],
    })
    if (readable.length === 0) return []
  }
  const found = await reading.named([`${type}/${type === 'Patient' ? subject : record}`])
  reading.requireSettled()
  return found
}

/** `charts` confines the notices, for a token that is for one patient. */
export async function pageOfNotices(
  list: List,
  charts: readonly Chart[] | undefined,
): Promise<NoticePage> {
  const { reading, query, snapshot, after } = list
  const sinceMs = startsOf(query.filters, UPDATED).start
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
    // A history from the beginning has the record among its versions anyway.
    else if (sinceMs > 0) reopened.push(...(await openAgain(list, notice)))
    if (deleted.length + reopened.length === query.count)
      return { deleted, reopened, next: [NOTICES, notice.subject, noticeUrl(notice)] }
  }
  return { deleted, reopened }
}
