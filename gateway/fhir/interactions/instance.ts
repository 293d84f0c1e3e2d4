/** Reads versions: a resource's newest, an earlier one, or the history of a resource or a type. */
import { fromHex } from '../../../primitives/bytes.ts'
import { errorCode } from '../../../primitives/error.ts'
import { RECORD_LOST } from '../../../primitives/custody/pack-fault.ts'
import { requireScope } from '../../auth/caller.ts'
import { badRequest, notFound, Refusal } from '../../core/refusal.ts'
import { noticeUrl, type Notice } from '../copies/notices.ts'
import { hasDeleted } from '../deletions.ts'
import { baseUrlOf, informed } from '../http.ts'
import { listPage } from '../search/list-page.ts'
import { locate } from '../locate.ts'
import type { FhirJson } from '../json.ts'
import { PageRequest, urlOf } from '../search/bundle.ts'
import { parseWantedRange } from '../search/matching.ts'
import { parametersOf } from '../search/parameters.ts'
import { refuseOtherParameters, parseCount, parseQuery } from '../search/query.ts'
import { readConsentsById } from '../read/consents.ts'
import { NEWEST_VERSION } from '../read/permits.ts'
import type { RequestReading } from '../read/reading.ts'
import { lastUpdatedOf, updatedMs, type Served } from '../read/served.ts'
import { readProvenancesById } from '../us-core/provenance.ts'
import { Unfiled } from '../unfiled.ts'
import { assembleDocument } from './document.ts'

/** The size of a history's page. Each version costs an access decision. */
export const HISTORY_COUNT = { default: 20, max: 100 } as const

const VERSIONS_AT_ONCE = 10
/** The year that stands for `_since` if the request has none. */
const EARLIEST_YEAR = '0001'

export const etagOf = ({ version }: Served): string => `W/"${version}"`

/**
 * Makes the 404 or 410 for a resource that was not found. Only a caller who knew of it learns that
 * it was deleted.
 */
export async function notFoundOrGone(
  { context, caller }: RequestReading,
  type: string,
  id: string,
): Promise<Refusal> {
  const entry = await context.service(Unfiled).find(caller, type, id)
  // A deleted resource of the catalogue (unfiled.ts) leaves an entry without a text.
  const isGone = entry ? entry.text === undefined : await hasDeleted(context, caller, type, id)
  return isGone ? new Refusal(410, 'GATEWAY_RECORD_CLOSED', 'the resource was deleted') : notFound()
}

/** Reads a version with its references as they are stored. Version 0 is the newest. */
export async function readAsStored(
  reading: RequestReading,
  type: string,
  name: string,
  version: number,
): Promise<Served | undefined> {
  if (type === 'Consent') {
    const [consent] = await readConsentsById(reading, [name])
    if (consent !== undefined) return consent
  }
  if (type === 'Provenance' && version <= 1) {
    const [derived] = await readProvenancesById(reading, [name])
    if (derived !== undefined) return derived
  }
  const unfiled = reading.context.service(Unfiled)
  const entry = await unfiled.find(reading.caller, type, name)
  const wantsNewest = (newest: { version: number }): boolean =>
    version === NEWEST_VERSION || version === newest.version
  if (entry !== undefined)
    return wantsNewest(entry) ? unfiled.serve(reading.caller, entry) : undefined
  const { id, subject } = await locate(reading, type, name)
  if (type === 'Patient') {
    const newest = await reading.patient(subject)
    // A Patient that did not open must not be reported as absent, so an outage or a loss throws.
    if (newest === undefined) reading.requireNoOutageOrLoss()
    if (newest === undefined || wantsNewest(newest)) return newest
    return readFromChart(reading, newest, version)
  }
  return readFromChart(reading, { type, id, subject, record: fromHex(id) }, version)
}

/** Reads a version if it is of this type. A Composition is also served as its document Bundle. */
async function readFromChart(
  reading: RequestReading,
  { type, id, subject, record }: Pick<Served, 'type' | 'id' | 'subject' | 'record'>,
  version: number,
): Promise<Served | undefined> {
  const served = await reading.chart(subject).version(record, version)
  if (
    type === 'Bundle' &&
    served?.type === 'Composition' &&
    reading.caller.scopes.allows(served.type, 'r')
  )
    return assembleDocument(reading, served)
  return served?.type === type ? { ...served, id } : undefined
}

/**
 * Reads a version, and resolves its references. Returns undefined both if it does not exist and if
 * it is withheld. It checks no scope.
 */
export async function readVersion(
  reading: RequestReading,
  type: string,
  id: string,
  version = NEWEST_VERSION,
): Promise<Served | undefined> {
  const served = await readAsStored(reading, type, id, version)
  if (served !== undefined) await reading.link([served])
  return served
}

/** Reads the permitted ones of these versions, and warns of each that is lost. */
async function readVersions(
  reading: RequestReading,
  newest: Served,
  versionNumbers: readonly number[],
): Promise<Served[]> {
  const read = async (version: number): Promise<Served | undefined> => {
    if (version === newest.version) return newest
    try {
      return await readFromChart(reading, newest, version)
    } catch (error) {
      if (errorCode(error) !== RECORD_LOST) throw error
      reading.warn(
        'incomplete',
        `version ${version} is missing, and lost for good (${RECORD_LOST})`,
      )
      return undefined
    }
  }
  const versions: (Served | undefined)[] = []
  for (let at = 0; at < versionNumbers.length; at += VERSIONS_AT_ONCE) {
    const batch = await Promise.all(versionNumbers.slice(at, at + VERSIONS_AT_ONCE).map(read))
    versions.push(...batch)
  }
  return versions.filter((each) => each !== undefined)
}

