/** Groups results by test, for the summary, its graphs and its panels. When in doubt, they stay apart. */
import { groupBy } from '../../primitives/collections/group-by.ts'
import { emergencyKindOf } from '../emergency-kind.ts'
import { hasFlag, type RecordFacts } from '../facts.ts'
import { distinct, textsAt } from '../json.ts'
import { isFromPatientsApplication } from '../origin.ts'
import { LOINC_PREFIX, testOfTerm, type Test } from '../terminology/tests.ts'
import { codeTokens } from '../units/quantities.ts'
import { codeWords, conceptOrCode, conceptWords, folded } from '../values.ts'
import { text } from '../words/words.ts'
import type { ResultTree } from './family.ts'
import { flagWords, nameKey } from './lines.ts'
import type { Result } from './types.ts'

/** All results of one test, which make one line, one graph and one row of a table. */
export interface Row<T extends RecordFacts = RecordFacts> {
  readonly key: string
  readonly test: Test | undefined
  readonly labels: Pick<Result, 'name' | 'plainName' | 'panel' | 'about'> & { group: Group }
  /** In the order given. */
  readonly all: readonly T[]
}
export type Group = NonNullable<Result['group']>

/** The results that one source names and codes alike. */
interface TestVariant {
  readonly all: readonly RecordFacts[]
  /** The specimen and site, where the name does not give them. */
  readonly qualifiers: readonly string[]
  /** What must be equal beside the test. */
  readonly scope: string
  readonly test: Test | undefined
  /** Its codes that name one test, or ''. */
  readonly exact: string
  /** Its name, with its other codes. */
  readonly local: string
}

const SATURATION = '2708-6'
const SNOMED_PREFIX = 'http://snomed.info/sct|'
/** "Laboratory test", "reference laboratory's result", "comment", "finding", "unknown" and the like. */
const CATCH_ALL = new Set(
  `19146-0 49549-9 26436-6 30954-2 11502-2 18719-5 18723-7 18725-2 18748-4 8251-1 48767-8 34109-9
  56850-1 75321-0 29308-4 8716-3 15220000 108252007 404684003 261665006 74964007`.split(/\s+/),
)
const isExact = (term: string): boolean =>
  /^http:\/\/(?:loinc\.org\|[1-9]\d*-\d|snomed\.info\/sct\|\d{6,})$/.test(term) &&
  !CATCH_ALL.has(term.split('|')[1]!)

/** A specimen's name may hold its number too, so only these words tell two tests apart. */
const FLUIDS = Object.entries({
  CSF: /\b(?:csf|cerebrospinal|spinal fluid)\b/i,
  urine: /\b(?:urin[ea]|orina|ur$)/i,
  pleural: /\bpleural/i,
  peritoneal: /\b(?:peritoneal|ascit)/i,
  synovial: /\b(?:synovial|joint fluid)/i,
  stool: /\b(?:stool|fa?ec(?:es|al))\b/i,
  fluid: /\bfluid\b/i,
  sputum: /\bsputum\b/i,
  cord: /\bcord\b/i,
  arterial: /\b(?:arterial|blda|abg)\b/i,
  venous: /\b(?:venous|bldv|vbg)\b/i,
})
const BLOOD = /blood|serum|plasma|sangre|suero|^(?:ser|plas|bld|wb|ppp)/i
const fluidIn = (words: string): string => FLUIDS.find(([, each]) => each.test(words))?.[0] ?? ''

/**
 * Names the body fluid that was tested, or '' for blood. A result without a LOINC code may have its
 * specimen only in its report's name.
 */
function findFluid(result: RecordFacts, family: ResultTree): string {
  const { words = '', type = '' } = family.specimen(result) ?? {}
  const stated = words && fluidIn(words)
  if (stated || BLOOD.test(words) || (!type && family.parents(result).length === 0)) return stated
  if (codeTokens(result.concept).some((term) => term.startsWith(LOINC_PREFIX) && isExact(term)))
    return ''
  return type || fluidIn(textsAt(family.parents(result), 'title').join(' '))
}

export const otherSubjectWords = ({ flags }: RecordFacts): string =>
  flagWords(flags.filter(({ code }) => code === 'other-subject'))

/** Labels the patient's own measurements, which get a row and a graph apart from the hospital's. */
const reporterOf = ({ json }: RecordFacts): string[] =>
  isFromPatientsApplication(json) ? [text.fromPatient] : []

