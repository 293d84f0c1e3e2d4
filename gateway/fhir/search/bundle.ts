/** Builds the Bundle of a search or history, with its paging links and warnings. */
import { createHash } from 'node:crypto'
import { badRequest } from '../../core/refusal.ts'
import { baseUrlOf, outcomeOf } from '../http.ts'
import type { FhirJson } from '../json.ts'
import type { RequestReading } from '../read/reading.ts'
import type { Served } from '../read/served.ts'
import { openCursor, sealCursor, type SortKey } from './paging.ts'
import { refuseOtherParameters } from './query.ts'

/** One page of a request to `path`. A link to the next page carries a cursor and the page size. */
export class PageRequest {
  /** The parameters of the first request. */
  readonly params: URLSearchParams
  /** The sort key of the previous page's last result. Undefined on the first page. */
  readonly after: SortKey | undefined
  readonly #reading: RequestReading
  readonly #url: string
  readonly #self: URLSearchParams
  readonly #audience: string

  constructor(reading: RequestReading, path: string, params: URLSearchParams) {
    const { context, caller } = reading
    this.#reading = reading
    this.#url = `${baseUrlOf(context)}/${path}`
    this.#self = new URLSearchParams(params)
    this.#audience = JSON.stringify([caller.grant.profile.id, path])
    const [cursor, ...more] = params.getAll('_cursor')
    if (more.length > 0) throw badRequest('_cursor must appear once')
    const position =
      cursor === undefined ? undefined : openCursor(this.#key, this.#audience, cursor)
    this.params = position === undefined ? params : new URLSearchParams(position.query)
    this.after = position?.after
    if (position === undefined) return
    // Clients repeat their first parameters beside the cursor, which is allowed. Of new ones, only
    // those about paging are. `_count` takes effect, and the cursor replaces an offset.
    const added = [...params].filter(([name, value]) => !this.params.has(name, value))
    refuseOtherParameters(new URLSearchParams(added), ['_cursor', '_count', '_offset', '_total'])
    const count = params.getAll('_count').at(-1)
    if (count !== undefined) this.params.set('_count', count)
  }

  /** Drops a parameter, so that the Bundle's links show that it was not applied. */
  ignore(name: string, value: string): void {
    for (const params of [this.params, this.#self]) params.delete(name, value)
  }

  get #key(): Uint8Array {
    return this.#reading.context.secret('cursors')
  }

  /** Builds the page from the results of `entryOf`, and adds an entry for any warnings. */
  bundle(
    type: string,
    entries: readonly object[],
    total?: number,
    next?: SortKey,
    lastUpdated?: string,
  ): FhirJson {
    const url = this.#self.size === 0 ? this.#url : `${this.#url}?${this.#self.toString()}`
    const link = [{ relation: 'self', url }]
    if (next !== undefined) {
      const position = { query: this.params.toString(), after: next }
      const cursor = sealCursor(this.#key, this.#audience, position)
      // Medplum's client asks for 1,000 unless the link has a size.
      const count = this.params.getAll('_count').at(-1)
      const query = new URLSearchParams({ ...(count && { _count: count }), _cursor: cursor })
      link.push({ relation: 'next', url: `${this.#url}?${query.toString()}` })
    }
    // Throws a 503 if the page is empty only because of an outage.
    if (entries.length === 0) this.#reading.requireInReach(total)
    const { issues } = this.#reading
    const entry = [...entries]
    if (issues.length > 0) {
      const outcome = outcomeOf(issues)
      // Each entry of a history must have a request and a response, and may have no `search`.
      const inHistory = { request: { method: 'GET', url }, response: { status: '200 OK', outcome } }
      entry.push(type === 'history' ? inHistory : outcomeEntry(outcome))
    }
    return {
      resourceType: 'Bundle',
      ...(lastUpdated && { meta: { lastUpdated } }),
      type,
      total,
      link,
      ...(entry.length > 0 && { entry }),
    }
  }
}

/**
 * Wraps an OperationOutcome as an entry. Its URL depends only on its text, so that equal answers
 * have equal bytes.
 */
function outcomeEntry(resource: object): object {
  const hex = createHash('sha256').update(JSON.stringify(resource)).digest('hex')
  const fullUrl = hex.replace(/^(.{8})(.{4}).(.{3}).(.{3})(.{12}).*$/, 'urn:uuid:$1-$2-4$3-8$4-$5')
  return { fullUrl, resource, search: { mode: 'outcome' } }
}

/** The resource's full URL on this server. */
export const urlOf = ({ context }: RequestReading, { type, json }: Served): string =>
  `${baseUrlOf(context)}/${type}/${json['id'] as string}`

/** Builds the entry for a linked resource, and notes that the caller now has a copy of it. */
export function entryOf(
  reading: RequestReading,
  served: Served,
  search: object,
  resource = served.json,
): object {
  reading.recordAsServed([served])
  return { fullUrl: urlOf(reading, served), resource, search }
}

export const MATCH = { mode: 'match' }
export const INCLUDE = { mode: 'include' }
