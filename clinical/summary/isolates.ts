/**
 * Groups microbiology results into isolates: an organism with its susceptibilities and other tests.
 * A result that could belong to either of two organisms is kept apart, never guessed.
 * A record is "above" another if it is that record's report, panel or organism (see family.ts).
 */
import { hasFlag, type RecordFacts } from '../facts.ts'
import { listOf, objectOf, textAt, textsAt, valuesAt } from '../json.ts'
import { ANTIMICROBIAL, hasOrganismCode, isCulture, isSusceptibility } from '../microbiology.ts'
import { MICROBE, SUSCEPTIBILITY_TEST, susceptibilityCategoryOf } from '../microbiology.ts'
import { codeWords, conceptWords, resultWords } from '../values.ts'
import { text } from '../words/words.ts'
import { pairDrugLines, type DrugLines } from './medicines/drug-lines.ts'
import type { ResultTree } from './family.ts'

export interface Isolate {
  /** The record of the organism, if there is one. */
  readonly organism: RecordFacts | undefined
  /** '' if the organism is not known. */
  readonly name: string
  readonly susceptibilities: RecordFacts[]
  /** Its other results, such as a colony count or a test for ESBL. */
  readonly details: RecordFacts[]
  /** For each susceptibility of the chart that does not name its drug, the lines that go with it. */
  readonly drugLines: ReadonlyMap<RecordFacts, DrugLines>
}

/** Words that deny a finding. The "negative" of "Gram-negative" and the like denies nothing. */
const ABSENT =
  /\b(?:no|not|any|none|sin|absent|sterile|screen\w*|cancell?ed|(?<!(?:gram|coag\w*|ase|esbl)\W+)neg(?:ativ[eo])?)\b/i
