/** Groups results by test, for the summary, its graphs and its panels. When in doubt, they stay apart. */
import { emergencyKindOf } from '../emergency-kind.ts'
import { hasFlag, type RecordFacts } from '../facts.ts'
import { distinct, textsAt } from '../json.ts'
import { isFromPatientsApplication } from '../origin.ts'
import { LOINC_PREFIX, testOfTerm, type Test } from '../terminology/tests.ts'
import { codeTokens } from '../units/quantities.ts'
import { codeWords, conceptOrCode, conceptWords, folded } from '../values.ts'
import { text } from '../words/words.ts'
import type { ResultTree } from './family.ts'
import { reportNameOf } from './findings.ts'
import { flagWords, nameKey } from './lines.ts'
import { placeOf } from './places.ts'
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
  /** The study, specimen and site, where the name does not give them. */
  readonly qualifiers: readonly string[]
  /** What must be equal beside the test, such as the record's type and whom it is about. */
  readonly scope: string
  readonly test: Test | undefined
  /** Its standard codes that name one test, or ''. */
  readonly standardKey: string
  /** Its name, with its other codes. */
  readonly localKey: string
}

const SATURATION = '2708-6'
const SNOMED_PREFIX = 'http://snomed.info/sct|'
/** "Laboratory test", "reference laboratory's result", "comment", "finding", "unknown" and the like. */
const CATCH_ALL = new Set(
  `19146-0 49549-9 26436-6 30954-2 11502-2 18719-5 18723-7 18725-2 18748-4 8251-1 48767-8 34109-9
  56850-1 75321-0 29308-4 8716-3 15220000 108252007 404684003 261665006 74964007`.split(/\s+/),
)
/** Whether a term is a LOINC or SNOMED CT code that names one test. */
const isExact = (term: string): boolean =>
  /^http:\/\/(?:loinc\.org\|[1-9]\d*-\d|snomed\.info\/sct\|\d{6,})$/.test(term) &&
  !CATCH_ALL.has(term.split('|')[1]!)

const hasExactLoinc = (concept: unknown): boolean =>
  codeTokens(concept).some((term) => term.startsWith(LOINC_PREFIX) && isExact(term))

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
  const statedBySpecimen = fluidIn(words)
  if (statedBySpecimen !== '') return statedBySpecimen
  if (BLOOD.test(words)) return ''
  if (!type && family.parents(result).length === 0) return ''
  // A LOINC code implies its specimen.
  if (hasExactLoinc(result.concept)) return ''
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

/** The coded value under a mere heading, or else ''. Each is a finding that replaces no other. */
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
    return isOfPregnancy || hasExactLoinc(concept)
  }
  const answer = json['valueCodeableConcept']
  const isAnswerBareCode = answer && !conceptWords(answer) && /\d{3}/.test(value)
  if (!isAnswerBareCode) return true
  const isTitleBareCode = title === codeWords(concept) && !codeTokens(concept).some(isExact)
  const isUnnamed = isHeading(title) || title === type || isTitleBareCode
  return !isUnnamed
}

/** Chooses a result's group by its category, or by that of its known test. */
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
  // A name and a code of different substances, as "Sodium" under the code of potassium, prove nothing.
  const molarMasses = [title, ...loinc].flatMap((each) => testOfTerm(each)?.gramsPerMole || [])
  if (new Set(molarMasses).size > 1) return []
  return loinc.length > 0 ? loinc : snomed
}

/** Looks up a result's test in the table. All of its standard codes must name the same test. */
function findKnownTest(one: RecordFacts, standardTerms: readonly string[]): Test | undefined {
  // A second code may be narrower, as birth weight is beside weight.
  const [firstTest, ...rest] = standardTerms.map(testOfTerm)
  // FHIR gives pulse oximetry the code of the laboratory's arterial saturation.
  const isBloodGas = firstTest?.codes[0] === SATURATION && chooseGroup(one) === 'laboratory'
  if (isBloodGas) return undefined
  const doCodesAgree = rest.every((each) => each === firstTest)
  return doCodesAgree ? firstTest : undefined
}

const lacksPhrase = (name: string, part: string): boolean => !folded(name).includes(folded(part))

/** Lists the fluid and the circumstance, such as fasting, that a result has but its known test does not. */
function qualifiersBeyond(test: Test, title: string, fluid: string, isVital: boolean): string[] {
  const fluidInTitle = isVital ? '' : fluidIn(title)
  const statedFluid = fluid || fluidInTitle
  const circumstance = CIRCUMSTANCE.exec(title)?.[0] ?? ''
  // Blood comes from a vein unless the test says otherwise.
  const isVenous = !isVital && fluidIn(test.name.en) === ''
  const impliedFluid = isVenous ? 'venous' : ''
  const implied = `${test.name.en} ${impliedFluid}`
  return [statedFluid, circumstance].filter((each) => lacksPhrase(implied, each))
}

/** Builds the key of a result's name and other codes. A code without a system holds only at its source. */
function buildLocalKey(
  { title, type, source, record }: RecordFacts,
  terms: readonly string[],
): string {
  const codes = terms.map((term) => (term.startsWith('|') ? source + term : term))
  // A result without a name has its type as its title, and matches no other record.
  const name = title === type ? source + record : nameKey(title)
  return `${name}\n${codes}`
}