const HEADING =
  /^(?:problem|condition|complaint|symptom|diagnosis|functional limitation)$|(?:finding|assertion)$/i

const isHeading = (title: string): boolean => title === text.results.finding || HEADING.test(title)

/** Under a mere heading, each coded value is a finding of its own, and replaces no other. */
const findingOf = ({ json, title, value }: RecordFacts): string =>
  json!['valueCodeableConcept'] && isHeading(title) ? value : ''

/**
 * Whether an Observation gets a line among the results. Two sorts do not: a date that a ward noted
 * under its own code, such as that of a dressing change, and a finding with no words in its name or
 * its value.
 */
export function isResultLine(record: RecordFacts): boolean {
  const { json = {}, concept, title, type, value } = record
  if (hasFlag(record, 'abnormal') || 'component' in json) return true
  if ('valueDateTime' in json || 'valuePeriod' in json || 'valueTime' in json) {
    const isOfPregnancy = emergencyKindOf(json) === 'pregnancy' || /menstr|\blmp\b/i.test(title)
    return (
      isOfPregnancy ||
      codeTokens(concept).some((term) => term.startsWith(LOINC_PREFIX) && isExact(term))
    )
  }
  const answer = json['valueCodeableConcept']
  if (!answer || conceptWords(answer) || !/\d{3}/.test(value)) return true
  const isBareCode = title === codeWords(concept) && !codeTokens(concept).some(isExact)
  return !(isHeading(title) || title === type || isBareCode)
}

function chooseGroup({ kind, json }: RecordFacts, test?: Test): Group {
  const categories = [...textsAt(json, 'category.coding.code'), test?.category]
  if (kind === 'vitals' || test?.category === 'vital-signs') return 'vitals'
  if (categories.includes('survey')) return 'survey'
  return categories.includes('laboratory') || categories.includes('LAB') ? 'laboratory' : 'other'
}

/** What a name may say beyond its code. */
const CIRCUMSTANCE =
  /(?<!non.?)fasting|postprandial|trough|peak|(?<!height.*)standing(?!.*height)|birth|ideal/i

/** Selects the codes that identify a test: those of LOINC, or else those of SNOMED CT. */
function standardCodes(terms: readonly string[], title: string): string[] {
  const [loinc = [], snomed = []] = [LOINC_PREFIX, SNOMED_PREFIX].map((prefix) =>
    terms.filter((term) => term.startsWith(prefix) && isExact(term)),
  )
  // "Sodium" under the code of potassium proves nothing.
  const masses = [title, ...loinc].flatMap((each) => testOfTerm(each)?.gramsPerMole || [])
  if (new Set(masses).size > 1) return []
  return loinc.length > 0 ? loinc : snomed
}

/** Looks up a result's test in the table. All of its standard codes must name the same test. */
function findKnownTest(one: RecordFacts, standard: readonly string[]): Test | undefined {
  // A second code may be narrower, as birth weight is beside weight.
  const [known, ...rest] = standard.map(testOfTerm)
  // FHIR gives pulse oximetry the code of the laboratory's arterial saturation.
  const isBloodGas = known?.codes[0] === SATURATION && chooseGroup(one) === 'laboratory'
  return !isBloodGas && rest.every((each) => each === known) ? known : undefined
}

/** Works out which test some results are, given that one source names and codes them alike. */
function identifyVariant(all: readonly RecordFacts[], family: ResultTree): TestVariant {
  const one = all[0]!
  const { title, type, source } = one
  const terms = distinct(codeTokens(one.concept)).sort()
  const standard = standardCodes(terms, title)
  const test = findKnownTest(one, standard)
  const isVital = chooseGroup(one, test) === 'vitals'
  const fluid = findFluid(one, family)
  const site = isVital ? '' : conceptOrCode(one.json!['bodySite'])
  const lacks = (name: string, part: string): boolean => !folded(name).includes(folded(part))
  const qualifiers = [fluid, site].filter((each) => lacks(title, each))
  const said = [fluid || (isVital ? '' : fluidIn(title)), CIRCUMSTANCE.exec(title)?.[0] ?? '']
  // Blood comes from a vein unless the test says otherwise.
  const implied = `${test?.name.en} ${isVital || fluidIn(test?.name.en ?? '') ? '' : 'venous'}`
  const extraQualifiers = test ? said.filter((each) => lacks(implied, each)) : qualifiers
  const reporter = reporterOf(one)
  const section = terms.filter((term) => term.startsWith('urn:stele:hl7v2:section'))
  const others = terms.filter((term) => !standard.includes(term))
  const codes = others.map((term) => (term[0] === '|' ? source + term : term))
  return {
    all,
    qualifiers: [...qualifiers, ...reporter],
    // A report may have the code of its only result.
    scope: [
      type,
      otherSubjectWords(one),
      findingOf(one),
      extraQualifiers.map(folded),
      section,
      ...reporter,
    ].join('\n'),
    test: extraQualifiers.length + reporter.length > 0 ? undefined : test,
    exact: test?.codes[0] ?? standard.join(),
    local: `${title === type ? source + one.record : nameKey(title)}\n${codes}`,
  }
}

