/** `Patient/ID/$everything`: a chart, with the provider resources that it cites. */
import { equalBytes, toHex } from '../../../primitives/bytes.ts'
import { PAGE_LIMITS } from '../../../primitives/calls/charts/chart-requests.ts'
import { requireScope } from '../../auth/caller.ts'
import { badRequest, notFound } from '../../core/refusal.ts'
import type { FhirJson } from '../json.ts'
import { locate } from '../locate.ts'
import type { Chart } from '../read/chart.ts'
import { certainTypeOf, type Row } from '../read/listing.ts'
import { withMergeLinks } from '../read/merged.ts'
import { collect } from '../read/permits.ts'
import { PROVIDER_TYPES, type RequestReading } from '../read/reading.ts'
import { updatedMs, type Served } from '../read/served.ts'
import { entryOf, MATCH, PageRequest } from '../search/bundle.ts'
import { cacheBodyResults, openPage, type RowHit } from '../search/hits.ts'
import { parseWantedRange } from '../search/matching.ts'
import type { SortKey } from '../search/paging.ts'
import { SERVED_TYPES } from '../search/parameters.ts'
import { refuseOtherParameters, parseCount } from '../search/query.ts'
import { parseCareRange } from './care-dates.ts'
import { CareRecords } from './care-records.ts'
import { joinHospitals } from './hospitals.ts'

export const EVERYTHING_COUNT_MAX = 50_000
/** The parameters that ask for the patient's charts at other hospitals too. */
export const JOIN_PARAMETERS = ['hospitals', 'patient']
/**
 * The sort key of cited providers, which comes after every type. What a chart cites is known only
 * once all of it was read.
 */
const CITED_LAST = '~'
/** The sort key of the Patient, which comes before every type. */
const PATIENT_FIRST = ''
/** A sort key without a time has the type and the id. */
const UNTIMED_KEY_LENGTH = 2

/** Whether a selected record is the Patient. */
export const isPatientHit = ({ key }: RowHit): boolean => key[0] === PATIENT_FIRST

export interface EverythingOptions {
  readonly types?: readonly string[] | undefined
  /** An instant, or ms. Keeps what was stored then or later, and what has no known time. */
  readonly since?: string | number | undefined
  /** Keeps the chart's records with these ids, and the provider resources that they cite. */
  readonly only?: ReadonlySet<string> | undefined
}

/** Reads `_since` as ms. Without it, the result is 0, which keeps everything. */
function parseSince(since: EverythingOptions['since']): number {
  const ms = typeof since === 'string' ? parseWantedRange(since)?.start : (since ?? 0)
  if (ms === undefined) throw badRequest('_since must be an instant, such as 2024-03-09T08:00:00Z')
  return ms
}

/** The time of a record in format 1, as `updatedMs` gives it. `_since` keeps such a record. */
const UNKNOWN_TIME = 0

interface TypeAndTime {
  readonly type: string
  readonly timeMs: number
}

const typeAndTime = (served: Served): TypeAndTime => ({
  type: served.type,
  timeMs: updatedMs(served),
})

/**
 * Finds each row's type and time, and drops all Patients but the newest. It opens the bodies whose
 * descriptors do not tell the type.
 */
async function classifyRows(
  chart: Chart,
  rows: readonly Row[],
): Promise<(TypeAndTime & { row: Row })[]> {
  const opened = await chart.memo<TypeAndTime>('kinds')
  const uncertain = rows.filter((row) => certainTypeOf(row) === undefined)
  await cacheBodyResults(chart, uncertain, opened, async () => typeAndTime)
  const all = rows.flatMap((row) => {
    const fromBody = opened.get(row)
    const type = fromBody?.type ?? certainTypeOf(row)
    const timeMs = fromBody?.timeMs ?? row.timeMs ?? UNKNOWN_TIME
    return type === undefined ? [] : { row, type, timeMs }
  })
  const [patient] = all
    .filter(({ type }) => type === 'Patient')
    .sort((a, b) => b.timeMs - a.timeMs || Buffer.compare(a.row.record, b.row.record))
  return all.filter((each) => each.type !== 'Patient' || each === patient)
}

interface Selection {
  /** The chart's own records, with the Patient first. */
  readonly hits: readonly RowHit[]
  /** Whether `cited` costs at most about one decision. */
  readonly isSmall: boolean
  /** Links opened hits, and returns those that are still wanted. */
  finish(opened: readonly Served[]): Promise<Served[]>
  /**
   * Returns the cited providers. To find them, it reads the records that `finish` has not seen in
   * this read session.
   */
  cited(): Promise<Served[]>
}

