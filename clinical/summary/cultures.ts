/** Builds the summary's cultures: one line for each organism of each specimen. None replaces another. */
import { groupBy } from '../../primitives/collections/group-by.ts'
import { hasFlag, type RecordFacts } from '../facts.ts'
import { compare, distinct, joined, objectOf, textAt, textsAt, valuesAt } from '../json.ts'
import { isCulture, verdictIn, readVerdict } from '../microbiology.ts'
import {
  conceptWords,
  folded,
  foldedWords,
  instantOf,
  quantityWords,
  resultWords,
} from '../values.ts'
import { text } from '../words/words.ts'
import type { ResultTree } from './family.ts'
import { findIsolates, type Isolate } from './isolates.ts'
import { buildFact, firstOfEach, flagWords, recordLine, whenWords } from './lines.ts'
import type { SummaryPart } from './parts.ts'
import type { Culture, Fact, Result, Susceptibility } from './types.ts'

const words = text.results

export const isVoid = (each: RecordFacts): boolean =>
  hasFlag(each, 'entered-in-error', 'cancelled', 'withdrawn')

function readSusceptibility({ title, value, flags, json = {} }: RecordFacts): Susceptibility {
  const verdict =
    readVerdict(json) ?? valuesAt(json, 'component').map(objectOf).map(readVerdict).find(Boolean)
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
function describeSpecimen(lead: RecordFacts, name: string, family: ResultTree): string {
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

/**
 * Builds the line of one isolate. `validRecords` are its valid records, and `otherOrganisms` names the organisms
 * that the same source found at the same time.
 */
function buildCultureLine(
  isolate: Isolate,
  validRecords: RecordFacts[],
  otherOrganisms: string[],
  family: ResultTree,
): Culture {
  const lead = validRecords[0]!
  const isOrganism = lead === isolate.organism
  const known = isOrganism || !isolate.organism ? isolate.name : ''
  const name = known.replaceAll(/\s+/g, ' ').replace(/ \(organism\)$/, '') || words.noOrganism
  const specimen = describeSpecimen(lead, known, family)
  const tested = isolate.susceptibilities.filter((each) => !isVoid(each)).map(readSusceptibility)
  const susceptibilities = firstOfEach(tested, ({ drug, value }) => drug + value).sort(
    (a, b) => Number(b.isResistant) - Number(a.isResistant) || compare(a.drug, b.drug),
  )
  const lineage = [...new Set(validRecords.flatMap((each) => family.lineage(each)))]
  const comments = [
    isOrganism && known === lead.title ? resultWords(lead.json!) : '',
    ...textsAt(validRecords, 'json.note.text'),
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
    known || otherOrganisms.length === 0 ? '' : words.beside(otherOrganisms),
    ...details.map(({ title, value }) => `${title}: ${value}`),
    ...comments.map((each) => `“${each.replaceAll(/\s+/g, ' ')}”`),
  ])
  const flags = isOrganism ? lead.flags.filter(({ code }) => !code.endsWith('normal')) : []
  const heading = `${name} (${joined([specimen, whenWords(lead), flagWords(flags)], ', ')})`
  const line = joined([findingWords({ name: heading, susceptibilities }), ...remarks], '; ')
  const records = lineage.filter(({ json }) => json!['resourceType'])
  return { ...buildFact(lead, records, line), name, flags, remarks, specimen, susceptibilities }
}

/** Repeats a culture as a result, for programs that read only `results`. */
function asResult(culture: Culture): Result {
  const { specimen, susceptibilities, ...fact } = culture
  const isAbnormal =
    culture.name !== words.noOrganism || susceptibilities.some(({ isResistant }) => isResistant)
  const finding = { name: specimen || words.culture, value: findingWords(culture), isAbnormal }
  const noNumber = { quantity: null, range: '', trend: null, earlier: [] }
  return { ...fact, ...finding, ...noNumber, group: 'laboratory', isCulture: true }
}

/** Lists the records that a culture's line covers, with the reports and panels that add nothing to it. */
export function coveredRecords(isolate: Isolate, family: ResultTree): RecordFacts[] {
  const validRecords = [isolate.organism ?? [], isolate.susceptibilities, isolate.details].flat()
  const isBare = ({ json, value }: RecordFacts): boolean =>
    !value || value.startsWith(text.noResult('')) || 'result' in json!
  const above = validRecords.flatMap((each) => (isVoid(each) ? [] : family.lineage(each)))
  const componentOwners = validRecords
    .filter(({ json }) => !json!['resourceType'])
    .flatMap((part) => family.parents(part))
  return [...validRecords, ...componentOwners, ...above.filter(isBare)]
}

/** Builds the cultures' lines. `grown` has the organisms of each record that these lines cover. */
export function summarizeCultures(
  results: readonly RecordFacts[],
  family: ResultTree,
): { part: SummaryPart; grown: Map<RecordFacts, string[]> } {
  const isolates = findIsolates(results, family)
  const momentOf = (each?: RecordFacts): string =>
    each && !isVoid(each) ? each.source + each.date : ''
  const byMoment = groupBy(isolates, ({ organism }) => momentOf(organism))
  const grown = new Map<RecordFacts, string[]>()
  const lines: Culture[] = []
  const past: Fact[] = []
  for (const isolate of isolates) {
    const all = [isolate.organism ?? [], isolate.susceptibilities, isolate.details].flat()
    const validRecords = all.filter((each) => !isVoid(each))
    for (const each of all.filter(isVoid)) past.push(recordLine(each))
    const otherOrganisms = textsAt(byMoment.get(momentOf(validRecords[0])), 'name')
    const line =
      validRecords.length > 0
        ? buildCultureLine(isolate, validRecords, distinct(otherOrganisms), family)
        : undefined
    if (line) lines.push(line)
    for (const each of coveredRecords(isolate, family)) {
      const earlier = grown.get(each) ?? []
      grown.set(each, distinct([...earlier, textAt(line, 'name')]))
    }
  }
  lines.sort((a, b) => compare(instantOf(b.date), instantOf(a.date)) || compare(a.text, b.text))
  const cultures = [...groupBy(lines, (each) => each.text).values()].map((copies) => ({
    ...copies[0]!,
    records: copies.flatMap(({ records }) => records),
  }))
  return { part: { cultures, results: cultures.map(asResult), past }, grown }
}
