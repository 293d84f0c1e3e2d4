/**
 * Finds the records of a range of care dates. Only what the caller may read has a say, so a
 * withheld record neither brings another one in nor keeps it out.
 */
import { valuesAt } from '../../../interop/fhir/json.ts'
import type { Chart } from '../read/chart.ts'
import { certainTypeOf, type Row } from '../read/listing.ts'
import { PROVIDER_TYPES, type RequestReading } from '../read/reading.ts'
import { attachmentsIn, type Names } from '../../../interop/fhir/record-references.ts'
import type { Served } from '../read/served.ts'
import { outlineOf } from '../search/described.ts'
import { cacheBodyResults } from '../search/hits.ts'
import { SERVED_TYPES } from '../search/parameters.ts'
import { careDatesOf, type CareRange } from './care-dates.ts'

/** The types that record no care, and come with the records that cite them. */
const SUPPORTING_TYPES = ['Binary', 'Medication', 'Substance', ...PROVIDER_TYPES]
/**
 * The references that date a record without a date of its own: its visit, or a Provenance's
 * targets.
 */
const ANCHORS = ['encounter', 'context', 'context.encounter', 'target']
/** How many such references are followed: from a Provenance to its target, and on to the visit. */
const ANCHOR_DEPTH = 2

/** What is needed of a record to place it in time. `anchors` and `cited` hold record ids. */
interface Dating {
  readonly type: string
  /** Undefined if it has no date of its own. */
  readonly isInRange: boolean | undefined
  readonly anchors: readonly string[]
  readonly cited: readonly string[]
}

interface ChartRows {
  readonly chart: Chart
  /** Those that the scopes may cover, by id. */
  readonly rows: ReadonlyMap<string, Row>
  /** The datings that this or an earlier page has read. */
  readonly datingCache: WeakMap<Row, Dating>
}

const isSupporting = (type: string | undefined): boolean =>
  type !== undefined && SUPPORTING_TYPES.includes(type)

/** The ledger id in `Type/id`. Empty, which names no record, if there is none. */
const idIn = (name: string): string => /\/([0-9a-f]{64})\b/.exec(name)?.[1] ?? ''

/**
 * Selects the records for one request. References may lead from one of the patient's accounts to
 * another.
 */
export class CareRecords {
  readonly #range: CareRange
  readonly #reading: RequestReading
  readonly #sources: ChartRows[] = []
  readonly #datings = new Map<string, Dating>()

  constructor(range: CareRange, reading: RequestReading) {
    this.#range = range
    this.#reading = reading
  }

