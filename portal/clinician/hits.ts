/** The last search, kept so that going back to it costs no budget and makes no audit entry. */
import type { ListedPatient, SearchHit, SearchInput, SearchResult } from 'stele'
import { memory } from '../chart/memory.ts'
import { isOf, type Use } from './target.ts'

export interface Terms {
  readonly code: string
  /** Resource types, with commas between them. */
  readonly types: string
  readonly since: string
  readonly until: string
}

export interface LastSearch extends Pick<SearchResult, 'next' | 'failed' | 'unindexed'> {
  readonly terms: Terms
  readonly use: Use
  readonly input: SearchInput
  readonly hits: readonly SearchHit[]
  /** They give names to some of the accounts. */
  readonly patients: readonly ListedPatient[]
}

export const lastSearch = memory<LastSearch | undefined>(undefined)

export function forgetHits(subject: Uint8Array): void {
  const last = lastSearch.get()
  if (last) lastSearch.set({ ...last, hits: last.hits.filter((hit) => !isOf(subject)(hit)) })
}
