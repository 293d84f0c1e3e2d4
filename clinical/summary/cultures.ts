/** Builds the summary's cultures: one line for each organism of each specimen. None replaces another. */
import type { RecordFacts } from '../facts.ts'
import { compare, distinct, joined, objectOf, textAt, textsAt, valuesAt } from '../json.ts'
import type { Json } from '../json.ts'
import {
  isCulture,
  parseSusceptibilityCategory,
  susceptibilityCategoryOf,
} from '../microbiology.ts'
import {
  conceptWords,
  folded,
  foldedWords,
  instantOf,
  quantityWords,
  resultWords,
} from '../values.ts'
import { text } from '../words/words.ts'
import type { DrugLines } from './medicines/drug-lines.ts'
import { isVoid, type ResultTree } from './family.ts'
import { findIsolates, isComponent, isInDoubt, type Isolate } from './isolates.ts'
import { buildFact, firstOfEach, flagWords, recordLine, whenWords } from './lines.ts'
import type { SummaryPart } from './parts.ts'
import type { Culture, Fact, Result, Susceptibility } from './types.ts'
import { findUnconfirmed } from './unconfirmed.ts'

const words = text.results

/** Lists the records of an isolate, void ones included, with its organism first. */
const recordsOf = ({ organism, susceptibilities, details, drugLines }: Isolate): RecordFacts[] => {
  const companions = susceptibilities
    .flatMap((each) => drugLines.get(each) ?? [])
    .flatMap(({ drug, measures }) => [drug, ...measures])
  return [organism ?? [], susceptibilities, details, companions].flat()
}

/** Reads a susceptibility's category, such as R or S, from the result or else from its components. */
function findCategory(json: Json): ReturnType<typeof susceptibilityCategoryOf> {
  const components = valuesAt(json, 'component').map(objectOf)
  return [json, ...components].map(susceptibilityCategoryOf).find(Boolean)
}