  /**
   * Returns the ids of the records of these types that lie in the range. It may include other
   * types.
   */
  async find(
    subject: Uint8Array,
    types: readonly string[],
    isFirstPage: boolean,
  ): Promise<ReadonlySet<string>> {
    const visible = SERVED_TYPES.filter((type) => this.#isVisible(type))
    // Any record may cite a supporting one.
    const needsAll = types.some((type) => SUPPORTING_TYPES.includes(type))
    const asked = visible.filter((type) => needsAll || types.includes(type))
    const lists = (await this.#reading.chartsOf(subject)).map(async (chart) => {
      const listing = await chart.listing()
      const rows = new Map(listing.ofTypes(visible).map((row) => [row.id, row]))
      const datingCache = await chart.memo<Dating>(`care ${this.#range.name}`, isFirstPage)
      this.#sources.push({ chart, rows, datingCache })
      return listing.ofTypes(asked).filter((row) => !isSupporting(certainTypeOf(row)))
    })
    const ids = (await Promise.all(lists)).flat().map(({ id }) => id)
    let nextIds = ids
    for (let depth = 0; depth <= ANCHOR_DEPTH; depth++) {
      await this.#loadDatings(nextIds)
      nextIds = nextIds.flatMap((id) => this.#datings.get(id)?.anchors ?? [])
    }
    const found = new Set(ids.filter((id) => this.#isInRange(id, ANCHOR_DEPTH)))
    return needsAll ? this.#withSupporting(found) : found
  }

  #isVisible(type: string): boolean {
    return this.#reading.caller.scopes.allows(type, 'r')
  }

  /**
   * Whether a record or one of its anchors lies in the range. What cannot be placed in time is
   * kept.
   */
  #isInRange(id: string, depth: number): boolean {
    const dating = this.#datings.get(id)
    if (dating === undefined || SUPPORTING_TYPES.includes(dating.type)) return false
    if (dating.isInRange !== undefined) return dating.isInRange
    const anchors = depth === 0 ? [] : dating.anchors.filter((each) => this.#datings.has(each))
    return anchors.length === 0 || anchors.some((each) => this.#isInRange(each, depth - 1))
  }

  /** Returns the ids with those of the supporting records that they cite, directly or not. */
  async #withSupporting(ids: ReadonlySet<string>): Promise<Set<string>> {
    const found = new Set(ids)
    for (let nextIds = [...found]; nextIds.length > 0;) {
      // A Provenance names all that came in one delivery, whatever its dates, so anchors bring
      // nothing in.
      const cited = nextIds.flatMap((id) => {
        const dating = this.#datings.get(id)!
        const anchors = new Set(dating.anchors)
        return dating.cited.filter((each) => !anchors.has(each))
      })
      await this.#loadDatings(cited)
      nextIds = [...new Set(cited)].filter(
        (id) => !found.has(id) && isSupporting(this.#datings.get(id)?.type),
      )
      for (const id of nextIds) found.add(id)
    }
    return found
  }

  /**
   * Reads the dates and references of records into `#datings`. A record that does not open gets no
   * dating, and the response warns of it.
   */
  async #loadDatings(ids: readonly string[]): Promise<void> {
    const undatedIds = [...new Set(ids)].filter((id) => !this.#datings.has(id))
    const reads = this.#sources.map(async ({ chart, rows, datingCache }) => {
      const chartRows = undatedIds.flatMap((id) => rows.get(id) ?? [])
      for (const row of chartRows)
        if (!datingCache.has(row) && this.#isResultOutside(row))
          datingCache.set(row, { type: 'Observation', isInRange: false, anchors: [], cited: [] })
      await cacheBodyResults(chart, chartRows, datingCache, async (batch) => {
        await this.#reading.link(batch)
        const names = await chart.names()
        return (served) => this.#datingOf(served, names)
      })
      for (const row of chartRows) {
        const dating = datingCache.get(row)
        if (dating !== undefined && this.#isVisible(dating.type)) this.#datings.set(row.id, dating)
      }
    })
    await Promise.all(reads)
  }

  /**
   * Whether an Observation's descriptor puts it outside the range, which spares opening most of a
   * chart.
   */
  #isResultOutside(row: Row): boolean {
    if (certainTypeOf(row) !== 'Observation') return false
    const date = outlineOf(row)?.json['effectiveDateTime']
    return typeof date === 'string' && !this.#range.overlaps([date])
  }

  /** Tests a linked record's own dates, and lists its references unless it is out of range. */
  #datingOf(served: Served, names: Names): Dating {
    const { type, json, date, target } = served
    const dates = type === 'Provenance' ? [] : careDatesOf(json, Date.now())
    // A file that is not FHIR has its date only in its descriptor.
    if (dates.length === 0 && type === 'DocumentReference' && date) dates.push(date)
    const isInRange = dates.length > 0 ? this.#range.overlaps(dates) : undefined
    if (isInRange === false) return { type, isInRange, anchors: [], cited: [] }
    const links = this.#reading.linksOf(served)
    // Only a record without a date of its own needs its anchors.
    const anchors = (isInRange ? [] : ANCHORS)
      .flatMap((path) => valuesAt(json, path))
      .flatMap((each) => links.get(each as object) ?? [])
    const withBinaries = true
    const files = attachmentsIn(json, withBinaries).map(
      ({ reference }) => names.find(reference, target.fullUrl)?.id ?? idIn(reference),
    )
    const cited = [...links.values()].map(idIn).concat(files)
    return { type, isInRange, anchors: anchors.map(idIn), cited }
  }
}