/**
 * Selects the wanted records of one account. Returns undefined if the caller may see nothing of it.
 */
async function select(
  reading: RequestReading,
  subject: Uint8Array,
  { types, since, only }: EverythingOptions,
  { count, isFirstPage } = { count: Infinity, isFirstPage: true },
): Promise<Selection | undefined> {
  const sinceMs = parseSince(since)
  const chart = reading.chart(subject)
  const isVisible = ({ type }: Pick<TypeAndTime, 'type'>): boolean =>
    reading.caller.scopes.allows(type, 'r')
  const isWantedType = (type: string): boolean =>
    isVisible({ type }) && (types?.includes(type) ?? true)
  const isWanted = ({ type, timeMs }: TypeAndTime): boolean =>
    isWantedType(type) && (timeMs === UNKNOWN_TIME || timeMs >= sinceMs)
  const wantedTypes = SERVED_TYPES.filter(isWantedType)
  // The audit trail should show no more than the caller gets, so only the wanted types are opened.
  // But any record may cite a provider, so a request that names a provider type needs the whole
  // chart.
  const hasProviders = PROVIDER_TYPES.some((type) => wantedTypes.includes(type))
  const needsWholeChart =
    wantedTypes.length === SERVED_TYPES.length || (hasProviders && types !== undefined)
  const listing = await chart.listing(needsWholeChart ? count : 0)
  const rows = needsWholeChart ? listing.rows : listing.ofTypes(wantedTypes)
  const visible = (await classifyRows(chart, rows)).filter(isVisible)
  const seesAnyRecord =
    visible.length > 0 || listing.rows.some((row) => isVisible(chart.targetOf(row)))
  if (!seesAnyRecord && chart.missing.size === 0) return undefined

  const selected = only ? visible.filter(({ row }) => only.has(row.id)) : visible
  const citingRows = hasProviders ? selected.map(({ row }) => row) : []
  const citations = await chart.memo<readonly string[]>('citations', isFirstPage)
  return {
    hits: selected.filter(isWanted).map(({ row, type }) => ({
      key: [type === 'Patient' ? PATIENT_FIRST : type, row.id],
      chart,
      row,
    })),
    isSmall: citingRows.length <= PAGE_LIMITS.entriesMax,
    async finish(opened) {
      await reading.link(opened)
      for (const each of opened)
        citations.set(listing.byId.get(toHex(each.record))!, reading.citedBy(each))
      return opened.filter((each) => isWanted(typeAndTime(each)))
    },
    async cited() {
      await cacheBodyResults(chart, citingRows, citations, async (batch) => {
        await reading.link(batch)
        return (served) => reading.citedBy(served)
      })
      const found = await reading.providerRecords(
        citingRows.flatMap((row) => citations.get(row) ?? []),
      )
      return found.filter((each) => isWanted(typeAndTime(each)))
    },
  }
}

/** As `select`, over all accounts of the patient, with one Patient. */
export async function selectMerged(
  reading: RequestReading,
  subject: Uint8Array,
  options: EverythingOptions,
  paging?: { count: number; isFirstPage: boolean },
): Promise<Selection | undefined> {
  const charts = await reading.chartsOf(subject)
  const selectionByChart = await Promise.all(
    charts.map((chart) => select(reading, chart.subject, options, paging)),
  )
  const selections = selectionByChart.filter((each) => each !== undefined)
  if (charts.length === 1 || selections.length === 0) return selections[0]
  const hits = selections.flatMap((each) => each.hits)
  const patient = hits.find(isPatientHit)
  return {
    hits: hits.filter((hit) => !isPatientHit(hit) || hit === patient),
    isSmall: selections.every(({ isSmall }) => isSmall),
    async finish(opened) {
      const finished = charts.map(
        async (chart, at) =>
          selectionByChart[at]?.finish(
            opened.filter((each) => equalBytes(each.subject, chart.subject)),
          ) ?? [],
      )
      const stillWanted = new Set((await Promise.all(finished)).flat())
      const page = opened.filter((each) => stillWanted.has(each))
      if (page[0]?.type !== 'Patient') return page
      const joined = await reading.patient(charts[0]!.subject)
      if (!joined) return page
      await reading.link([joined])
      return page.with(0, joined)
    },
    async cited() {
      const all = (await Promise.all(selections.map((each) => each.cited()))).flat()
      return [...new Map(all.map((each) => [each.id, each])).values()]
    },
  }
}

/**
 * Yields one account's records in batches of bounded size, with their references resolved, and then
 * the providers that they cite. It yields nothing if the chart is withheld.
 */