/** Puts one drug's result into words: its category, its value, its MIC and its status. */
function readSusceptibility(record: RecordFacts, lines: DrugLines | undefined): Susceptibility {
  const { title, value, flags, json = {} } = record
  const category = findCategory(json)
  const dilution = valuesAt(json, 'extension').find((each) =>
    textAt(each, 'url').endsWith('/dilution-details'),
  )
  const mic = quantityWords(objectOf(dilution)['valueQuantity'])
  const isOneWord = /^(?:[a-z-]+|\d+)$/i.test(value)
  const repeatsCategory = isOneWord && parseSusceptibilityCategory(value) === category
  const isValueMissing = value.startsWith(text.noResult(''))
  const addsNothing =
    category !== undefined && (repeatsCategory || isValueMissing || lines?.drug === record)
  const shownFlags = flags.filter(({ isStatus, negates, code }) => {
    const isKnownStatus = isStatus && code !== 'unknown'
    return isKnownStatus || negates || code === 'possible-duplicate'
  })
  const parts = [
    category ? words.verdicts[category] : '',
    addsNothing ? '' : value,
    mic && words.mic(mic),
    ...(lines?.measures ?? []).map((each) => `${each.title} ${each.value}`),
    flagWords(shownFlags),
  ]
  const drug = lines?.drug.value ?? title.replace(/ \[Susceptibility\](?: by .*)?$/, '')
  return { drug, value: joined(parts, ', '), isResistant: category === 'R' || category === 'NS' }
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

/** Quotes an isolate's notes and conclusions, unless they have no words or only repeat its name. */
function quoteComments(
  isolate: Isolate,
  organismName: string,
  validRecords: RecordFacts[],
  lineage: readonly RecordFacts[],
): string[] {
  const lead = validRecords[0]!
  // If the organism's name is the record's title, its value is still to be shown.
  const isNamedByTitle = lead === isolate.organism && organismName === lead.title
  const validLineage = lineage.filter((each) => !isVoid(each))
  const comments = [
    isNamedByTitle ? resultWords(lead.json!) : '',
    ...textsAt(validRecords, 'json.note.text'),
    ...textsAt(validLineage, 'json.conclusion'),
  ]
  return comments
    .filter((each) => each !== organismName && /[\p{L}\d]/u.test(each))
    .map((each) => `“${each.replaceAll(/\s+/g, ' ')}”`)
}

/** For an isolate without a name: what its first record cites, and the organisms found beside it. */
function hintsAtOrganism(isolate: Isolate, lead: RecordFacts, otherOrganisms: string[]): string[] {
  const cited = isolate.organism || isInDoubt(lead) ? '' : textAt(lead.json, 'derivedFrom.display')
  return otherOrganisms.length > 0 ? [cited, words.beside(otherOrganisms)] : [cited]
}

/** Lists the valid susceptibilities without repeats, with the resistances first. */
function listSusceptibilities(isolate: Isolate): Susceptibility[] {
  const susceptibilities = isolate.susceptibilities
    .filter((each) => !isVoid(each))
    .map((each) => readSusceptibility(each, isolate.drugLines.get(each)))
  return firstOfEach(susceptibilities, ({ drug, value }) => drug + value).sort(
    (a, b) => Number(b.isResistant) - Number(a.isResistant) || compare(a.drug, b.drug),
  )
}

/**
 * Builds the line of one isolate from its records that are not void. The first of them, the lead,
 * gives the date and the specimen. `otherOrganisms` names the organisms that the same source found
 * at the same time. `unconfirmed` tells of the results for its former names.
 */
function buildCultureLine(
  isolate: Isolate,
  validRecords: RecordFacts[],
  otherOrganisms: string[],
  unconfirmed: readonly string[],
  family: ResultTree,
): Culture {
  const lead = validRecords[0]!
  const isLedByOrganism = lead === isolate.organism
  // An organism whose record is void must not be named, although its susceptibilities stay.
  const isOrganismVoid = isolate.organism !== undefined && !isLedByOrganism
  const organismName = isOrganismVoid ? '' : isolate.name
  const name =
    organismName.replaceAll(/\s+/g, ' ').replace(/ \(organism\)$/, '') || words.noOrganism
  const specimen = describeSpecimen(lead, organismName, family)
  const susceptibilities = listSusceptibilities(isolate)
  const lineage = [...new Set(validRecords.flatMap((each) => family.lineage(each)))]
  const isShownByComponents = ({ json }: RecordFacts): boolean =>
    Boolean(json!['component']) && isCulture(json!)
  const details = isolate.details.filter((each) => !isVoid(each) && !isShownByComponents(each))
  const remarks = distinct([
    ...unconfirmed,
    ...(organismName === '' ? hintsAtOrganism(isolate, lead, otherOrganisms) : []),
    ...details.map(({ title, value }) => `${title}: ${value}`),
    ...quoteComments(isolate, organismName, validRecords, lineage),
  ])
  const flags = isLedByOrganism ? lead.flags.filter(({ code }) => !code.endsWith('normal')) : []
  const heading = `${name} (${joined([specimen, whenWords(lead), flagWords(flags)], ', ')})`
  const line = joined([findingWords({ name: heading, susceptibilities }), ...remarks], '; ')
  const records = lineage.filter((each) => !isComponent(each))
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
  const records = recordsOf(isolate)
  const addsNothing = ({ json, value }: RecordFacts): boolean =>
    !value || value.startsWith(text.noResult('')) || 'result' in json!
  const ancestors = records.filter((each) => !isVoid(each)).flatMap((each) => family.lineage(each))
  const componentOwners = records.filter(isComponent).flatMap((part) => family.parents(part))
  return [...records, ...componentOwners, ...ancestors.filter(addsNothing)]
}

/** Builds the cultures' lines. `organismsByRecord` has the organisms of each record that these lines cover. */
export function summarizeCultures(
  results: readonly RecordFacts[],
  family: ResultTree,
): { part: SummaryPart; organismsByRecord: Map<RecordFacts, string[]> } {
  const isolates = findIsolates(results, family)
  /** Equal for the records that one source made at one time, and '' for a missing or void one. */
  const momentOf = (each?: RecordFacts): string =>
    each === undefined || isVoid(each) ? '' : each.source + each.date
  const byMoment = Map.groupBy(isolates, ({ organism }) => momentOf(organism))
  const unconfirmed = findUnconfirmed(isolates, family)
  const organismsByRecord = new Map<RecordFacts, string[]>()
  const lines: Culture[] = []
  const past: Fact[] = []
  for (const isolate of isolates) {
    const all = recordsOf(isolate)
    const validRecords = all.filter((each) => !isVoid(each))
    for (const each of all.filter(isVoid)) past.push(recordLine(each))
    const otherOrganisms = textsAt(byMoment.get(momentOf(validRecords[0])), 'name')
    const line =
      validRecords.length > 0
        ? buildCultureLine(
            isolate,
            validRecords,
            distinct(otherOrganisms),
            unconfirmed.get(isolate) ?? [],
            family,
          )
        : undefined
    if (line) lines.push(line)
    const organism = line?.name === words.noOrganism ? '' : textAt(line, 'name')
    for (const each of coveredRecords(isolate, family)) {
      const earlier = organismsByRecord.get(each) ?? []
      organismsByRecord.set(each, distinct([...earlier, organism]))
    }
  }
  lines.sort((a, b) => compare(instantOf(b.date), instantOf(a.date)) || compare(a.text, b.text))
  // Lines with the same words are copies of one culture, and become one line with all their records.
  const cultures = [...Map.groupBy(lines, (each) => each.text).values()].map((copies) => ({
    ...copies[0]!,
    records: copies.flatMap(({ records }) => records),
  }))
  return { part: { cultures, results: cultures.map(asResult), past }, organismsByRecord }
}
