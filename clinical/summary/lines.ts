/** Finds the records that are about one thing, and makes the parts that all lines share. */
import { codeSystemUri } from '../../primitives/code-systems.ts'
import { groupBy } from '../../primitives/group-by.ts'
import { isFiller } from '../fillers.ts'
import type { Flag } from '../flags.ts'
import type { RecordFacts } from '../facts.ts'
import { distinct, joined, textAt, textsAt, valuesAt } from '../json.ts'
import type { Conflict, Fact, Source } from './types.ts'
import { codesOf, conceptOrCode, dateWords, folded } from '../values.ts'
import { text } from '../words/words.ts'

/** Their codes name one thing each. A code of ICD or ATC, or a hospital's own, may cover many. */
const EXACT = /^http:\/\/(?:loinc\.org|snomed\.info|www\.nlm\.nih\.gov)/

const codingsOf = ({ concept }: RecordFacts): Fact['codes'] =>
  valuesAt(concept, 'coding').flatMap((coding) => {
    const system = textAt(coding, 'system')
    const code = textAt(coding, 'code')
    return code ? [{ system: codeSystemUri(system) ?? system, code }] : []
  })

/** One for each system, with all its codes: a combination drug also lists those of its parts. */
export function codeKeys(reading: RecordFacts): string[] {
  const codings = codingsOf(reading).filter(({ system, code }) => !isFiller(system, code))
  const bySystem = groupBy(codings, ({ system }) => system || reading.source)
  return [...bySystem].map(([system, all]) => `${system}|${distinct(textsAt(all, 'code')).sort()}`)
}

/** A specimen's name may hold its number too, so only these words tell two tests apart. */
const FLUID = /\b(?:csf|cerebrospinal|urine|pleural|peritoneal|ascitic|synovial|stool)\b/i

/** A LOINC code has its specimen in it. */
function fluidOf({ json, concept }: RecordFacts): string[] {
  const fluid = FLUID.exec(textAt(json, 'specimen.display'))?.[0]
  return fluid && !textsAt(concept, 'coding.system').includes('http://loinc.org') ? [fluid] : []
}

/** With the side of the body, the fluid tested, or the substances that only an allergy's reactions name. */
export function nameOf(reading: RecordFacts): string {
  const { title, type, json, kind } = reading
  if (title === type) return text.unnamed(type)
  const more = valuesAt(json, kind === 'allergies' ? 'reaction.substance' : 'bodySite')
  const parts = [...more.map(conceptOrCode), ...fluidOf(reading)].filter(
    (each) => !folded(title).includes(folded(each)),
  )
  return parts.length > 0 && kind !== 'vitals' ? `${title} (${distinct(parts).join(', ')})` : title
}

/** Keeps the signs that tell "HER2+" from "HER2-", and "Neutrophils %" from their count. */
export const nameKey = (name: string): string =>
  folded(name.replaceAll(/(?<=\d)(?=\p{L})/gu, ' ')) + (name.match(/[+%#]|-(?!\w)/g) ?? []).join('')

/** Groups records that share a name or a code, in their order. */
export function sameThings<T extends RecordFacts>(readings: readonly T[], isResult = false): T[][] {
  const spellingOf = (each: RecordFacts): string =>
    `${each.source} ${nameOf(each)} ${textsAt(each.concept, 'coding.system')} ${codesOf(each.concept)}`
  const spellings = groupBy(readings, (one) => (one.title === one.type ? one : spellingOf(one)))
  const parents = new Map<RecordFacts, RecordFacts>()
  const rootOf = (each: RecordFacts): RecordFacts =>
    parents.has(each) ? rootOf(parents.get(each)!) : each
  const uses = ([...spellings.values()] as [T, ...T[]][]).flatMap(([one, ...same]) => {
    for (const each of same) parents.set(each, one)
    const codes = codeKeys(one)
    const name = nameOf(one)
    const site = one.kind === 'allergies' ? '' : folded(name.slice(one.title.length))
    const keys = codes.map((key) => `${key} ${site}`)
    // Tests of blood and of urine may both be called "Glucose".
    if (one.title !== one.type && !(isResult && codes.length > 0)) keys.push(nameKey(name))
    return keys.map((key) => ({ key, one, exact: codes.filter((code) => EXACT.test(code)) }))
  })
  for (const [key, sharing] of groupBy(uses, (each) => each.key)) {
    // A broad code never joins two exact codes of one system.
    const exact = distinct(sharing.flatMap((each) => each.exact))
    const doClash = firstOfEach(exact, (each) => each.split('|')[0]!).length < exact.length
    if (doClash && key.includes('|') && !EXACT.test(key)) continue
    const [root, ...others] = new Set(sharing.map(({ one }) => rootOf(one)))
    for (const each of others) parents.set(each, root!)
  }
  return [...groupBy(readings, rootOf).values()]
}

export const firstOfEach = <T>(all: readonly T[], keyOf: (each: T) => string): T[] =>
  [...groupBy(all, keyOf).values()].map(([first]) => first!)

export const flagWords = (flags: readonly Flag[]): string =>
  distinct(flags.map(({ words }) => words)).join(', ')

export const whenOf = ({ date, kind }: RecordFacts): string =>
  dateWords(date, { withTime: kind === 'results' || kind === 'vitals' }) || text.summary.undated

export const placeOf = (reading: RecordFacts): string => `(${reading.source}, ${whenOf(reading)})`

export function sourceOf({ source, record, date, value, flags }: RecordFacts): Source {
  return { source, record, date, text: joined([flagWords(flags), value], ', ') }
}

/** One record on a line. What negates it comes first. */
export function recordWords(reading: RecordFacts): string {
  const { flags, value, type, json } = reading
  const name = joined([flagWords(flags.filter(({ negates }) => negates)), nameOf(reading)], ': ')
  const event = /Dispense|Administration/.test(textAt(json, 'resourceType')) ? type : ''
  const rest = flagWords(flags.filter(({ negates }) => !negates))
  const why = valuesAt(json, 'statusReason').map(conceptOrCode)
  return `${joined([name, event, rest, ...why, value], ', ')} ${placeOf(reading)}`
}

export function factOf(
  lead: RecordFacts,
  all: readonly RecordFacts[],
  line = recordWords(lead),
): Fact {
  const { kind, date, flags } = lead
  const records = all.map(sourceOf)
  const name = nameOf(lead)
  const codes = codingsOf(lead)
  return { text: line, kind, name, codes, date, flags, remarks: [], records }
}

export function conflictOf(
  kind: Conflict['kind'],
  one: RecordFacts,
  others: RecordFacts[],
): Conflict {
  const words = text.summary.sides(recordWords(one), distinct(others.map(recordWords)))
  const records = [one, ...others].map(sourceOf)
  return { text: `${text.summary.conflicts[kind]}: ${words}`, kind, records }
}