export async function* streamEverything(
  reading: RequestReading,
  subject: Uint8Array,
  options: EverythingOptions,
): AsyncGenerator<Served[]> {
  const selection = await select(reading, subject, options)
  if (selection === undefined) return
  const rows = selection.hits.map(({ row }) => row)
  const charts = await reading.chartsOf(subject)
  for await (const batch of reading.chart(subject).open(rows))
    yield selection.finish(batch.map((each) => withMergeLinks(each, charts)))
  yield selection.cited()
}

/** Collects all of `streamEverything` in memory. */
export function collectEverything(
  reading: RequestReading,
  subject: Uint8Array,
  options: EverythingOptions,
): Promise<Served[]> {
  return collect(streamEverything(reading, subject, options))
}

/**
 * Gives a large chart's hits sort keys by time, so that records that were stored together share a
 * page. Ids are random, so a page in their order would open every pack. The first page chooses the
 * order, and the cursor's length tells the later ones.
 */
function inPageOrder(hits: readonly RowHit[], after: SortKey | undefined): readonly RowHit[] {
  const isLarge = hits.length > PAGE_LIMITS.entriesMax
  const isByTime = after === undefined ? isLarge : after.length > UNTIMED_KEY_LENGTH
  if (!isByTime) return hits
  return hits.map(({ key, chart, row }) => ({
    key: [key[0]!, row.timeMs ?? UNKNOWN_TIME, row.id],
    chart,
    row,
  }))
}

/** Reads `_type`. Undefined means all types. */
function parseTypes(asked: URLSearchParams): string[] | undefined {
  const listed = asked.getAll('_type').flatMap((list) => list.split(',').map((each) => each.trim()))
  if (!listed.every((type) => SERVED_TYPES.includes(type)))
    throw badRequest('_type must list FHIR R4 resource types')
  return listed.length === 0 ? undefined : [...new Set(listed)]
}

/** Answers one page of the operation. The cited providers follow the chart's own records. */
export async function everything(
  reading: RequestReading,
  id: string,
  params: URLSearchParams,
): Promise<FhirJson> {
  requireScope(reading.caller, 'Patient', 'r')
  const request = new PageRequest(reading, `Patient/${id}/$everything`, params)
  const query = request.params
  refuseOtherParameters(query, ['start', 'end', '_type', '_since', '_count', ...JOIN_PARAMETERS])
  const count = parseCount(query.get('_count') ?? `${EVERYTHING_COUNT_MAX}`, EVERYTHING_COUNT_MAX)
  const types = parseTypes(query)
  const range = parseCareRange(query)
  const since = parseSince(query.get('_since') ?? undefined)

  const { subject } = await locate(reading, 'Patient', id)
  const { after } = request
  if (JOIN_PARAMETERS.some((name) => query.has(name))) {
    const joinedPatients = await joinHospitals(reading, subject, query, !after)
    // The link to the next page names them, so that it has the same charts without another lookup.
    for (const each of joinedPatients) query.append('patient', each)
  }
  if (reading.isInstitutionChart(subject)) throw notFound()
  const isFirstPage = after === undefined
  const only =
    range &&
    (await new CareRecords(range, reading).find(subject, types ?? SERVED_TYPES, isFirstPage))
  const options = { types, since, only }
  const selection = await selectMerged(reading, subject, options, { count, isFirstPage })
  // The caller sees nothing of her. That is a 404, unless an outage or a loss may be the cause.
  if (selection === undefined) {
    reading.requireNoOutageOrLoss()
    throw notFound()
  }
  const hits = inPageOrder(selection.hits, after)
  const chartPage = await openPage(hits, [], count, after)
  let page = await selection.finish(chartPage.page)
  let next = chartPage.next
  // The providers are needed on the last page, and otherwise only for the total, if that is cheap.
  const cited = next === undefined || selection.isSmall ? await selection.cited() : undefined
  if (next === undefined && count > 0 && cited?.length) {
    const providerHits = cited.map((served) => ({
      key: [CITED_LAST, served.type, served.id],
      served,
    }))
    const providerPage = await openPage(providerHits, [], count - page.length, after)
    // If the chart's records fill this page, the next one begins with the first provider.
    next = page.length === count ? [CITED_LAST, '', ''] : providerPage.next
    page = page.concat(providerPage.page)
  }
  const entries = page.map((each) => entryOf(reading, each, MATCH))
  const total = cited === undefined ? undefined : hits.length + cited.length
  return request.bundle('searchset', entries, total, next)
}
