/**
 * Groups microbiology results into isolates: an organism with its susceptibilities and other tests.
 * A result that could belong to either of two organisms is kept apart, never guessed.
 */
import { groupBy } from '../../primitives/collections/group-by.ts'
import type { RecordFacts } from '../facts.ts'
import { listOf, objectOf, textAt, textsAt, valuesAt } from '../json.ts'
import { ANTIMICROBIAL, hasOrganismCode, isCulture, isSusceptibility } from '../microbiology.ts'
import { MICROBE, TESTED, readVerdict } from '../microbiology.ts'
import { codeWords, conceptWords, resultWords } from '../values.ts'
import { text } from '../words/words.ts'
import type { ResultTree } from './family.ts'

export interface Isolate {
  /** The record of the organism, if there is one. */
  readonly organism: RecordFacts | undefined
  /** '' if the organism is not known. */
  readonly name: string
  readonly susceptibilities: RecordFacts[]
  /** Its other results, such as a colony count or a test for ESBL. */
  readonly details: RecordFacts[]
}

const ABSENT =
  /\b(?:no|not|any|none|sin|absent|sterile|screen\w*|cancell?ed|(?<!(?:gram|coag\w*|ase|esbl)\W+)neg(?:ativ[eo])?)\b/i
const NOT_FOUND =
  /^[^,(]*\b(?:not (?:isolated|detected|found|seen|recovered)|no growth|absent|(?<!(?:gram|coag|ase|esbl)\W+)negative)/i
const FILLER =
  /^\P{L}|^(?:ng\w*|tnp|qns|yes|few|rare|moderate|many|positive|detected|present|abnormal|(?:\w+ )?growth)\W*$|\b(?:see|final|prelim\w*|pending|progress|follow|flora|normal|complete\w*|received|performed)\b/iu
const NAME_MAX = 80

/**
 * Whether a text says that a microbe was found. A denial may stand before a list, as in "No
 * Salmonella or Shigella", or after its microbe.
 */
const namesMicrobe = (words: string): boolean =>
  words.split(/[;\n]|(?<=\w{2})\.\s/).some((sentence) => {
    const at = sentence.search(MICROBE)
    return at >= 0 && !ABSENT.test(sentence.slice(0, at)) && !NOT_FOUND.test(sentence.slice(at))
  })
const mayBeName = (words: string): boolean =>
  words !== '' && words.length < NAME_MAX && !ABSENT.test(words) && !FILLER.test(words)

const hasAnswer = ({ value, json }: RecordFacts): boolean =>
  value !== '' || 'interpretation' in json!

/** The organism that a record names, or ''. `isTested` says that susceptibilities are right below it. */
function organismIn(record: RecordFacts, isTested: boolean): string {
  const { title, json = {} } = record
  if (!isTested && !isCulture(json)) return ''
  if (hasOrganismCode(json)) return /^cancell?ed/i.test(title) ? '' : title
  if (json['resourceType'] === 'DiagnosticReport')
    return [record.value, isTested ? title : ''].find(namesMicrobe) ?? ''
  const written = resultWords(json)
  const value = written.startsWith(text.noResult('')) ? '' : written
  if (/^\d{6,}$/.test(value) && json['valueCodeableConcept'])
    return codeWords(json['valueCodeableConcept'])
  if (namesMicrobe(value)) return value
  if (isTested && MICROBE.test(title)) return title
  return mayBeName(value) && !TESTED.test(title) && !readVerdict(json) ? value : ''
}

/** Turns a culture's components into records, and enters them in the tree as its members. */
function expandComponents(whole: RecordFacts, family: ResultTree): RecordFacts[] {
  const parts = listOf(whole.json!['component']).map(objectOf)
  if (parts.length === 0 || !isCulture(whole.json!) || isSusceptibility(whole.json!)) return []
  return parts.map((json) => {
    const title = conceptWords(json['code']) || codeWords(json['code'])
    const flags = whole.flags.filter(({ code }) => code !== 'abnormal')
    const part = { ...whole, json, title, flags, concept: json['code'], value: resultWords(json) }
    family.addChild(whole, part)
    return part
  })
}

/** Lists what can tie a record to its organism, closest first: ancestors, specimens and order numbers. */
function sharedContexts(record: RecordFacts, family: ResultTree): unknown[] {
  const lineage = family.lineage(record)
  const reports = lineage.filter(({ json }) => json!['result'])
  const numbers = [
    ...valuesAt(reports, 'json.identifier').map((each) => textAt(each, 'value')),
    ...textsAt(lineage, 'json.basedOn.reference'),
  ]
  // A standing order has one number for many specimens.
  const orders = numbers.filter(Boolean).map((each) => `${record.date} ${each}`)
  const specimens = textsAt(lineage, 'json.specimen.reference').filter((url) => url[0] !== '#')
  const scope = `${record.account} ${record.source}`
  return [...lineage.slice(1), ...[...specimens, ...orders].map((each) => `${scope} ${each}`)]
}

/** Starts an isolate for each record that names an organism, keyed by that record. */
function namedIsolates(
  records: readonly RecordFacts[],
  tested: ReadonlySet<RecordFacts>,
  family: ResultTree,
): Map<unknown, Isolate> {
  const above = new Set([...tested].flatMap((each) => family.parents(each)))
  const isolates = new Map<unknown, Isolate>()
  for (const organism of records) {
    const name = tested.has(organism) ? '' : organismIn(organism, above.has(organism))
    if (name) isolates.set(organism, { organism, name, susceptibilities: [], details: [] })
  }
  // A report's or a culture's own words give way to the organisms that its results name.
  for (const each of records.filter((one) => isolates.has(one)))
    for (const parent of family.lineage(each).slice(1))
      if (parent.json!['result'] || !above.has(parent)) isolates.delete(parent)
  for (const each of tested)
    for (const parent of each.json!['derivedFrom'] ? family.parents(each) : [])
      if (parent.json!['result']) isolates.delete(parent)
  return isolates
}

const mayBeSusceptibility = ({ json, title }: RecordFacts): boolean =>
  readVerdict(json!) !== undefined ||
  (ANTIMICROBIAL.test(title) && !/level|trough|peak|serum/i.test(title))

/** Finds the organisms, and then assigns each susceptibility and other test to its isolate. */
export function findIsolates(results: readonly RecordFacts[], family: ResultTree): Isolate[] {
  const records = results.flatMap((each) => [each, ...expandComponents(each, family)])
  const tested = new Set(records.filter((each) => hasAnswer(each) && isSusceptibility(each.json!)))
  const named = namedIsolates(records, tested, family)
  if (named.size === 0 && tested.size === 0) return []
  const byContext = groupBy(
    [...named.values()].flatMap((isolate) =>
      [...new Set(sharedContexts(isolate.organism!, family))].map((context) => ({
        context,
        isolate,
      })),
    ),
    ({ context }) => context,
  )
  const testedParents = new Set([...tested].map((each) => family.parents(each)[0]))
  const unnamed = new Map<string, Isolate>()

  /** For a record with no organism above it: the only isolate that it is tied to, or else one apart. */
  function findOrCreateIsolate(record: RecordFacts): Isolate {
    const contexts = sharedContexts(record, family)
    const [only, second] = contexts.map((context) => byContext.get(context)).find(Boolean) ?? []
    const specimen = family.specimen(record)
    const organismSpecimen = only && family.specimen(only.isolate.organism!)
    const isElsewhere =
      specimen &&
      organismSpecimen &&
      (specimen.json !== organismSpecimen.json || specimen.words !== organismSpecimen.words)
    // What it cites may be a second organism, which the reader does not have.
    const cited = textAt(record.json, 'derivedFrom.reference', 'derivedFrom.display')
    if (only && !second && !cited && !isElsewhere) return only.isolate
    const label = textAt(record.json, 'derivedFrom.display')
    const isName = mayBeName(label) && !/\d$/.test(label) && !isCulture({ code: label })
    const name = isName ? label : ([label, specimen?.words ?? ''].find(namesMicrobe) ?? '')
    const key = [
      record.source,
      record.date,
      family.parents(record)[0]?.record,
      cited,
      specimen?.words,
    ].join('\n')
    if (!unnamed.has(key))
      unnamed.set(key, { organism: undefined, name, susceptibilities: [], details: [] })
    return unnamed.get(key)!
  }

  for (const record of records.filter((each) => hasAnswer(each) && !named.has(each))) {
    const lineage = family.lineage(record)
    const owners = lineage
      .map((each) => family.parents(each).flatMap((parent) => named.get(parent) ?? []))
      .find((found) => found.length > 0)
    // In a culture, a letter or a concentration is enough.
    const isInCulture =
      owners !== undefined ||
      lineage.slice(1).some((each) => byContext.has(each) || TESTED.test(each.title))
    const isTested = tested.has(record) || (isInCulture && mayBeSusceptibility(record))
    // A component has no line of its own, so it must stand with its culture.
    const isPart =
      !record.json!['resourceType'] && (byContext.has(lineage[1]) || testedParents.has(lineage[1]))
    // A report that names an organism may hold other tests too.
    if (!isTested && owners?.[0]!.organism!.json!['result']) continue
    if (!owners && !isTested && !isPart) continue
    for (const isolate of new Set(owners ?? [findOrCreateIsolate(record)]))
      isolate[isTested ? 'susceptibilities' : 'details'].push(record)
  }
  return [...named.values(), ...unnamed.values()]
}