/** A denial that follows a microbe's name in the same clause. */
const NOT_FOUND =
  /^[^,(]*\b(?:not (?:isolated|detected|found|seen|recovered)|no growth|absent|(?<!(?:gram|coag|ase|esbl)\W+)negative)/i
/** Answers that give an amount, a status or a remark instead of an organism. */
const FILLER =
  /^\P{L}|^(?:ng\w*|tnp|qns|yes|few|rare|moderate|many|positive|detected|present|abnormal|(?:\w+ )?growth)\W*$|\b(?:see|final|prelim\w*|pending|progress|follow|flora|normal|complete\w*|received|performed)\b/iu
const NAME_MAX = 80

/**
 * Whether a text says that a microbe was found. A denial may stand before a list, as in "No
 * Salmonella or Shigella", or after its microbe.
 */
export const namesMicrobe = (words: string): boolean =>
  words.split(/[;\n]|(?<=\w{2})\.\s/).some((sentence) => {
    const at = sentence.search(MICROBE)
    return at >= 0 && !ABSENT.test(sentence.slice(0, at)) && !NOT_FOUND.test(sentence.slice(at))
  })

/** Whether a text could be the name of an organism that the list of microbes lacks. */
const mayBeName = (words: string): boolean =>
  words !== '' && words.length < NAME_MAX && !ABSENT.test(words) && !FILLER.test(words)

const hasAnswer = ({ value, json }: RecordFacts): boolean =>
  value !== '' || 'interpretation' in json!

/** Whether a record is an Observation's component, which `addComponentsToTree` made into a record. */
export const isComponent = ({ json }: RecordFacts): boolean => !json!['resourceType']
/** Whether the update rules could not tell which result a record is a version of. */
export const isInDoubt = (record: RecordFacts): boolean => hasFlag(record, 'possible-duplicate')
const listsResults = ({ json }: RecordFacts): boolean => Boolean(json!['result'])

/** The organism that a record names, or ''. `hasDrugTests` says that susceptibilities are right below it. */
function organismIn(record: RecordFacts, hasDrugTests: boolean): string {
  const { title, json = {} } = record
  if (!hasDrugTests && !isCulture(json)) return ''
  if (hasOrganismCode(json)) return /^cancell?ed/i.test(title) ? '' : title
  if (json['resourceType'] === 'DiagnosticReport') {
    if (namesMicrobe(record.value)) return record.value
    return hasDrugTests && namesMicrobe(title) ? title : ''
  }
  const written = resultWords(json)
  const value = written.startsWith(text.noResult('')) ? '' : written
  const isBareCode = /^\d{6,}$/.test(value)
  if (isBareCode && json['valueCodeableConcept']) return codeWords(json['valueCodeableConcept'])
  if (namesMicrobe(value)) return value
  if (hasDrugTests && MICROBE.test(title)) return title
  if (!mayBeName(value)) return ''
  const isDrugTest = SUSCEPTIBILITY_TEST.test(title) || susceptibilityCategoryOf(json) !== undefined
  return isDrugTest ? '' : value
}

/** Turns a culture's components into records, and enters them in the tree as its members. */
function addComponentsToTree(culture: RecordFacts, family: ResultTree): RecordFacts[] {
  const parts = listOf(culture.json!['component']).map(objectOf)
  if (parts.length === 0 || !isCulture(culture.json!) || isSusceptibility(culture.json!)) return []
  return parts.map((json) => {
    const title = conceptWords(json['code']) || codeWords(json['code'])
    const flags = culture.flags.filter(({ code }) => code !== 'abnormal')
    const part = { ...culture, json, title, flags, concept: json['code'], value: resultWords(json) }
    family.addChild(culture, part)
    return part
  })
}

/** Lists what can tie a record to its organism, closest first: ancestors, specimens and order numbers. */
export function sharedContexts(record: RecordFacts, family: ResultTree): unknown[] {
  const lineage = family.lineage(record)
  const reports = lineage.filter(listsResults)
  const orderNumbers = [
    ...valuesAt(reports, 'json.identifier').map((each) => textAt(each, 'value')),
    ...textsAt(lineage, 'json.basedOn.reference'),
  ]
  // A standing order has one number for many specimens, so the date belongs to the key.
  const orders = orderNumbers.filter(Boolean).map((each) => `${record.date} ${each}`)
  const specimens = textsAt(lineage, 'json.specimen.reference').filter((url) => url[0] !== '#')
  const scope = `${record.account} ${record.source}`
  return [...lineage.slice(1), ...[...specimens, ...orders].map((each) => `${scope} ${each}`)]
}

/** Starts an isolate for each record that names an organism, keyed by that record. */
function namedIsolates(
  records: readonly RecordFacts[],
  drugTests: ReadonlySet<RecordFacts>,
  drugLines: Isolate['drugLines'],
  family: ResultTree,
): Map<RecordFacts, Isolate> {
  const drugTestParents = new Set([...drugTests].flatMap((each) => family.parents(each)))
  const isolates = new Map<RecordFacts, Isolate>()
  for (const organism of records.filter((each) => !drugTests.has(each))) {
    const name = organismIn(organism, drugTestParents.has(organism))
    if (name)
      isolates.set(organism, { organism, name, susceptibilities: [], details: [], drugLines })
  }
  // A report's or a culture's own words give way to the organisms that its results name.
  const ancestors = [...isolates.keys()].flatMap((each) => family.lineage(each).slice(1))
  for (const ancestor of ancestors)
    if (listsResults(ancestor) || !drugTestParents.has(ancestor)) isolates.delete(ancestor)
  // A susceptibility that cites its organism does not belong to the one that its report names.
  const testsCitingOrigin = [...drugTests].filter(({ json }) => json!['derivedFrom'])
  const reports = testsCitingOrigin.flatMap((each) => family.parents(each)).filter(listsResults)
  for (const report of reports) isolates.delete(report)
  return isolates
}

/**
 * Whether a result has a susceptibility category such as R, or names an antimicrobial but not its
 * blood level.
 */
const mayBeSusceptibility = ({ json, title }: RecordFacts): boolean =>
  susceptibilityCategoryOf(json!) !== undefined ||
  (ANTIMICROBIAL.test(title) && !/level|trough|peak|serum/i.test(title))

/** Lists, for each of the `sharedContexts`, the isolates whose organism has it. */
export function indexByContext(
  isolates: Iterable<Isolate>,
  family: ResultTree,
): Map<unknown, Isolate[]> {
  const byContext = new Map<unknown, Isolate[]>()
  for (const isolate of isolates)
    for (const context of new Set(sharedContexts(isolate.organism!, family))) {
      const sharing = byContext.get(context) ?? []
      sharing.push(isolate)
      byContext.set(context, sharing)
    }
  return byContext
}

const citedOrigin = ({ json }: RecordFacts): string =>
  textAt(json, 'derivedFrom.reference', 'derivedFrom.display')

/** Finds the one isolate that shares a record's closest context, if nothing speaks against it. */
function findOnlyIsolate(
  record: RecordFacts,
  byContext: ReadonlyMap<unknown, Isolate[]>,
  family: ResultTree,
): Isolate | undefined {
  // What it cites may be a second organism, which the reader does not have.
  if (citedOrigin(record) !== '') return undefined
  const closest = sharedContexts(record, family).find((context) => byContext.has(context))
  const candidates = byContext.get(closest) ?? []
  if (candidates.length !== 1) return undefined
  const isolate = candidates[0]!
  const specimen = family.specimen(record)
  const organismSpecimen = family.specimen(isolate.organism!)
  if (!specimen || !organismSpecimen) return isolate
  const isSame =
    specimen.json === organismSpecimen.json && specimen.words === organismSpecimen.words
  return isSame ? isolate : undefined
}

/** Takes an organism's name from the display of a record's origin or specimen, or returns ''. */
function nameFromReferences(record: RecordFacts, family: ResultTree): string {
  const label = textAt(record.json, 'derivedFrom.display')
  const endsInNumber = /\d$/.test(label)
  if (mayBeName(label) && !endsInNumber && !isCulture({ code: label })) return label
  if (namesMicrobe(label)) return label
  const specimenName = family.specimen(record)?.words ?? ''
  return namesMicrobe(specimenName) ? specimenName : ''
}

/** Finds the isolates of the nearest organisms above a record. The list is empty if there is none. */
function isolatesAbove(
  record: RecordFacts,
  namedByRecord: ReadonlyMap<RecordFacts, Isolate>,
  family: ResultTree,
): Isolate[] {
  for (const each of family.lineage(record)) {
    const found = family.parents(each).flatMap((parent) => namedByRecord.get(parent) ?? [])
    if (found.length > 0) return found
  }
  return []
}

/** Finds the organisms, and then assigns each susceptibility and other test to its isolate. */
export function findIsolates(results: readonly RecordFacts[], family: ResultTree): Isolate[] {
  const { byVerdict: drugLines, unpaired } = pairDrugLines(results, family)
  const companions = new Set(
    [...drugLines.values()].flatMap((each) => [each.drug, ...each.measures]),
  )
  const records = results
    .filter((each) => drugLines.has(each) || !(companions.has(each) || unpaired.has(each)))
    .flatMap((each) => [each, ...addComponentsToTree(each, family)])
  const drugTests = new Set(
    records.filter(
      (each) => drugLines.has(each) || (hasAnswer(each) && isSusceptibility(each.json!)),
    ),
  )
  const namedByRecord = namedIsolates(records, drugTests, drugLines, family)
  if (namedByRecord.size === 0 && drugTests.size === 0) return []
  const byContext = indexByContext(namedByRecord.values(), family)
  const drugTestPanels = new Set([...drugTests].map((each) => family.parents(each)[0]))
  const unnamedByKey = new Map<string, Isolate>()

  /** Finds or starts the isolate of a record that no organism can be shown to own. */
  function findOrAddUnnamed(record: RecordFacts): Isolate {
    const parent = family.parents(record)[0]?.record
    const specimen = family.specimen(record)?.words
    const origin = isInDoubt(record) ? 'in doubt' : citedOrigin(record)
    const key = [record.source, record.date, parent, origin, specimen].join('\n')
    if (!unnamedByKey.has(key)) {
      const name = isInDoubt(record) ? '' : nameFromReferences(record, family)
      unnamedByKey.set(key, {
        organism: undefined,
        name,
        susceptibilities: [],
        details: [],
        drugLines,
      })
    }
    return unnamedByKey.get(key)!
  }

  /** Says in which list of an isolate a record belongs, or returns undefined if it is in none. */
  function chooseList(
    record: RecordFacts,
    owningIsolates: readonly Isolate[],
  ): 'susceptibilities' | 'details' | undefined {
    if (drugTests.has(record)) return 'susceptibilities'
    const ancestors = family.lineage(record).slice(1)
    const isInCulture =
      owningIsolates.length > 0 ||
      ancestors.some((each) => byContext.has(each) || SUSCEPTIBILITY_TEST.test(each.title))
    // In a culture, a letter or a concentration is enough to make a susceptibility.
    if (isInCulture && mayBeSusceptibility(record)) return 'susceptibilities'
    // A report that names an organism may hold other tests too, and these keep their own lines.
    if (owningIsolates.length > 0)
      return listsResults(owningIsolates[0]!.organism!) ? undefined : 'details'
    // A component has no line of its own, so it must stand with its culture.
    const hasCulture = byContext.has(ancestors[0]) || drugTestPanels.has(ancestors[0])
    return isComponent(record) && hasCulture ? 'details' : undefined
  }

  for (const record of records.filter((each) => hasAnswer(each) && !namedByRecord.has(each))) {
    const owningIsolates = isolatesAbove(record, namedByRecord, family)
    const list = chooseList(record, owningIsolates)
    if (list === undefined) continue
    if (list === 'susceptibilities' && isInDoubt(record)) {
      findOrAddUnnamed(record)[list].push(record)
      continue
    }
    for (const isolate of new Set(owningIsolates)) isolate[list].push(record)
    if (owningIsolates.length > 0) continue
    // With no organism above it, it joins the only one that shares its context, or stays apart.
    const isolate = findOnlyIsolate(record, byContext, family) ?? findOrAddUnnamed(record)
    isolate[list].push(record)
  }
  return [...namedByRecord.values(), ...unnamedByKey.values()]
}
