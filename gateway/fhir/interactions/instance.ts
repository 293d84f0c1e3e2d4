/** Reads versions: a resource's newest, an earlier one, or the history of a resource or a type. */
import { fromHex } from '../../../primitives/bytes.ts'
import { errorCode } from '../../../primitives/error.ts'
import { RECORD_LOST } from '../../../primitives/pack-fault.ts'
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
import { allowOnly, parseCount, parseQuery } from '../search/query.ts'
import { consentsNamed } from '../read/consents.ts'
import type { RequestReading } from '../read/reading.ts'
import { lastUpdatedOf, updatedMs, type Served } from '../read/served.ts'
import { provenancesNamed } from '../us-core/provenance.ts'
import { Unfiled } from '../unfiled.ts'
import { documentOf } from './document.ts'

/** Each version costs a decision. */
export const HISTORY_COUNT = { default: 20, max: 100 } as const

export const etagOf = ({ version }: Served): string => `W/"${version}"`

/** For a resource that was not found. Only a caller who knew of it learns that it was deleted. */
export async function absent(
  { context, caller }: RequestReading,
  type: string,
  id: string,
): Promise<Refusal> {
  const entry = await context.service(Unfiled).find(caller, type, id)
  const isGone = entry ? entry.text === undefined : await hasDeleted(context, caller, type, id)
  return isGone ? new Refusal(410, 'GATEWAY_RECORD_CLOSED', 'the resource was deleted') : notFound()
}

/** Not linked. Version 0 is the newest. */
export async function unlinked(
  reading: RequestReading,
  type: string,
  name: string,
  version: number,
): Promise<Served | undefined> {
  const [consent] = type === 'Consent' ? await consentsNamed(reading, [name]) : []
  if (consent !== undefined) return consent
  const [derived] =
    type === 'Provenance' && version <= 1 ? await provenancesNamed(reading, [name]) : []
  if (derived !== undefined) return derived
  const unfiled = reading.context.service(Unfiled)
  const entry = await unfiled.find(reading.caller, type, name)
  if (entry !== undefined)
    return [0, entry.version].includes(version) ? unfiled.serve(reading.caller, entry) : undefined
  const { id, subject } = await locate(reading, type, name)
  if (type === 'Patient') {
    const newest = await reading.patient(subject)
    if (newest === undefined) reading.requireComplete()
    if (newest === undefined || [0, newest.version].includes(version)) return newest
    return versionOf(reading, newest, version)
  }
  return versionOf(reading, { type, id, subject, record: fromHex(id) }, version)
}

async function versionOf(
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
    return documentOf(reading, served)
  return served?.type === type ? { ...served, id } : undefined
}

/** Undefined both if it does not exist and if it is withheld. It checks no scope. */
export async function readVersion(
  reading: RequestReading,
  type: string,
  id: string,
  version = 0,
): Promise<Served | undefined> {
  const served = await unlinked(reading, type, id, version)
  if (served !== undefined) await reading.link([served])
  return served
}

function historyParameters(asked: URLSearchParams): { count: number; sinceMs: number } {
  allowOnly(asked, ['_count', '_since'])
  const count = parseCount(asked.get('_count') ?? `${HISTORY_COUNT.default}`, HISTORY_COUNT.max)
  const since = parseWantedRange(asked.get('_since') ?? '0001')
  if (since === undefined)
    throw badRequest('_since must be an instant, such as 2024-03-09T08:00:00Z')
  return { count, sinceMs: since.start }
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
    _lastUpdated: `ge${request.params.get('_since') ?? '0001'}`,
    _sort: '-_lastUpdated',
  }
  const query = parseQuery(type, new URLSearchParams(asked), await parametersOf(type))
  const {
    page,
    deleted = [],
    next,
    total,
    watermark,
  } = await listPage(reading, request, { ...query, count }, true)
  await reading.link(page)
  reading.handOut(page)
  const timed = [
    ...deleted.map((each) => ({ timeMs: each.timeMs, entry: deletionEntry(reading, each) })),
    ...page.map((each) => ({ timeMs: updatedMs(each), entry: historyEntry(reading, each) })),
  ]
  const entries = timed.sort((a, b) => b.timeMs - a.timeMs).map(({ entry }) => entry)
  return request.bundle('history', entries, total, next, watermark)
}

/** Newest first, without the versions that are withheld. Only a single page has a total. */
export async function history(
  reading: RequestReading,
  type: string,
  id: string,
  params: URLSearchParams,
): Promise<FhirJson> {
  requireScope(reading.caller, type, 'r')
  const request = new PageRequest(reading, `${type}/${id}/_history`, params)
  const { count, sinceMs } = historyParameters(request.params)

  const newest = await unlinked(reading, type, id, 0)
  if (newest === undefined) throw await absent(reading, type, id)
  const first = Math.min(newest.version, Number(request.after?.[0] ?? Infinity) - 1)
  // What is in no chart has only its newest version.
  const oldest = newest.size === undefined ? newest.version : 1
  const numbers = Array.from({ length: Math.min(count, first - oldest + 1) }, (_, at) => first - at)
  const versions: Served[] = []
  const older = (version: number): Promise<Served | void> =>
    versionOf(reading, newest, version).catch((error: unknown) => {
      if (errorCode(error) !== RECORD_LOST) throw error
      reading.warn(
        'incomplete',
        `version ${version} is missing, and lost for good (${RECORD_LOST})`,
      )
    })
  for (let at = 0; at < numbers.length; at += 10) {
    const part = numbers
      .slice(at, at + 10)
      .map(async (each) => (each === newest.version ? newest : older(each)))
    versions.push(...((await Promise.all(part)).filter((each) => each?.type === type) as Served[]))
  }
  const page = versions.filter((each) => (updatedMs(each) || Infinity) >= sinceMs)
  await reading.link(page)
  reading.handOut(page)
  const entries = page.map((each) => historyEntry(reading, each))
  // The numbers of versions have no gaps, so the newest tells how many there are anyway.
  const last = numbers.at(-1) ?? 1
  const hasMore = last > oldest && page.length === versions.length
  const total = request.after === undefined && !hasMore && count > 0 ? page.length : undefined
  return request.bundle('history', entries, total, hasMore ? [last] : undefined)
}
