/** Begins a search. Its cryptography is loaded on first use, so that other pages stay small. */
import type { Client } from '../create-client.ts'
import type { OpenedSearch, OpenSearchInput, SearchOptions } from './types.ts'

/**
 * Gets the permit and the tokens of a search of any kind. Its pages hold handles, which show no
 * account until `discloseHandle`. Throws `SEARCH_TERM_INVALID`, CLIENT_SEARCH_* and
 * `UPGRADE_VOTE_MISSING`.
 */
export async function openSearch(
  client: Client,
  input: OpenSearchInput,
  options: SearchOptions = {},
): Promise<OpenedSearch> {
  const { runSteps } = await import('./steps.ts')
  return runSteps(client, input, options)
}
