/** Searches the encrypted records of all hospitals (docs/clinicians/search.md). */
import { forEachBounded } from '../../primitives/bounded.ts'
import { SteleError } from '../../primitives/error.ts'
import { detailsHash } from '../../privacy/audit-details.ts'
import { signedOf } from '../charts/sources.ts'
import type { Client } from '../create-client.ts'
import { parseDescriptor } from '../packs/descriptor.ts'
import { listEntries, openEntries } from '../packs/open-entries.ts'
import { discloseHandle } from '../search/disclose.ts'
import { openSearch } from '../search/open-search.ts'
import type { OpenedSearch, SearchHandle, SearchHit } from '../search/types.ts'
import type { SearchInput, SearchOptions, SearchResult } from '../search/types.ts'
import { checkAuditors } from './request-access.ts'

export { discloseHandle, openSearch }
export { fetchHits, type FetchInput } from '../search/fetch-hits.ts'
export type * from '../search/types.ts'

const HANDLES_AT_ONCE = 48

interface PagesOptions extends SearchOptions {
  /** Gets the handles of each page. They are sent to the ledger once it resolves. */
  readonly beforeDisclosure?: ((handles: readonly SearchHandle[]) => Promise<void>) | undefined
}

/**
 * One page of the records that match and that consent lets the account find. Each patient on it
 * sees the search in their audit trail. Check `complete`. Throws as `openSearch`, and
 * `SEARCH_CURSOR_INVALID`.
 */
export async function search(
  client: Client,
  input: SearchInput,
  options: SearchOptions = {},
): Promise<SearchResult> {
  return resultOf(client, await openChecked(client, input, options), input, options)
}

/** As `search`, but yields every page under the same permits, so each is charged once. */
export async function* searchPages(
  client: Client,
  input: SearchInput,
  options: PagesOptions = {},
): AsyncGenerator<SearchResult, void> {
  const opened = await openChecked(client, input, options)
  for (let after: string | null | undefined = input.after; after !== null;) {
    const result: SearchResult = await resultOf(client, opened, { ...input, after }, options)
    yield result
    after = result.next
  }
}

/** Refuses bad input before it costs budget. */
async function openChecked(
  client: Client,
  input: SearchInput,
  options: SearchOptions,
): Promise<OpenedSearch> {
  const { parsePage } = await import('../search/look-up.ts')
  const { cursorsOf } = await import('../search/cursor.ts')
  const asked = { ...input, kind: 'records' } as const
  const after = cursorsOf(client.signer(options.account), asked).unbind(input.after)
  parsePage({ limit: input.limit, after })
  checkAuditors(input)
  detailsHash(new Uint8Array(32), input.details)
  return openSearch(client, asked, options)
}

async function resultOf(
  client: Client,
  openedSearch: OpenedSearch,
  input: SearchInput,
  options: PagesOptions,
): Promise<SearchResult> {
  const { handles, next, ...found } = await openedSearch.page(input)
  // The page may have taken a further permit, so `remaining` is read after it.
  const { search: id, remaining, hospitals, unindexed } = openedSearch
  const failed = [...found.failed]
  const faults = [...found.faults]
  const opening = { ...signedOf(options), partial: true }
  const hits = new Map<SearchHandle, SearchHit[]>()

  const open = async (handle: SearchHandle): Promise<void> => {
    const source = hospitals.find(({ member }) => member === handle.member)!
    try {
      const decided = await discloseHandle(client, handle, input, options)
      if (decided === undefined) return
      const { request, decision, opened, readerKeys } = decided
      const place = { subject: decision.subject, source, request }
      const permit = { opened, part: 'descriptor', readerKeys } as const
      if (input.descriptors === false) {
        const listed = await listEntries(client, permit, opening)
        for (const { code } of listed.missing) failed.push({ ...source, code })
        hits.set(
          handle,
          listed.entries.map(({ record, version }) => ({ ...place, record, version })),
        )
        return
      }
      const { entries, faults: holders, missing = [] } = await openEntries(client, permit, opening)
      for (const { code } of missing) failed.push({ ...source, code })
      faults.push(...holders.filter(({ code }) => code === 'SHARE_WRONG'))
      hits.set(
        handle,
        entries.map(({ record, version, descriptor }) => {
          return { ...place, record, version, descriptor: parseDescriptor(descriptor) }
        }),
      )
    } catch (error) {
      if (options.signal?.aborted === true || !(error instanceof SteleError)) throw error
      failed.push({ ...source, code: error.code })
    }
  }
  await options.beforeDisclosure?.(handles)
  await forEachBounded(handles, HANDLES_AT_ONCE, open)

  const distinct = <T>(list: readonly T[]): T[] => [
    ...new Map(list.map((each) => [JSON.stringify(each), each])).values(),
  ]
  return {
    search: id,
    hits: handles.flatMap((handle) => hits.get(handle) ?? []),
    next,
    remaining,
    complete: failed.length === 0 && (input.hospitals === undefined || unindexed.length === 0),
    unindexed,
    failed: distinct(failed),
    faults: distinct(faults),
  }
}
