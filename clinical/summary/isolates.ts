/** Finds the organisms among results, and what belongs to each. It never chooses between two. */
import { groupBy } from '../../primitives/group-by.ts'
import type { RecordFacts } from '../facts.ts'
import { listOf, objectOf, textAt, textsAt, valuesAt } from '../json.ts'
import { ANTIMICROBIAL, hasOrganismCode, isCulture, isSusceptibility } from '../microbiology.ts'
import { MICROBE, TESTED, verdictOf } from '../microbiology.ts'
import { codeWords, conceptWords, resultWords } from '../values.ts'
import { text } from '../words/words.ts'
import type { Family } from './family.ts'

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

/** A denial may stand before a list, as in "No Salmonella or Shigella", or after its microbe. */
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
  return mayBeName(value) && !TESTED.test(title) && !verdictOf(json) ? value : ''
}

/** The components of a culture are read as if they were its members. */
function componentsOf(whole: RecordFacts, family: Family): RecordFacts[] {
  const parts = listOf(whole.json!['component']).map(objectOf)
  if (parts.length === 0 || !isCulture(whole.json!) || isSusceptibility(whole.json!)) return []
  return parts.map((json) => {
    const title = conceptWords(json['code']) || codeWords(json['code'])
    const flags = whole.flags.filter(({ code }) => code !== 'abnormal')
    const part = { ...whole, json, title, flags, concept: json['code'], value: resultWords(json) }
    family.adopt(whole, part)
    return part
  })
}

/** What a record may share with its organism, the closest bond first. */
function bondsOf(record: RecordFacts, family: Family): unknown[] {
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

function namedIsolates(
  records: readonly RecordFacts[],
  tested: ReadonlySet<RecordFacts>,
  family: Family,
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

export function isolatesOf(results: readonly RecordFacts[], family: Family): Isolate[] {
  const records = results.flatMap((each) => [each, ...componentsOf(each, family)])
  const tested = new Set(records.filter((each) => hasAnswer(each) && isSusceptibility(each.json!)))
  const named = namedIsolates(records, tested, family)
  if (named.size === 0 && tested.size === 0) return []
  const bonded = groupBy(
    [...named.values()].flatMap((isolate) =>
      [...new Set(bondsOf(isolate.organism!, family))].map((bond) => ({ bond, isolate })),
    ),
    ({ bond }) => bond,
  )
  const wholes = new Set([...tested].map((each) => family.parents(each)[0]))
  const unnamed = new Map<string, Isolate>()

  function isolateBeside(record: RecordFacts): Isolate {
    const bonds = bondsOf(record, family)
    const [only, second] = bonds.map((bond) => bonded.get(bond)).find(Boolean) ?? []
    const own = family.specimen(record)
    const its = only && family.specimen(only.isolate.organism!)
    const isElsewhere = own && its && (own.json !== its.json || own.words !== its.words)
    // What it cites may be a second organism, which the reader does not have.
    const cited = textAt(record.json, 'derivedFrom.reference', 'derivedFrom.display')
    if (only && !second && !cited && !isElsewhere) return only.isolate
    const label = textAt(record.json, 'derivedFrom.display')
    const isName = mayBeName(label) && !/\d$/.test(label) && !isCulture({ code: label })
    const name = isName ? label : ([label, own?.words ?? ''].find(namesMicrobe) ?? '')
    const key = [
      record.source,
      record.date,
      family.parents(record)[0]?.record,
      cited,
      own?.words,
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
    const isTested =
      tested.has(record) ||
      ((owners || lineage.slice(1).some((each) => bonded.has(each) || TESTED.test(each.title))) &&
        (verdictOf(record.json!) ||
          (ANTIMICROBIAL.test(record.title) && !/level|trough|peak|serum/i.test(record.title))))
    // A component has no line of its own, so it must stand with its culture.
    const isPart =
      !record.json!['resourceType'] && (bonded.has(lineage[1]) || wholes.has(lineage[1]))
    // A report that names an organism may hold other tests too.
    if (!isTested && owners?.[0]!.organism!.json!['result']) continue
    for (const isolate of new Set(owners ?? (isTested || isPart ? [isolateBeside(record)] : [])))
      isolate[isTested ? 'susceptibilities' : 'details'].push(record)
  }
  return [...named.values(), ...unnamed.values()]
}
