/** One line for each organism of each specimen. No culture replaces another. */
import { groupBy } from '../../primitives/group-by.ts'
import { hasFlag, type RecordFacts } from '../facts.ts'
import { compare, distinct, joined, objectOf, textAt, textsAt, valuesAt } from '../json.ts'
import { isCulture, verdictIn, verdictOf } from '../microbiology.ts'
import {
  conceptWords,
  folded,
  foldedWords,
  instantOf,
  quantityWords,
  resultWords,
} from '../values.ts'
import { text } from '../words/words.ts'
import type { Family } from './family.ts'
import { isolatesOf, type Isolate } from './isolates.ts'
import { factOf, firstOfEach, flagWords, whenOf } from './lines.ts'
import type { Culture, Result, Summary, Susceptibility } from './types.ts'

const words = text.results

export const isVoid = (each: RecordFacts): boolean =>
  hasFlag(each, 'entered-in-error', 'cancelled', 'withdrawn')

function susceptibilityOf({ title, value, flags, json = {} }: RecordFacts): Susceptibility {
  const verdict =
    verdictOf(json) ?? valuesAt(json, 'component').map(objectOf).map(verdictOf).find(Boolean)
  const dilution = valuesAt(json, 'extension').find((each) =>
    textAt(each, 'url').endsWith('/dilution-details'),
  )
  const mic = quantityWords(objectOf(dilution)['valueQuantity'])
  const isRepeat = verdict && verdictIn(value) === verdict && /^(?:[a-z-]+|\d+)$/i.test(value)
  const isEmpty = verdict && value.startsWith(text.noResult(''))
  const parts = [
    verdict ? words.verdicts[verdict] : '',
    isRepeat || isEmpty ? '' : value,
    mic && words.mic(mic),
    flagWords(
      flags.filter(({ isStatus, negates, code }) => (isStatus && code !== 'unknown') || negates),
    ),
  ]
  const drug = title.replace(/ \[Susceptibility\](?: by .*)?$/, '')
  return { drug, value: joined(parts, ', '), isResistant: verdict === 'R' || verdict === 'NS' }
}

/** The specimen, and the name of the culture where that says more. */
function specimenOf(lead: RecordFacts, name: string, family: Family): string {
  const specimen = family.specimen(lead)
  const tests = family.lineage(lead).filter(({ title, json }) => title !== name && isCulture(json!))
  // The outermost is "Urine culture", where an inner one is only "Organism".
  const test = tests.at(-1)?.title ?? ''
  const site = conceptWords(
    lead.json!['bodySite'] ?? valuesAt(specimen?.json, 'collection.bodySite'),
  )
  const isSaid = (part: string): boolean =>
    foldedWords(part).every((word) => folded(test).includes(word))
  return joined([test, ...[specimen?.words ?? '', site].filter((part) => !isSaid(part))], ', ')
}

const findingWords = ({
  name,
  susceptibilities,
}: Pick<Culture, 'name' | 'susceptibilities'>): string =>
  joined([name, ...susceptibilities.map(({ drug, value }) => `${drug}: ${value}`)], '; ')

