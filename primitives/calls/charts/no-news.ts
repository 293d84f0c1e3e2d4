/** How the ledger knows a version that tells its readers nothing new (ADR 0223). */
import { equalBytes, utf8Bytes } from '../../bytes.ts'

/**
 * The same in every chart. A writer gives it to bookkeeping, and to a version that only restates
 * what the hospital had stored. It counts as it stands in the pack, so no relabelling changes it.
 */
export const NO_NEWS_MARK: Uint8Array = utf8Bytes('stele/no-news/v1')

export const isNoNewsMark = (tag: Uint8Array): boolean => equalBytes(tag, NO_NEWS_MARK)

/** Returns the tags with the mark. */
export const asNoNews = (tags: readonly Uint8Array[]): Uint8Array[] => [
  ...asNews(tags),
  NO_NEWS_MARK,
]

/** Returns the tags without the mark, which they may have taken over from an earlier version. */
export const asNews = (tags: readonly Uint8Array[]): Uint8Array[] =>
  tags.filter((tag) => !isNoNewsMark(tag))
