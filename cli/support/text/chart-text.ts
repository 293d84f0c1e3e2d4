/** A chart for people: its table, and what to say about the parts that are missing. */
import { unappliedText } from '../../../client/charts/unapplied.ts'
import type { ChartContents, ChartResource } from '../../../client/charts/types.ts'
import { SHARE_FAULT_CODES } from '../../../client/packs/codes.ts'
import { entryOf, itemsOf } from '../../../client/summary/items.ts'
import { visitWordsOf } from '../../../client/summary/visits.ts'
import { statusOf } from '../../../clinical/course.ts'
import { read } from '../../../clinical/facts.ts'
import { distinct, joined } from '../../../clinical/json.ts'
import { isCited, Links, type Entry } from '../../../clinical/links.ts'
import {
  findGroupPlaces,
  withGroupsTogether,
  type GroupPlace,
} from '../../../clinical/result-groups.ts'
import { nameOfUnnamedVisit } from '../../../clinical/visit-kind.ts'
import { text as words } from '../../../clinical/words/words.ts'
import { IMPORTER } from '../../../institution/charts/record-lookup.ts'
import { documentText, isBinary } from './note-text.ts'
import { plain, table } from '../output.ts'

type Cell = 'title' | 'value'
const CELL_MAX = 56

export const counted = (count: number, noun: string): string =>
  `${count} ${noun}${count === 1 ? '' : 's'}`

/** Long text is cut between words where it has any, so that no number loses its last digits. */
export function cell(text: string | undefined): string {
  const letters = [...plain((text ?? '').slice(0, 4 * CELL_MAX))]
  if (letters.length <= CELL_MAX) return letters.join('')
  const space = letters.lastIndexOf(' ', CELL_MAX - 1)
  return `${letters.slice(0, space > 0 ? space : CELL_MAX - 1).join('')}…`
}

/** A chart may be larger than memory, so its resources are parsed one at a time. */
export function linksOf(resources: Iterable<ChartResource>): Links<Entry> {
  function* entries(): Generator<Entry> {
    for (const each of resources) {
      const entry = entryOf(each)
      // A Binary is large, so it is parsed again when a note cites it.
      const get = (): unknown => entryOf(each).json
      yield isBinary(entry) ? Object.defineProperty(entry, 'json', { get }) : entry
    }
  }
  return new Links(entries(), (each) => isCited(each) || isBinary(each))
}

/** What a resource is about, and its state and result. Statuses stay in FHIR's codes. */
export function summaryOf(one: ChartResource, links = linksOf([])): Record<Cell, string> {
  const { descriptor, bytes } = one
  const { json, flags, type, ...reading } = read(entryOf(one), links, { nowMs: Date.now() })
  const [code] = descriptor.codes
  const own = reading.title === type ? (code?.code ?? '') : reading.title
  const title = nameOfUnnamedVisit(json ?? {}) || (descriptor.title ?? code?.display ?? own)
  if (json === undefined)
    return { title, value: bytes ? `file of ${counted(bytes.length, 'byte')}` : '' }
  const states = flags.map((flag) => (flag.isStatus ? flag.code : flag.words))
  if (statusOf(json['clinicalStatus']) === 'resolved') states.unshift('resolved')
  const note = documentText({ ...reading, json }, links)
  return { title, value: joined([...distinct(states), reading.value, note], ', ') }
}

/** Returns a function that gives a resource's cells. A visit's have its diagnoses among `linked`. */
function cellsAmong(
  linked: readonly ChartResource[],
): (one: ChartResource) => Record<Cell, string> {
  const links = linksOf(linked)
  const items = itemsOf(
    linked.filter(({ descriptor }) =>
      /^(?:Encounter|Condition)$/.test(descriptor.resourceType ?? ''),
    ),
  )
  const wordsOf = visitWordsOf(items)
  const visits = new Map(
    items.filter(({ kind }) => kind === 'visits').map((each) => [each.resource, each]),
  )
  return (one) => {
    const { title, value } = summaryOf(one, links)
    const visit = visits.get(one)
    if (visit === undefined) return { title, value }
    const { setting, diagnosis, reason } = wordsOf(visit)
    return { title, value: joined([value, diagnosis, reason, setting], ', ') }
  }
}

