/** Narrows a chart by what its descriptors say. This runs at the reader: nodes cannot read them. */
import { codeSystemUri } from '../../primitives/terminology/code-systems.ts'
import { invalidCall } from '../invalid.ts'
import type { Descriptor, DescriptorCode } from '../packs/descriptor.ts'

/** Every field that is given must hold. */
export interface ChartFilter {
  /** FHIR resource types; any of them. */
  readonly types?: readonly string[]
  /** Any of these codes. Without `system`, a code matches in every system. */
  readonly codes?: readonly { readonly system?: string; readonly code: string }[]
  /** The first clinical date, as `YYYY`, `YYYY-MM` or `YYYY-MM-DD`. Undated resources are left out. */
  readonly since?: string
  /** Only the newest resource of each type and code. Resources that tie are all kept. */
  readonly latest?: boolean
}

interface Described {
  readonly descriptor: Descriptor
}

/** The year, month and day at the start of a FHIR date or time, as far as it has them. */
const DATE = /^\d{4}(?:-\d{2}(?:-\d{2})?)?/
const TIME_WITHOUT_ZONE = /T[\d:.]+$/

/** Whether the filter sets any condition. */
export const isNarrowed = ({ types, codes, since, latest }: ChartFilter): boolean =>
  types !== undefined || codes !== undefined || since !== undefined || latest === true

/** Throws `CLIENT_CALL_INVALID` if the filter has an empty list or a malformed date. */
export function checkFilter({ types, codes, since }: ChartFilter): void {
  if (types?.length === 0)
    throw invalidCall('types', 'must not be empty; leave it out to allow all')
  if (codes?.length === 0)
    throw invalidCall('codes', 'must not be empty; leave it out to allow all')
  if (since !== undefined && !isDate(since))
    throw invalidCall('since', 'must be a date as YYYY, YYYY-MM or YYYY-MM-DD')
}

/** Whether the text is a real date, as `YYYY`, `YYYY-MM` or `YYYY-MM-DD`. */
export function isDate(text: string): boolean {
  if (DATE.exec(text)?.[0] !== text) return false
  const time = Date.parse(text)
  // `Date` moves a day that does not exist into the next month, so the result must read the same.
  return !Number.isNaN(time) && new Date(time).toISOString().startsWith(text)
}

/** The items that pass, in their order. */
export function applyFilter<T extends Described>(items: readonly T[], filter: ChartFilter): T[] {
  const { codes, since, latest } = filter
  const types = filter.types?.map((type) => type.toLowerCase())
  const passes = ({ descriptor }: T): boolean => {
    const type = descriptor.resourceType?.toLowerCase() ?? ''
    if (types !== undefined && !types.includes(type)) return false
    if (codes !== undefined && matchingCodes(descriptor, filter).length === 0) return false
    return since === undefined || isSince(descriptor.date, since)
  }
  const passing = items.filter(passes)
  return latest === true ? newest(passing, filter) : passing
}

/**
 * Selects the records that could withdraw a wanted Observation: every DiagnosticReport, and the
 * Observations of the same day, since a report may list a result through its panel.
 */
export function reportsFor<T extends Described>(wanted: readonly T[], all: readonly T[]): T[] {
  const ofType = (items: readonly T[], type: string): T[] => applyFilter(items, { types: [type] })
  const dayOf = ({ descriptor }: T): string | undefined => descriptor.date?.slice(0, 10)
  const days = new Set(ofType(wanted, 'Observation').map(dayOf))
  const reports = ofType(all, 'DiagnosticReport')
  if (days.size === 0 || reports.length === 0) return []
  return reports.concat(ofType(all, 'Observation').filter((each) => days.has(dayOf(each))))
}

/** The clinical time in ms. An undated resource is older than all others. */
export function timeOf({ date = '' }: Descriptor): number {
  // Without a zone, `Date` would use that of the reader's machine, so UTC is stated.
  const time = Date.parse(TIME_WITHOUT_ZONE.test(date) ? `${date}Z` : date)
  return DATE.test(date) && !Number.isNaN(time) ? time : Number.MIN_SAFE_INTEGER
}

const canonical = (system: string): string => codeSystemUri(system) ?? system

/** Returns the record's codes that the filter asks for, or all if it names none. */
function matchingCodes({ codes }: Descriptor, filter: ChartFilter): readonly DescriptorCode[] {
  const wanted = filter.codes
  if (wanted === undefined) return codes
  return codes.filter((recordCode) =>
    wanted.some(
      ({ system, code }) =>
        code === recordCode.code &&
        (system === undefined || canonical(system) === canonical(recordCode.system)),
    ),
  )
}

/** Compares the days as written. A date such as `2020` passes if any day of it would. */
function isSince(date: string | undefined, since: string): boolean {
  const day = DATE.exec(date ?? '')?.[0]
  return day !== undefined && day >= since.slice(0, day.length)
}

/**
 * Keeps the newest items of each type and code. An item with several codes stays if it is the
 * newest for any of them.
 */
function newest<T extends Described>(items: readonly T[], filter: ChartFilter): T[] {
  const withKinds = items.map((item) => {
    const { descriptor } = item
    const codes = matchingCodes(descriptor, filter).map((c) => [canonical(c.system), c.code])
    // Only the title tells uncoded resources apart.
    const kinds = codes.length > 0 ? codes : [[descriptor.title]]
    const keys = kinds.map((kind) => JSON.stringify([descriptor.resourceType, ...kind]))
    return { item, keys, time: timeOf(descriptor) }
  })
  const newestTimes = new Map<string, number>()
  for (const { keys, time } of withKinds) {
    for (const key of keys) newestTimes.set(key, Math.max(time, newestTimes.get(key) ?? time))
  }
  return withKinds
    .filter(({ keys, time }) => keys.some((key) => newestTimes.get(key) === time))
    .map(({ item }) => item)
}
