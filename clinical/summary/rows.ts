/** Groups results by test, for the summary, its graphs and its panels. When in doubt, they stay apart. */
import { groupBy } from '../../primitives/group-by.ts'
import { emergencyKindOf } from '../emergency-kind.ts'
import { hasFlag, type RecordFacts } from '../facts.ts'
import { distinct, textsAt } from '../json.ts'
import { isFromPatientsApplication } from '../origin.ts'
import { LOINC_PREFIX, testOfTerm, type Test } from '../terminology/tests.ts'
import { termsOf } from '../units/quantities.ts'
import { codeWords, conceptOrCode, conceptWords, folded } from '../values.ts'
import { text } from '../words/words.ts'
import type { Family } from './family.ts'
import { flagWords, nameKey } from './lines.ts'
import type { Result } from './types.ts'

export interface Row<T extends RecordFacts = RecordFacts> {
  readonly key: string
  readonly test: Test | undefined
  readonly labels: Pick<Result, 'name' | 'plainName' | 'panel' | 'about'> & { group: Group }
  /** In the order given. */
  readonly all: readonly T[]
}
export type Group = NonNullable<Result['group']>

/** The results that one source names and codes alike. */
interface Spelling {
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

/** '' for blood. A result without a LOINC code may have its specimen only in its report's name. */
function fluidOf(result: RecordFacts, family: Family): string {
  const { words = '', type = '' } = family.specimen(result) ?? {}
  const stated = words && fluidIn(words)
  if (stated || BLOOD.test(words) || (!type && family.parents(result).length === 0)) return stated
  if (termsOf(result.concept).some((term) => term.startsWith(LOINC_PREFIX) && isExact(term)))
    return ''
  return type || fluidIn(textsAt(family.parents(result), 'title').join(' '))
}

export const focusOf = ({ flags }: RecordFacts): string =>
  flagWords(flags.filter(({ code }) => code === 'other-subject'))

/** Her own readings get a row and a graph apart from the hospital's. */
const reporterOf = ({ json }: RecordFacts): string[] =>
  isFromPatientsApplication(json) ? [text.fromPatient] : []

const HEADING =
  /^(?:problem|condition|complaint|symptom|diagnosis|functional limitation)$|(?:finding|assertion)$/i

const isHeading = (title: string): boolean => title === text.results.finding || HEADING.test(title)

/** Under a mere heading, each coded value is a finding of its own, and replaces no other. */
const findingOf = ({ json, title, value }: RecordFacts): string =>
  json!['valueCodeableConcept'] && isHeading(title) ? value : ''

/**
 * False for the observations that stay among all records: a date that a ward noted under its own
 * code, such as that of a dressing change, and a finding with no words in its name or its value.
 */
export function isResultLine(reading: RecordFacts): boolean {
  const { json = {}, concept, title, type, value } = reading
  if (hasFlag(reading, 'abnormal') || 'component' in json) return true
  if ('valueDateTime' in json || 'valuePeriod' in json || 'valueTime' in json) {
    const isOfPregnancy = emergencyKindOf(json) === 'pregnancy' || /menstr|\blmp\b/i.test(title)
    return (
      isOfPregnancy ||
      termsOf(concept).some((term) => term.startsWith(LOINC_PREFIX) && isExact(term))
    )
  }
  const answer = json['valueCodeableConcept']
  if (!answer || conceptWords(answer) || !/\d{3}/.test(value)) return true
  const isBareCode = title === codeWords(concept) && !termsOf(concept).some(isExact)
  return !(isHeading(title) || title === type || isBareCode)
}

function groupOf({ kind, json }: RecordFacts, test?: Test): Group {
  const categories = [...textsAt(json, 'category.coding.code'), test?.category]
  if (kind === 'vitals' || test?.category === 'vital-signs') return 'vitals'
  if (categories.includes('survey')) return 'survey'
  return categories.includes('laboratory') || categories.includes('LAB') ? 'laboratory' : 'other'
}

/** What a name may say beyond its code. */
const CIRCUMSTANCE =
  /(?<!non.?)fasting|postprandial|trough|peak|(?<!height.*)standing(?!.*height)|birth|ideal/i

function spellingOf(all: readonly RecordFacts[], family: Family): Spelling {
  const [one] = all as [RecordFacts]
  const { title, type, source } = one
  const terms = distinct(termsOf(one.concept)).sort()
  const [loinc = [], snomed = []] = [LOINC_PREFIX, SNOMED_PREFIX].map((prefix) =>
    terms.filter((term) => term.startsWith(prefix) && isExact(term)),
  )
  // "Sodium" under the code of potassium proves nothing.
  const masses = [title, ...loinc].flatMap((each) => testOfTerm(each)?.gramsPerMole || [])
  const standard = new Set(masses).size > 1 ? [] : loinc.length > 0 ? loinc : snomed
  // A second code may be narrower, as birth weight is beside weight.
  const [known, ...rest] = standard.map(testOfTerm)
  // FHIR gives pulse oximetry the code of the laboratory's arterial saturation.
  const isBloodGas = known?.codes[0] === SATURATION && groupOf(one) === 'laboratory'
  const test = !isBloodGas && rest.every((each) => each === known) ? known : undefined
  const isVital = groupOf(one, test) === 'vitals'
  const fluid = fluidOf(one, family)
  const site = isVital ? '' : conceptOrCode(one.json!['bodySite'])
  const lacks = (name: string, part: string): boolean => !folded(name).includes(folded(part))
  const qualifiers = [fluid, site].filter((each) => lacks(title, each))
  const said = [fluid || (isVital ? '' : fluidIn(title)), CIRCUMSTANCE.exec(title)?.[0] ?? '']
  // Blood comes from a vein unless the test says otherwise.
  const implied = `${test?.name.en} ${isVital || fluidIn(test?.name.en ?? '') ? '' : 'venous'}`
  const beyond = test ? said.filter((each) => lacks(implied, each)) : qualifiers
  const reporter = reporterOf(one)
  const section = terms.filter((term) => term.startsWith('urn:stele:hl7v2:section'))
  const others = terms.filter((term) => !standard.includes(term))
  const codes = others.map((term) => (term[0] === '|' ? source + term : term))
  return {
    all,
    qualifiers: [...qualifiers, ...reporter],
    // A report may have the code of its only result.
    scope: [type, focusOf(one), findingOf(one), beyond.map(folded), section, ...reporter].join(
      '\n',
    ),
    test: beyond.length + reporter.length > 0 ? undefined : test,
    exact: test?.codes[0] ?? standard.join(),
    local: `${title === type ? source + one.record : nameKey(title)}\n${codes}`,
  }
}

/** One source gives one code to several names with several values at once, as with a panel's code. */
function isOverused(spellings: readonly Spelling[]): boolean {
  if (new Set(spellings.map(({ local }) => local)).size < 2) return false
  const results = spellings.flatMap(({ all }) => all)
  const moments = groupBy(
    results,
    (each) => `${each.source} ${each.ms} ${termsOf(each.concept).filter(isExact)}`,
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

function labelsOf(newest: RecordFacts, qualifiers: readonly string[], test?: Test): Row['labels'] {
  const { language } = text.results
  const title = titleOf(newest)
  const name = qualifiers.length > 0 ? `${title} (${qualifiers.join(', ')})` : title
  const group = groupOf(newest, test)
  if (test === undefined) return { name, group }
  const plain = { plainName: test.name[language], about: test.about[language] }
  const own = conceptWords(newest.concept) ? name : plain.plainName
  return { name: own, group, ...plain, panel: test.panel[language] }
}

/** `results` are newest first. */
export function rowsOf<T extends RecordFacts>(results: readonly T[], family: Family): Row<T>[] {
  const alike = groupBy(results, (each) => {
    const { source, type, title, record, concept, json } = each
    const site = json!['bodySite'] && conceptOrCode(json!['bodySite'])
    const context = [
      source,
      type,
      each.kind,
      focusOf(each),
      findingOf(each),
      fluidOf(each, family),
      site,
      ...reporterOf(each),
    ]
    return [...context, title === type ? record : title, termsOf(concept)].join('\n')
  })
  const spellings = [...alike.values()].map((all) => spellingOf(all, family))
  const coded = spellings.filter(({ exact }) => exact)
  const byCode = groupBy(coded, ({ scope, exact }) => scope + exact)
  const doubted = new Set([...byCode.values()].filter(isOverused).flat())
  const byLocal = groupBy(coded, ({ scope, local }) => scope + local)
  const placed = new Map<RecordFacts, Pick<Spelling, 'qualifiers' | 'test'> & { key: string }>()
  for (const own of spellings) {
    // A sender may add the LOINC code to its own code in only some records.
    const twins =
      own.exact || own.local.endsWith('\n') ? [] : (byLocal.get(own.scope + own.local) ?? [])
    const best = distinct(twins.map(({ exact }) => exact)).length === 1 ? twins[0]! : own
    const isProven = best.exact !== '' && !doubted.has(best)
    const key = `${best.scope}\n${best.exact}\n${isProven ? '' : best.local}`
    const place = { key, qualifiers: own.qualifiers, test: isProven ? best.test : undefined }
    for (const each of own.all) placed.set(each, place)
  }
  return [...groupBy(results, (each) => placed.get(each)!.key)].map(([key, all]) => {
    const { qualifiers, test } = placed.get(all[0]!)!
    return { key, test, labels: labelsOf(all[0]!, qualifiers, test), all }
  })
}
