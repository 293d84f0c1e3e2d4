/** Narrows the records that are loaded. Nothing here asks the network. */
import {
  appointmentParties,
  drugNamed,
  drugNames,
  foldedWords,
  testOfTerm,
  textsAt,
  type Item,
  type Kind,
} from 'stele/summary'
import { wordsInside } from '../documents/search.ts'
import { text } from '../text/chart/chart.ts'

export interface Filter {
  readonly words: string
  readonly kind: Kind | undefined
  readonly member: number | undefined
  /** `YYYY-MM-DD`, or ''. Both days are included. */
  readonly since: string
  readonly until: string
}

export const NO_FILTER: Filter = {
  words: '',
  kind: undefined,
  member: undefined,
  since: '',
  until: '',
}

export const isFiltering = ({ words, kind, member, since, until }: Filter): boolean =>
  words !== '' || kind !== undefined || member !== undefined || since !== '' || until !== ''

const searchable = new WeakMap<Item, string>()

/** "Warfarin" finds Coumadin, and a test is found by the name that a patient reads. */
function otherNames({ kind, title, resource }: Item): string[] {
  if (kind === 'medicines' || kind === 'allergies')
    return drugNamed(title)?.ingredients.flatMap((each) => [each, ...drugNames(each)]) ?? []
  const tests = resource.descriptor.codes.map(({ system, code }) => testOfTerm(`${system}|${code}`))
  return tests.flatMap((test) => (test ? Object.values(test.name) : []))
}

function searchableText(item: Item): string {
  if (!searchable.has(item)) {
    const { title, value, type, kind, flags, resource, json } = item
    const parts = [
      [title, value, type, text.kinds[kind], resource.source.name],
      flags.map(({ words }) => words),
      resource.descriptor.codes.map(({ code, display = '' }) => `${code} ${display}`),
      otherNames(item),
      textsAt(json, 'note.text'),
      appointmentParties(json),
    ]
    searchable.set(item, foldedWords(parts.flat().join(' ')).join(' '))
  }
  return searchable.get(item)!
}

/** A date such as `2020` is kept if any day of it is in the range. */
function isWithin(date: string, { since, until }: Filter): boolean {
  if (since === '' && until === '') return true
  const day = /^\d{4}(?:-\d\d){0,2}/.exec(date)?.[0]
  if (day === undefined) return false
  return day >= since.slice(0, day.length) && (until === '' || day <= until)
}

export function applyFilter(items: readonly Item[], filter: Filter): Item[] {
  const words = foldedWords(filter.words)
  return items.filter(
    (item) =>
      (filter.kind === undefined || item.kind === filter.kind) &&
      (filter.member === undefined || item.resource.source.member === filter.member) &&
      isWithin(item.date, filter) &&
      words.every(
        (word) => searchableText(item).includes(word) || wordsInside(item).includes(word),
      ),
  )
}