/** The `resources` of `--json`. */
export function chartRows(resources: readonly ChartResource[], linked = resources): object[] {
  const cellsOf = cellsAmong(linked)
  return resources.map((one) => ({ ...one, bytes: one.bytes?.length, ...cellsOf(one) }))
}

/** Finds the places of grouped results. Of each report and result, only a few elements stay in memory. */
function groupPlacesOf(
  resources: readonly ChartResource[],
): Map<ChartResource, GroupPlace<unknown>> {
  const entries = resources
    .filter(({ descriptor }) =>
      /^(?:DiagnosticReport|Observation)$/.test(descriptor.resourceType ?? ''),
    )
    .map((resource) => {
      const entry = entryOf(resource)
      const { resourceType, id, status, extension, derivedFrom, result } = entry.json ?? {}
      return {
        ...entry,
        resource,
        json: { resourceType, id, status, extension, derivedFrom, result },
      }
    })
  return new Map([...findGroupPlaces(entries)].map(([{ resource }, place]) => [resource, place]))
}

export function chartTable(resources: readonly ChartResource[], linked = resources): string {
  const cellsOf = cellsAmong(linked)
  const places = groupPlacesOf(linked)
  const rows = withGroupsTogether(resources, (each) => places.get(each)).map((resource) => {
    const { date, resourceType, codes, writer } = resource.descriptor
    const { title, value } = cellsOf(resource)
    const place = places.get(resource)
    const name = place ? `${words.results.group(place.subId)}: ${title}` : title
    const cells = [date?.slice(0, 10), resourceType, codes[0]?.code, name, value]
    // An import that names no source is stored under the name of the command.
    return [...cells, resource.source.name, writer === IMPORTER.value ? '(imported)' : writer].map(
      cell,
    )
  })
  return table([['DATE', 'TYPE', 'CODE', 'DESCRIPTION', 'VALUE', 'SOURCE', 'WRITER'], ...rows])
}

const WHY_MISSING: Readonly<Record<string, string>> = {
  CLIENT_KEY_NOT_RELEASED: 'its custodian did not answer; try again later, or with a longer --wait',
  CLIENT_SHARES_TOO_FEW: 'too few nodes gave their key shares for now; try again later',
  VAULT_NOT_FOUND: 'no node that answers has the ciphertext for now; try again later',
  CLIENT_RECORD_LOST: 'lost for good, unless the source sends the data again',
}

/** One line for each node that sent a bad share, and for each reason why records are missing. */
export function chartWarnings({
  faults,
  missing,
  unapplied = [],
}: Pick<ChartContents, 'faults' | 'missing' | 'unapplied'>): string[] {
  const meanings: Readonly<Record<string, string>> = SHARE_FAULT_CODES
  const lines = faults
    .filter(({ code }) => Object.hasOwn(meanings, code))
    .map(({ node, code }) => `warning: node ${node}: ${code}: ${meanings[code]}`)
  const groups = Map.groupBy(
    missing,
    ({ source, format, code }) => `${source.member} ${format} ${code}`,
  )
  for (const group of groups.values()) {
    const { source, format, code } = group[0]!
    const what = counted(group.length, format === 1 ? 'older record' : 'record')
    const why = WHY_MISSING[code] ?? `${code} (see docs/errors.md)`
    lines.push(
      `incomplete: ${what} from ${source.name} ${group.length === 1 ? 'is' : 'are'} missing: ${why}`,
    )
  }
  for (const each of unapplied) lines.push(`incomplete: ${unappliedText(each)}`)
  return lines.map(plain)
}
