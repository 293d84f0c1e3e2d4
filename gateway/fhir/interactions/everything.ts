/** `Patient/ID/$everything`: a chart, with the directory resources that it cites. */
import { requireScope } from '../../auth/caller.ts'
import { badRequest, notFound } from '../../core/refusal.ts'
import { locate } from '../locate.ts'
import type { FhirJson } from '../json.ts'
import { entryOf, MATCH, PageRequest } from '../search/bundle.ts'
import { parseWantedRange } from '../search/matching.ts'
import { pageOf, type Order } from '../search/paging.ts'
import { SERVED_TYPES } from '../search/parameters.ts'
import { allowOnly, parseCount } from '../search/query.ts'
import { DIRECTORY_TYPES, type Reading } from '../read/reading.ts'
import { updatedMs, type Served } from '../read/served.ts'

export const EVERYTHING_COUNT_MAX = 50_000

export interface EverythingOptions {
  readonly types?: readonly string[] | undefined
  /** An instant, or ms. Keeps what was stored then or later, and what has no known time. */
  readonly since?: string | number | undefined
}

function sinceMsOf(since: EverythingOptions['since']): number {
  const ms = typeof since === 'string' ? parseWantedRange(since)?.start : (since ?? 0)
  if (ms === undefined) throw badRequest('_since must be an instant, such as 2024-03-09T08:00:00Z')
  return ms
}

/** Linked. Undefined if the caller may see nothing of the chart. */
export async function everythingOf(
  reading: Reading,
  subject: Uint8Array,
  { types, since }: EverythingOptions,
): Promise<Served[] | undefined> {
  const sinceMs = sinceMsOf(since)
  const { scopes } = reading.caller
  const chart = reading.chart(subject)
  const isWanted = (type: string): boolean =>
    scopes.allows(type, 'r') && (types === undefined || types.includes(type))
  const wanted = SERVED_TYPES.filter(isWanted)
  // The audit trail should show no more than the caller gets. Citations need the whole chart.
  const hasDirectory = DIRECTORY_TYPES.some(isWanted)
  const isWhole = wanted.length === SERVED_TYPES.length || (hasDirectory && types !== undefined)
  const read = isWhole ? await chart.all() : await chart.ofTypes(wanted)
  const visible = read.filter(({ type }) => scopes.allows(type, 'r'))
  const isKnown =
    visible.length > 0 ||
    (await chart.targets()).some(({ type }) => scopes.allows(type, 'r')) ||
    chart.missing.size > 0
  if (!isKnown) return undefined
  await reading.link(visible)
  const cited = hasDirectory ? await reading.citedDirectory(visible) : []
  return [...visible, ...cited].filter(
    (each) => isWanted(each.type) && (sinceMs === 0 || (updatedMs(each) || Infinity) >= sinceMs),
  )
}

const PATIENT_FIRST: Order<Served> = {
  keyOf: ({ type, id }) => [type === 'Patient' ? '' : type, id],
  descending: [],
}

export async function everything(
  reading: Reading,
  id: string,
  params: URLSearchParams,
): Promise<FhirJson> {
  requireScope(reading.caller, 'Patient', 'r')
  const request = new PageRequest(reading, `Patient/${id}/$everything`, params)
  const asked = request.params
  allowOnly(asked, ['_type', '_since', '_count'])
  const count = parseCount(asked.get('_count') ?? `${EVERYTHING_COUNT_MAX}`, EVERYTHING_COUNT_MAX)
  const listed = asked.getAll('_type').flatMap((list) => list.split(',').map((each) => each.trim()))
  if (!listed.every((type) => SERVED_TYPES.includes(type)))
    throw badRequest('_type must list FHIR R4 resource types')
  const types = listed.length === 0 ? undefined : [...new Set(listed)]

  const { subject } = await locate(reading, 'Patient', id)
  const all = reading.isDirectory(subject)
    ? undefined
    : await everythingOf(reading, subject, { types, since: asked.get('_since') ?? undefined })
  if (all === undefined) throw notFound()
  const { page, next } = pageOf(all, PATIENT_FIRST, count, request.after)
  const entries = page.map((each) => entryOf(reading, each, MATCH))
  return request.bundle('searchset', entries, all.length, next)
}
