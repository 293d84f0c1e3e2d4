/** Reads the links of some versions from the state, for a gateway that applies scopes to them. */
import { readEntries } from '../../contracts/charts/excerpt.ts'
import { linkedIndex } from '../../contracts/charts/volumes/citations.ts'
import { mergeRowOf } from '../../contracts/identity/merges/tables.ts'
import type { Reader } from '../../contracts/index.ts'
import { equalBytes, fromHex } from '../../primitives/bytes.ts'
import {
  namedNeedsOf,
  type Needs,
  type VersionName,
} from '../../primitives/calls/charts/link-needs.ts'
import type { MergedCharts } from '../../primitives/calls/charts/record-links.ts'
import { memoize } from '../../primitives/collections/memoize.ts'

/** An answer ends with the version that brings it to this many links. */
const LINKS_PER_ANSWER = 4096

/** The charts that are merged with a subject's. They are read once, when a link first needs them. */
export const mergedCharts = (reader: Reader, subject: Uint8Array): MergedCharts =>
  memoize(() =>
    mergeRowOf(reader, subject)
      .group.filter(({ account }) => !equalBytes(account, subject))
      .map(({ account }) => linkedIndex(readEntries(reader, account))),
  )

/** Answers for the first of `versions`, and for as many more as fit. An unknown one gives null. */
export function versionLinks(
  reader: Reader,
  subject: Uint8Array,
  versions: readonly Omit<VersionName, 'subject'>[],
): (Needs | null)[] {
  const entries = readEntries(reader, subject)
  const chart = linkedIndex(entries)
  const merged = mergedCharts(reader, subject)
  const items: (Needs | null)[] = []
  let count = 0
  for (const { record, version } of versions) {
    const entry = entries.byId(fromHex(record))?.version(version)
    const needs = entry === undefined ? null : namedNeedsOf({ chart, entry }, merged)
    items.push(needs)
    count += (needs?.made.length ?? 0) + (needs?.citers?.length ?? 0)
    if (count >= LINKS_PER_ANSWER) break
  }
  return items
}