/** Works out which test some results are, given that one source names and codes them alike. */
function identifyVariant(all: readonly RecordFacts[], family: ResultTree): TestVariant {
  const one = all[0]!
  const { title, type } = one
  const terms = distinct(codeTokens(one.concept)).sort()
  const standardTerms = standardCodes(terms, title)
  const test = findKnownTest(one, standardTerms)
  const isVital = chooseGroup(one, test) === 'vitals'
  const fluid = findFluid(one, family)
  const site = isVital ? '' : conceptOrCode(one.json!['bodySite'])
  const reportName = test ? '' : reportNameOf(one, family)
  const subjects = [fluid, site].filter((each) => lacksPhrase(reportName, each))
  const qualifiers = [reportName, ...subjects].filter((each) => lacksPhrase(title, each))
  const extraQualifiers = test ? qualifiersBeyond(test, title, fluid, isVital) : qualifiers
  const place = placeOf(one, fluid, family)
  const placeNames = place && lacksPhrase(reportName, place.name) ? [place.name] : []
  const reporter = reporterOf(one)
  const isPlainTest = extraQualifiers.length === 0 && !place && reporter.length === 0
  const section = terms.filter((term) => term.startsWith('urn:stele:hl7v2:section'))
  const otherTerms = terms.filter((term) => !standardTerms.includes(term))
  return {
    all,
    qualifiers: [...qualifiers, ...placeNames, ...reporter],
    // A report may have the code of its only result, so the type keeps the two apart.
    scope: [
      type,
      otherSubjectWords(one),
      findingOf(one),
      extraQualifiers.map(folded),
      ...(place ? [place.key] : []),
      section,
      ...reporter,
    ].join('\n'),
    test: isPlainTest ? test : undefined,
    standardKey: test?.codes[0] ?? standardTerms.join(),
    localKey: buildLocalKey(one, otherTerms),
  }
}

/** Whether one account has a code with several names and values at once, as with a panel's code. */
function isOverused(variants: readonly TestVariant[]): boolean {
  if (new Set(variants.map(({ localKey }) => localKey)).size < 2) return false
  const results = variants.flatMap(({ all }) => all)
  const resultsByMoment = Map.groupBy(
    results,
    (each) =>
      `${each.account ?? each.source} ${each.ms} ${codeTokens(each.concept).filter(isExact)}`,
  )
  return [...resultsByMoment.values()].some(([first, ...others]) =>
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

/** Names a row after its newest result. A known test adds its plain name, explanation and panel. */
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
  const shownName = conceptWords(newest.concept) ? name : plain.plainName
  return { name: shownName, group, ...plain, panel: test.panel[language] }
}

/** Builds a key that is equal for the results that one source names and codes alike. */
function variantKey(result: RecordFacts, family: ResultTree): string {
  const { source, type, kind, title, record, concept, json } = result
  const site = json!['bodySite'] && conceptOrCode(json!['bodySite'])
  const fluid = findFluid(result, family)
  const context = [
    source,
    type,
    kind,
    otherSubjectWords(result),
    findingOf(result),
    fluid,
    placeOf(result, fluid, family)?.name,
    site,
    reportNameOf(result, family),
    ...reporterOf(result),
  ]
  const name = title === type ? record : title
  return [...context, name, codeTokens(concept)].join('\n')
}

/**
 * Finds the variant whose standard code applies to `variant`. A sender may add the LOINC code to
 * its own code in only some records. The others borrow it, if those records agree on it.
 */
function findCodedVariant(
  variant: TestVariant,
  codedByLocalKey: ReadonlyMap<string, TestVariant[]>,
): TestVariant {
  const hasLocalCode = !variant.localKey.endsWith('\n')
  if (variant.standardKey !== '' || !hasLocalCode) return variant
  const matches = codedByLocalKey.get(variant.scope + variant.localKey) ?? []
  const doAgree = distinct(matches.map(({ standardKey }) => standardKey)).length === 1
  return doAgree ? matches[0]! : variant
}

type RowIdentity = Pick<TestVariant, 'qualifiers' | 'test'> & { readonly key: string }

/** Groups results into one row for each test. `results` are newest first. */
export function groupByTest<T extends RecordFacts>(
  results: readonly T[],
  family: ResultTree,
): Row<T>[] {
  const resultsByVariant = Map.groupBy(results, (each) => variantKey(each, family))
  const variants = [...resultsByVariant.values()].map((all) => identifyVariant(all, family))
  const codedVariants = variants.filter(({ standardKey }) => standardKey !== '')
  const byCode = Map.groupBy(codedVariants, ({ scope, standardKey }) => scope + standardKey)
  const overusedVariants = new Set([...byCode.values()].filter(isOverused).flat())
  const byLocalKey = Map.groupBy(codedVariants, ({ scope, localKey }) => scope + localKey)

  const rows = new Map<RecordFacts, RowIdentity>()
  for (const variant of variants) {
    const codedVariant = findCodedVariant(variant, byLocalKey)
    // A standard code alone joins results of different names. Without one, the names must match.
    const isProven = codedVariant.standardKey !== '' && !overusedVariants.has(codedVariant)
    const requiredName = isProven ? '' : codedVariant.localKey
    const key = [codedVariant.scope, codedVariant.standardKey, requiredName].join('\n')
    const row = {
      key,
      qualifiers: variant.qualifiers,
      test: isProven ? codedVariant.test : undefined,
    }
    for (const result of variant.all) rows.set(result, row)
  }
  return [...Map.groupBy(results, (each) => rows.get(each)!.key)].map(([key, all]) => {
    const newest = all[0]!
    const { qualifiers, test } = rows.get(newest)!
    return { key, test, labels: buildLabels(newest, qualifiers, test), all }
  })
}
