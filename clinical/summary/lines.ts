/** Makes the parts that all lines share: names, codes, sources and conflicts. */
import { codeSystemUri } from '../../primitives/terminology/code-systems.ts'
import { isFiller } from '../fillers.ts'
import type { Flag } from '../flags.ts'
import type { RecordFacts } from '../facts.ts'
import { distinct, joined, textAt, textsAt, valuesAt } from '../json.ts'
import type { Conflict, Fact, Source } from './types.ts'
import { conceptOrCode, dateWords, folded } from '../values.ts'
import { text } from '../words/words.ts'

const codingsOf = ({ concept }: RecordFacts): Fact['codes'] =>
  valuesAt(concept, 'coding').flatMap((coding) => {
    const system = textAt(coding, 'system')
    const code = textAt(coding, 'code')
    return code ? [{ system: codeSystemUri(system) ?? system, code }] : []
  })

/**
 * Builds the keys by which records' codes are compared. There is one for each system, with all its
 * codes, since a combination drug also lists those of its parts.
 */
export function codeKeys(record: RecordFacts): string[] {
  const codings = codingsOf(record).filter(({ system, code }) => !isFiller(system, code))
  const bySystem = Map.groupBy(codings, ({ system }) => system || record.source)
  return [...bySystem].map(([system, all]) => `${system}|${distinct(textsAt(all, 'code')).sort()}`)
}

/** A record's name, with its body site, or the substances that only an allergy's reactions name. */
export function displayName(record: RecordFacts): string {
  const { title, type, json, kind } = record
  // A record without a name has its type as its title.
  if (title === type) return text.unnamed(type)
  const qualifierConcepts = valuesAt(json, kind === 'allergies' ? 'reaction.substance' : 'bodySite')
  const parts = qualifierConcepts
    .map(conceptOrCode)
    .filter((each) => !folded(title).includes(folded(each)))
  return parts.length > 0 && kind !== 'vitals' ? `${title} (${distinct(parts).join(', ')})` : title
}

/**
 * Normalizes a name for comparison. It keeps the signs that tell "HER2+" from "HER2-", and
 * "Neutrophils %" from their count.
 */
export function nameKey(name: string): string {
  const withSpacedUnits = name.replaceAll(/(?<=\d)(?=\p{L})/gu, ' ')
  const signs = name.match(/[+%#]|-(?!\w)/g) ?? []
  return folded(withSpacedUnits) + signs.join('')
}

/** Keeps the first item of each key, in their order. */
export const firstOfEach = <T>(all: readonly T[], keyOf: (each: T) => string): T[] =>
  [...Map.groupBy(all, keyOf).values()].map(([first]) => first!)

export const flagWords = (flags: readonly Flag[]): string =>
  distinct(flags.map(({ words }) => words)).join(', ')

export const whenWords = ({ date, kind }: RecordFacts): string =>
  dateWords(date, { withTime: kind === 'results' || kind === 'vitals' }) || text.summary.undated

export const sourceAndDate = (record: RecordFacts): string =>
  `(${record.source}, ${whenWords(record)})`

export function toSource({ source, record, date, value, flags }: RecordFacts): Source {
  return { source, record, date, text: joined([flagWords(flags), value], ', ') }
}

/** One record on a line. What negates it comes first. */
export function recordWords(record: RecordFacts): string {
  const { flags, value, type, json } = record
  const name = joined(
    [flagWords(flags.filter(({ negates }) => negates)), displayName(record)],
    ': ',
  )
  const supplyType = /Dispense|Administration/.test(textAt(json, 'resourceType')) ? type : ''
  const otherFlagWords = flagWords(flags.filter(({ negates }) => !negates))
  const statusReasons = valuesAt(json, 'statusReason').map(conceptOrCode)
  return `${joined([name, supplyType, otherFlagWords, ...statusReasons, value], ', ')} ${sourceAndDate(record)}`
}

/** Builds a line of the summary. `lead` gives its name, date and flags, and `all` are its sources. */
export function buildFact(
  lead: RecordFacts,
  all: readonly RecordFacts[],
  line = recordWords(lead),
): Fact {
  const { kind, date, flags } = lead
  const records = all.map(toSource)
  const name = displayName(lead)
  const codes = codingsOf(lead)
  return { text: line, kind, name, codes, date, flags, remarks: [], records }
}

/** Builds the line of a single record. */
export const recordLine = (record: RecordFacts): Fact => buildFact(record, [record])

/** Builds the line that sets one record against those that contradict it. */
export function buildConflict(
  kind: Conflict['kind'],
  one: RecordFacts,
  others: RecordFacts[],
): Conflict {
  const words = text.summary.sides(recordWords(one), distinct(others.map(recordWords)))
  const records = [one, ...others].map(toSource)
  return { text: `${text.summary.conflicts[kind]}: ${words}`, kind, records }
}
