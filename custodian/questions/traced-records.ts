/** Finds the traces of the records that the reader of a question may open. */
import { choosePage, type Listed, type Page } from '../../clinical/evidence/page.ts'
import type { PageQuestion } from '../../clinical/evidence/page.ts'
import type { ChartEntry } from '../../primitives/calls/charts/chart-log.ts'
import type { Indexed } from '../candidates/candidate-index.ts'
import type { Facts } from '../candidates/facts.ts'
import type { TracedEntry } from '../candidates/summary-records.ts'

export type TracedRecord = TracedEntry & Listed & Pick<Facts, 'type' | 'mayBeFile'>
/** Returns those of some entries that the reader may open. */
export type Permitted = (entries: readonly ChartEntry[]) => Promise<ChartEntry[]>

/** After a round that met withheld records, the next looks this many times as far ahead. */
const AHEAD_GROWTH = 8

/**
 * Drops the withheld records, apart from those that no summary reads. Each message's original is one
 * of those, and takes a verdict of its own. Undefined if a permitted record has no trace.
 */
export async function withoutWithheldClinical(
  all: readonly Indexed[],
  permitted: Permitted,
): Promise<TracedRecord[] | undefined> {
  const isUnread = ({ facts }: Indexed): boolean => facts?.trace?.role === 'unread'
  const open = new Set(
    await permitted(all.filter((each) => !isUnread(each)).map(({ entry }) => entry)),
  )
  const records: TracedRecord[] = []
  for (const each of all) {
    const { entry, facts } = each
    if (!isUnread(each) && !open.has(entry)) continue
    if (!facts?.trace) return undefined
    const { trace, type, mayBeFile, timeMs } = facts
    records.push({ entry, timeMs, trace, type, mayBeFile })
  }
  return records
}

/**
 * Chooses the page that the permitted records alone give, from a result of `withoutWithheldClinical`.
 * It asks for verdicts on what the page rests on, and chooses again without the withheld records,
 * until it rests on none.
 */
export async function permittedPage<T extends TracedEntry & Listed>(
  records: readonly T[],
  question: PageQuestion<T>,
  permitted: Permitted,
): Promise<Page<T>> {
  const judged = new Set<T>()
  const withheld = new Set<T>()
  /** Returns whether the reader may open them all. */
  async function judge(some: readonly T[]): Promise<boolean> {
    const due = [...new Set(some)].filter((one) => one.trace.role === 'unread' && !judged.has(one))
    if (due.length === 0) return true
    const open = new Set(await permitted(due.map(({ entry }) => entry)))
    for (const one of due) {
      judged.add(one)
      if (!open.has(one.entry)) withheld.add(one)
    }
    return open.size === due.length
  }
  const basisOf = (page: Page<T>): T[] => [...page.records, ...(page.next ? [page.next] : [])]
  const isLeft = (one: T): boolean => !withheld.has(one)
  await judge(question.like ?? [])
  const asked = { ...question, like: question.like?.filter(isLeft) }
  for (let ahead = Math.max(1, question.count); ;) {
    const page = choosePage(records.filter(isLeft), asked)
    if (await judge(basisOf(page))) return page
    ahead *= AHEAD_GROWTH
    await judge(basisOf(choosePage(records.filter(isLeft), { ...asked, count: ahead })))
  }
}
