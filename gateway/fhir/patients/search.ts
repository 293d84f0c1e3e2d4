/** A search for Patient by name and birth date, among the institution's own patients. */
import { wordsOf } from '../../../clinical/names.ts'
import type { DaySpan, NameQuery, NameTerm } from '../../../custodian-api/messages/name-query.ts'
import { isCommonWord } from '../../../custodian-api/patients/patient-identity.ts'
import { toHex } from '../../../primitives/bytes.ts'
import { tooCostly } from '../read/permits.ts'
import type { RequestReading } from '../read/reading.ts'
import type { Served } from '../read/served.ts'
import { namesakes, PATIENTS_OPENED } from './namesakes.ts'

const NAME_PARAMETERS = ['name', 'family', 'given']

interface Query {
  readonly filters: readonly {
    readonly parameter: { readonly name: string }
    readonly modifier?: string | undefined
    readonly values: readonly string[]
  }[]
}

export interface NamePaging {
  readonly count: number | undefined
  readonly after: readonly unknown[] | undefined
}

export interface NamePage {
  readonly page: Served[]
  readonly next: [string] | undefined
  readonly total: number | undefined
}

/** Turns a name into a term for the index. With `isInside`, it may match within a word. */
export function toNameTerm(name: string, isInside = false): NameTerm {
  const all = wordsOf(name)
  // The index has no titles, so they are dropped unless nothing else is left. It spells Mueller
  // without its first e, so a fragment of a word loses a leading e.
  const words = all.every(isCommonWord) ? all : all.filter((word) => !isCommonWord(word))
  return { words: isInside ? words.map((word) => word.replace(/^e+/, '')) : words, isInside }
}

/** The days that a date with its prefix can match. Undefined if it rules out too few. */
export function toDaySpan(value: string): DaySpan | undefined {
  const [, prefix = 'eq', date] = /^(eq|g[et]|l[et]|sa|eb)?(\d{4}(?:-\d\d){0,2})/.exec(value) ?? []
  if (date === undefined) return undefined
  // A year or a month is completed to its first day in `from`, and to day 31 in `to`.
  return {
    from: ['le', 'lt', 'eb'].includes(prefix) ? '0000-01-01' : `${date}-01-01`.slice(0, 10),
    to: ['ge', 'gt', 'sa'].includes(prefix) ? '9999-12-31' : date + 'YYYY-12-31'.slice(date.length),
  }
}

function toNameQuery({ filters }: Query): NameQuery {
  const query: NameQuery = { names: [], born: [] }
  for (const { parameter, modifier, values } of filters) {
    if (modifier && modifier !== 'exact' && modifier !== 'contains') continue
    if (NAME_PARAMETERS.includes(parameter.name)) {
      const terms = values.map((value) => toNameTerm(value, modifier === 'contains'))
      if (terms.every(({ words }) => words.length > 0)) query.names.push(terms)
    } else if (parameter.name === 'birthdate') {
      const spans = values.map(toDaySpan)
      if (spans.every((span) => span !== undefined)) query.born.push(spans)
    }
  }
  return query
}

/** Whether the search has a name or birth date that the custodian's index can look up. */
export function isNameSearch(query: Query): boolean {
  const { names, born } = toNameQuery(query)
  return names.length + born.length > 0
}

/**
 * Finds one page of Patients, or every match if there is no `paging`. The index knows only names
 * and birth dates, so `keep` must apply all of the search's parameters.
 */
export async function findPatients(
  reading: RequestReading,
  query: Query,
  keep: (candidates: readonly Served[]) => Promise<readonly Served[]>,
  paging?: NamePaging,
): Promise<NamePage> {
  // The cursor ends with the last account of the previous page.
  const lastAccount = paging?.after?.at(-1)?.toString()
  const openNext = await namesakes(reading, toNameQuery(query), lastAccount)
  const count = paging === undefined ? PATIENTS_OPENED.max : (paging.count ?? PATIENTS_OPENED.usual)
  const opened: Served[] = []
  const matches: Served[] = []
  // One patient beyond either limit shows that there is a next page.
  while (matches.length <= count && opened.length <= PATIENTS_OPENED.max) {
    const batch = await openNext(
      1 + Math.min(count - matches.length, PATIENTS_OPENED.max - opened.length),
    )
    if (batch.length === 0)
      return { page: matches, next: undefined, total: paging?.after ? undefined : matches.length }
    opened.push(...batch)
    matches.push(...(await keep(batch)))
  }
  if (paging === undefined)
    throw tooCostly(
      `more than ${PATIENTS_OPENED.max} patients have this name or birth date; give both`,
    )
  // The last patient opened was the look-ahead, so the next page starts with her.
  const page = matches.filter((each) => each !== opened.at(-1))
  return { page, next: [toHex(opened.at(-2)!.subject)], total: undefined }
}