function historyParameters(asked: URLSearchParams): { count: number; sinceMs: number } {
  refuseOtherParameters(asked, ['_count', '_since'])
  const count = parseCount(asked.get('_count') ?? `${HISTORY_COUNT.default}`, HISTORY_COUNT.max)
  const since = parseWantedRange(asked.get('_since') ?? EARLIEST_YEAR)
  if (since === undefined)
    throw badRequest('_since must be an instant, such as 2024-03-09T08:00:00Z')
  return { count, sinceMs: since.start }
}

/** `_since` keeps a version whose time is unknown, for which `updatedMs` gives 0. */
function passesSince(version: Served, sinceMs: number): boolean {
  const timeMs = updatedMs(version)
  return !timeMs || timeMs >= sinceMs
}

const historyEntry = (reading: RequestReading, each: Served): object => ({
  fullUrl: urlOf(reading, each),
  resource: each.json,
  request:
    each.version === 1
      ? { method: 'POST', url: each.type }
      : { method: 'PUT', url: `${each.type}/${each.json['id'] as string}` },
  response: {
    status: each.version === 1 ? '201 Created' : '200 OK',
    etag: etagOf(each),
    lastModified: lastUpdatedOf(each),
    ...(each.writer !== undefined && { outcome: informed(`written by ${each.writer}`) }),
  },
})

const deletionEntry = ({ context }: RequestReading, notice: Notice): object => ({
  fullUrl: `${baseUrlOf(context)}/${noticeUrl(notice)}`,
  request: { method: 'DELETE', url: noticeUrl(notice) },
  response: { status: '204 No Content', lastModified: new Date(notice.timeMs).toISOString() },
})

/** The permitted versions of all records of a type, and the deletions of those that the caller was served. */
export async function typeHistory(
  reading: RequestReading,
  type: string,
  params: URLSearchParams,
): Promise<FhirJson> {
  requireScope(reading.caller, type, 's')
  const request = new PageRequest(reading, `${type}/_history`, params)
  const { count } = historyParameters(request.params)
  const asked = {
    _lastUpdated: `ge${request.params.get('_since') ?? EARLIEST_YEAR}`,
    _sort: '-_lastUpdated',
  }
  const query = parseQuery(type, new URLSearchParams(asked), await parametersOf(type))
  const isHistory = true
  const {
    page,
    deleted = [],
    next,
    total,
    watermark,
  } = await listPage(reading, request, { ...query, count }, isHistory)
  await reading.link(page)
  reading.recordAsServed(page)
  // Deletions and versions are listed together, newest first.
  const timed = [
    ...deleted.map((each) => ({ timeMs: each.timeMs, entry: deletionEntry(reading, each) })),
    ...page.map((each) => ({ timeMs: updatedMs(each), entry: historyEntry(reading, each) })),
  ]
  const entries = timed.sort((a, b) => b.timeMs - a.timeMs).map(({ entry }) => entry)
  return request.bundle('history', entries, total, next, watermark)
}

/**
 * Lists a resource's versions, newest first, without those that are withheld. Only a history that
 * fits one page has a total.
 */
export async function history(
  reading: RequestReading,
  type: string,
  id: string,
  params: URLSearchParams,
): Promise<FhirJson> {
  requireScope(reading.caller, type, 'r')
  const request = new PageRequest(reading, `${type}/${id}/_history`, params)
  const { count, sinceMs } = historyParameters(request.params)

  const newest = await readAsStored(reading, type, id, NEWEST_VERSION)
  if (newest === undefined) throw await notFoundOrGone(reading, type, id)
  // The page counts down from the newest version, or from the one below the cursor.
  const cursorVersion = Number(request.after?.[0] ?? Infinity)
  const firstOnPage = Math.min(newest.version, cursorVersion - 1)
  // What is in no chart has no `size`, and only its newest version.
  const oldestVersion = newest.size === undefined ? newest.version : 1
  const versionNumbers = Array.from(
    { length: Math.min(count, firstOnPage - oldestVersion + 1) },
    (_, at) => firstOnPage - at,
  )
  const opened = await readVersions(reading, newest, versionNumbers)
  const versions = opened.filter((each) => each.type === type)
  const page = versions.filter((each) => passesSince(each, sinceMs))
  await reading.link(page)
  reading.recordAsServed(page)
  const entries = page.map((each) => historyEntry(reading, each))
  // There is a next page if older versions exist, and `_since` has cut none off this one. That
  // reveals nothing of withheld versions, since the newest number tells how many there are anyway.
  const lastOnPage = versionNumbers.at(-1) ?? 1
  const hasMore = lastOnPage > oldestVersion && page.length === versions.length
  const isOnlyPage = request.after === undefined && !hasMore && count > 0
  const total = isOnlyPage ? page.length : undefined
  return request.bundle('history', entries, total, hasMore ? [lastOnPage] : undefined)
}