/** `own` are the isolate's records that hold, and `beside` the organisms of the same time. */
function cultureOf(
  isolate: Isolate,
  own: RecordFacts[],
  beside: string[],
  family: Family,
): Culture {
  const lead = own[0]!
  const isOrganism = lead === isolate.organism
  const known = isOrganism || !isolate.organism ? isolate.name : ''
  const name = known.replaceAll(/\s+/g, ' ').replace(/ \(organism\)$/, '') || words.noOrganism
  const specimen = specimenOf(lead, known, family)
  const tested = isolate.susceptibilities.filter((each) => !isVoid(each)).map(susceptibilityOf)
  const susceptibilities = firstOfEach(tested, ({ drug, value }) => drug + value).sort(
    (a, b) => Number(b.isResistant) - Number(a.isResistant) || compare(a.drug, b.drug),
  )
  const lineage = [...new Set(own.flatMap((each) => family.lineage(each)))]
  const comments = [
    isOrganism && known === lead.title ? resultWords(lead.json!) : '',
    ...textsAt(own, 'json.note.text'),
    ...textsAt(
      lineage.filter((each) => !isVoid(each)),
      'json.conclusion',
    ),
  ].filter((each) => each !== known && /[\p{L}\d]/u.test(each))
  const details = isolate.details.filter(
    (each) => !isVoid(each) && !(each.json!['component'] && isCulture(each.json!)),
  )
  const remarks = distinct([
    known || isolate.organism ? '' : textAt(lead.json, 'derivedFrom.display'),
    known || beside.length === 0 ? '' : words.beside(beside),
    ...details.map(({ title, value }) => `${title}: ${value}`),
    ...comments.map((each) => `“${each.replaceAll(/\s+/g, ' ')}”`),
  ])
  const flags = isOrganism ? lead.flags.filter(({ code }) => !code.endsWith('normal')) : []
  const heading = `${name} (${joined([specimen, whenOf(lead), flagWords(flags)], ', ')})`
  const line = joined([findingWords({ name: heading, susceptibilities }), ...remarks], '; ')
  const records = lineage.filter(({ json }) => json!['resourceType'])
  return { ...factOf(lead, records, line), name, flags, remarks, specimen, susceptibilities }
}

/** For programs that read only `results`. */
function asResult(culture: Culture): Result {
  const { specimen, susceptibilities, ...fact } = culture
  const isAbnormal =
    culture.name !== words.noOrganism || susceptibilities.some(({ isResistant }) => isResistant)
  const finding = { name: specimen || words.culture, value: findingWords(culture), isAbnormal }
  const noNumber = { quantity: null, range: '', trend: null, earlier: [] }
  return { ...fact, ...finding, ...noNumber, group: 'laboratory', isCulture: true }
}

/** The records that a culture's line stands for. A record above it is one if it says nothing more. */
export function recordsOf(isolate: Isolate, family: Family): RecordFacts[] {
  const own = [isolate.organism ?? [], isolate.susceptibilities, isolate.details].flat()
  const isBare = ({ json, value }: RecordFacts): boolean =>
    !value || value.startsWith(text.noResult('')) || 'result' in json!
  const above = own.flatMap((each) => (isVoid(each) ? [] : family.lineage(each)))
  const wholes = own
    .filter(({ json }) => !json!['resourceType'])
    .flatMap((part) => family.parents(part))
  return [...own, ...wholes, ...above.filter(isBare)]
}

/** Returns what grew, for each record that needs no other line. */
export function addCultures(
  results: readonly RecordFacts[],
  family: Family,
  summary: Summary,
): Map<RecordFacts, string[]> {
  const isolates = isolatesOf(results, family)
  const momentOf = (each?: RecordFacts): string =>
    each && !isVoid(each) ? each.source + each.date : ''
  const byMoment = groupBy(isolates, ({ organism }) => momentOf(organism))
  const grown = new Map<RecordFacts, string[]>()
  const cultures = isolates.flatMap((isolate) => {
    const all = [isolate.organism ?? [], isolate.susceptibilities, isolate.details].flat()
    const own = all.filter((each) => !isVoid(each))
    for (const each of all.filter(isVoid)) summary.past.push(factOf(each, [each]))
    const beside = textsAt(byMoment.get(momentOf(own[0])), 'name')
    const found = own.length > 0 ? [cultureOf(isolate, own, distinct(beside), family)] : []
    for (const each of recordsOf(isolate, family))
      grown.set(each, distinct([...(grown.get(each) ?? []), ...textsAt(found, 'name')]))
    return found
  })
  cultures.sort((a, b) => compare(instantOf(b.date), instantOf(a.date)) || compare(a.text, b.text))
  for (const copies of groupBy(cultures, (each) => each.text).values()) {
    const culture = { ...copies[0]!, records: copies.flatMap(({ records }) => records) }
    summary.cultures.push(culture)
    summary.results.push(asResult(culture))
  }
  return grown
}
