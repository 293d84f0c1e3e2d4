/**
 * Fills one page of a search across patients. It opens and tests candidate versions in order,
 * within the limits of list-work.ts.
 *
 * A page's work is the records, bytes and charts that it has opened, and is spent once it reaches a
 * limit. A scan is a list with a filter that the custodian's index cannot apply.
 */
import { toHex } from '../../../primitives/bytes.ts'
import { tooCostly, unavailable } from '../read/permits.ts'
import type { Served } from '../read/served.ts'
import { keepMatches } from './filter.ts'
import type { Page } from './hits.ts'
import { openListed, versionKeyOf } from './list-open.ts'
import type { Listed } from './list-permitted.ts'
import { isPoll, isScan } from './list-question.ts'
import type { List } from './list-sources.ts'
import { ListWork, PAGE_PACE, startDeadline, WORK_LIMITS, type Item } from './list-work.ts'

/** If more charts than this cannot be read, the page fails instead of trying every patient. */
const FAILED_CHARTS_MAX = 8

export interface Filled extends Page {
  /** The patients whose records were tested for the page. */
  readonly patientsRead: number
}

interface Visible extends Item, Pick<Listed, 'position'> {
  /** Undefined if the record fails a filter. Its joins are not tested yet. */
  readonly candidate: Served | undefined
}

const itemOf = ({ subject, size = 0 }: Served): Item => ({ subject, bytes: size })

/**
 * Opens candidates, and hands out those that the caller may see. The size of a group never depends
 * on withheld versions, so it reveals nothing about them.
 */
class VisibleVersions {
  readonly #list: List
  readonly #source: AsyncIterator<Listed[], void>
  readonly #checkDeadline = startDeadline()
  readonly #outOfScope = new ListWork(WORK_LIMITS.outOfScope)
  readonly #unindexedCharts = new Set<string>()
  readonly #failedCharts = new Set<string>()
  /** The versions that are open and visible, and have not been taken. */
  readonly #ready: Visible[] = []
  /** The versions from the source that are not open yet. */
  #unopened: Listed[] = []

  constructor(list: List, source: AsyncIterator<Listed[], void>) {
    this.#list = list
    this.#source = source
  }

  /** Takes up to `wanted` versions for which `work` has room. There are none at the list's end. */
  async take(wanted: number, work: ListWork): Promise<Visible[]> {
    this.#checkDeadline()
    while (this.#ready.length < wanted) {
      const workWithReady = work.with(this.#ready)
      if (workWithReady.isSpent) break
      const next = await this.#peek(wanted - this.#ready.length + this.#outOfScope.records)
      if (next.length === 0) break
      if (this.#outOfScope.isSpent)
        throw tooCostly(
          "too many records are outside the token's scopes; name a patient, or narrow the list by _lastUpdated",
        )
      this.#checkDeadline()
      await this.#open(this.#unopened.splice(0, workWithReady.roomFor(next)))
    }
    const newChartsMax = this.#list.query.joins.length > 0 ? PAGE_PACE.joinedCharts : Infinity
    const count = work.roomFor(this.#ready.slice(0, wanted), newChartsMax)
    return this.#ready.splice(0, count)
  }

  /** Refills `#unopened` from the source, and returns its first versions without taking them. */
  async #peek(count: number): Promise<Listed[]> {
    while (this.#unopened.length < count) {
      const { done, value } = await this.#source.next()
      if (done) break
      this.#unopened = this.#unopened.concat(value)
    }
    return this.#unopened.slice(0, count)
  }

  /** Opens versions, and adds the visible ones to `#ready`. It throws if too many charts fail. */
  async #open(versions: readonly Listed[]): Promise<void> {
    const { reading, query } = this.#list
    for (const { subject, isUnopened } of versions)
      if (isUnopened) this.#unindexedCharts.add(toHex(subject))
    if (this.#unindexedCharts.size > FAILED_CHARTS_MAX)
      throw unavailable('the custodian has not indexed them yet')
    const unjoined = { ...this.#list, query: { ...query, joins: [] } }
    const { opened, matches } = await openListed(unjoined, versions)
    for (const each of versions) {
      const key = versionKeyOf(each)
      const served = opened.get(key)
      // `isUnsettled`: a permitted record of the chart did not open, and may at the next try. In
      // any other chart, a version that did not open counts as outside the token's scopes.
      const { hex, isUnsettled } = reading.chart(each.subject)
      if (isUnsettled) this.#failedCharts.add(hex)
      if (served)
        this.#ready.push({
          ...itemOf(served),
          position: each.position,
          candidate: matches.get(key),
        })
      else if (!isUnsettled) this.#outOfScope.add(each)
    }
    // A poller reads no warning, and would move past what did not open, so its page fails instead.
    if (isPoll(query) || this.#failedCharts.size > FAILED_CHARTS_MAX) reading.requireNoOutage()
  }
}

/** Applies chains and `_has`. `joined` has the permitted records at their other ends. */
async function testJoins(
  { reading, query, parameters }: List,
  group: readonly Visible[],
): Promise<{ readonly matches: ReadonlySet<Served>; readonly joined: readonly Item[] }> {
  const batches: Item[][] = []
  const candidates = group.flatMap(({ candidate }) => candidate ?? [])
  const matches = await keepMatches(
    reading,
    candidates,
    { ...query, filters: [] },
    parameters,
    (batch) => batches.push(batch.map(itemOf)),
  )
  if (isPoll(query)) reading.requireNoOutage()
  return { matches: new Set(matches), joined: batches.flat() }
}

/** Tests versions in the list's order, until the page is full, its work is spent or the list ends. */
export async function fill(list: List, source: AsyncIterator<Listed[], void>): Promise<Filled> {
  const { reading, query } = list
  const versions = new VisibleVersions(list, source)
  const scans = isScan(query)
  const work = new ListWork(scans ? WORK_LIMITS.scan : WORK_LIMITS.indexed)
  const page: Served[] = []
  const endAt = (next: Page['next']): Filled => {
    // An outage must not look like an empty page.
    if (page.length === 0) reading.requireNoOutage()
    return { page, next, patientsRead: work.charts }
  }
  // A scan's batches grow with its misses, or a rare match would cost a decision for each record.
  let misses = 0
  for (;;) {
    const group = await versions.take(query.count - page.length + misses, work)
    if (group.length === 0) return endAt(undefined)
    const { matches, joined } = await testJoins(list, group)
    for (const each of group) {
      work.add(each)
      if (each.candidate && matches.has(each.candidate)) page.push(each.candidate)
      else if (scans) misses += 1
      if (page.length === query.count) return endAt(each.position)
    }
    for (const each of joined) work.add(each)
    if (work.isSpent) return endAt(group.at(-1)!.position)
  }
}