/** Whether a source gives one code to several names and values at once, as with a panel's code. */
function isOverused(variants: readonly TestVariant[]): boolean {
  if (new Set(variants.map(({ local }) => local)).size < 2) return false
  const results = variants.flatMap(({ all }) => all)
  const moments = groupBy(
    results,
    (each) => `${each.source} ${each.ms} ${codeTokens(each.concept).filter(isExact)}`,
  )
  return [...moments.values()].some(([first, ...others]) =>
    others.some(
      ({ title, value }) => value !== first!.value && nameKey(title) !== nameKey(first!.title),
    ),
  )
}

function titleOf({ title, type }: RecordFacts): string {
  if (title === type) return text.unnamed(type)
  if (/\bassertion$/i.test(title)) return text.results.finding
  return title.replace(' panel with all children optional', '')
}

function buildLabels(
  newest: RecordFacts,
  qualifiers: readonly string[],
  test?: Test,
): Row['labels'] {
  const { language } = text.results
  const title = titleOf(newest)
  const name = qualifiers.length > 0 ? `${title} (${qualifiers.join(', ')})` : title
  const group = chooseGroup(newest, test)
  if (test === undefined) return { name, group }
  const plain = { plainName: test.name[language], about: test.about[language] }
  const own = conceptWords(newest.concept) ? name : plain.plainName
  return { name: own, group, ...plain, panel: test.panel[language] }
}

/** Groups results into one row for each test. `results` are newest first. */
export function groupByTest<T extends RecordFacts>(
  results: readonly T[],
  family: ResultTree,
): Row<T>[] {
  const alike = groupBy(results, (each) => {
    const { source, type, title, record, concept, json } = each
    const site = json!['bodySite'] && conceptOrCode(json!['bodySite'])
    const context = [
      source,
      type,
      each.kind,
      otherSubjectWords(each),
      findingOf(each),
      findFluid(each, family),
      site,
      ...reporterOf(each),
    ]
    return [...context, title === type ? record : title, codeTokens(concept)].join('\n')
  })
  const variants = [...alike.values()].map((all) => identifyVariant(all, family))
  const coded = variants.filter(({ exact }) => exact)
  const byCode = groupBy(coded, ({ scope, exact }) => scope + exact)
  const doubted = new Set([...byCode.values()].filter(isOverused).flat())
  const byLocal = groupBy(coded, ({ scope, local }) => scope + local)
  const placed = new Map<RecordFacts, Pick<TestVariant, 'qualifiers' | 'test'> & { key: string }>()
  for (const own of variants) {
    // A sender may add the LOINC code to its own code in only some records.
    const codedMatches =
      own.exact || own.local.endsWith('\n') ? [] : (byLocal.get(own.scope + own.local) ?? [])
    const best =
      distinct(codedMatches.map(({ exact }) => exact)).length === 1 ? codedMatches[0]! : own
    const isProven = best.exact !== '' && !doubted.has(best)
    const key = `${best.scope}\n${best.exact}\n${isProven ? '' : best.local}`
    const place = { key, qualifiers: own.qualifiers, test: isProven ? best.test : undefined }
    for (const each of own.all) placed.set(each, place)
  }
  return [...groupBy(results, (each) => placed.get(each)!.key)].map(([key, all]) => {
    const { qualifiers, test } = placed.get(all[0]!)!
    return { key, test, labels: buildLabels(all[0]!, qualifiers, test), all }
  })
}
