/** The command line's syntax for search terms, and a search's result for people. */
import type { SearchHit, SearchResult } from '../../../client/actions/search.ts'
import type { ChartContents, ChartResource } from '../../../client/charts/types.ts'
import { SHARE_FAULT_CODES } from '../../../client/packs/codes.ts'
import { SEARCH_FAULT_CODES } from '../../../client/search/errors.ts'
import { toHex } from '../../../primitives/bytes.ts'
import { cell, counted, linksOf, summaryOf } from '../../support/text/chart-text.ts'
import { plain, table } from '../../support/output.ts'

const ID_DIGITS = 12
const MEANINGS: Readonly<Record<string, string>> = { ...SHARE_FAULT_CODES, ...SEARCH_FAULT_CODES }

/** Splits at commas, except those after a backslash. */
export const alternatives = (text: string): string[] =>
  text.split(/(?<!\\),/).map((each) => each.replaceAll('\\,', ','))

/** `contents`: the records that were read, by id in hex. */
export function hitTable(
  hits: readonly SearchHit[],
  contents: ReadonlyMap<string, ChartResource> | undefined,
): string {
  const links = linksOf(contents?.values() ?? [])
  const rows = hits.map(({ descriptor = { codes: [] }, ...hit }) => {
    const content = contents?.get(toHex(hit.record))
    const resource: ChartResource = content ?? { ...hit, descriptor, section: 0, format: 2 }
    const { title, value } = summaryOf(resource, links)
    const { date, resourceType, codes } = descriptor
    const ids = [hit.subject, hit.record].map((id) => toHex(id).slice(0, ID_DIGITS))
    const cells = [hit.source.name, ...ids, date?.slice(0, 10), resourceType, codes[0]?.code, title]
    return (contents === undefined ? cells : [...cells, content ? value : 'not read']).map(cell)
  })
  const heading = ['HOSPITAL', 'PATIENT', 'RECORD', 'DATE', 'TYPE', 'CODE', 'DESCRIPTION']
  return table([contents === undefined ? heading : [...heading, 'VALUE'], ...rows])
}

export const NO_HITS_NOTE =
  'note: codes and categories must match exactly, and only records with a consent for you and this purpose show'

export function searchSummary({ hits, remaining }: SearchResult): string {
  const patients = new Set(hits.map(({ subject }) => toHex(subject))).size
  const found =
    hits.length === 0
      ? 'no record that you may find matches'
      : `${counted(hits.length, 'record')} of ${counted(patients, 'patient')}`
  return remaining === null ? found : `${found}; ${counted(remaining, 'term')} left today`
}

/** One line for each node that lied, and for each reason why something is missing. */
export function searchWarnings(
  { faults, failed, unindexed }: Pick<SearchResult, 'faults' | 'failed' | 'unindexed'>,
  read?: ChartContents,
): string[] {
  const unread = Map.groupBy(read?.missing ?? [], ({ source, code }) => `${source.member} ${code}`)
  return [
    ...[...faults, ...(read?.faults ?? [])]
      .filter(({ code }) => Object.hasOwn(MEANINGS, code))
      .map(({ node, code }) => `warning: node ${node}: ${code}: ${MEANINGS[code]}`),
    ...unindexed.map(({ name }) => `note: ${name} has no search index, and was not searched`),
    ...failed.map(
      ({ name, code }) => `incomplete: hits from ${name} are missing: ${code} (see docs/errors.md)`,
    ),
    ...[...unread.values()].map((group) => {
      const { source, code } = group[0]!
      return `incomplete: ${counted(group.length, 'hit')} from ${source.name} could not be read: ${code} (see docs/errors.md)`
    }),
  ].map(plain)
}
