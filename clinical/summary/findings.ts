/**
 * Tells findings from tests. A test measures one thing in the patient, so its next result takes its
 * place. A finding holds only for its study or specimen, and nothing takes its place.
 */
import { bloodGroup } from '../blood-group.ts'
import type { RecordFacts } from '../facts.ts'
import { textsAt } from '../json.ts'
import {
  hasGeneralName,
  isCultureOrStain,
  isStudySection,
  statedStudyKind,
  type StudyKind,
} from '../report-kinds.ts'
import { fluidsIn, namesBlood } from '../specimen-names.ts'
import { testOfTerm } from '../terminology/tests.ts'
import { codeTokens, quantityOf } from '../units/quantities.ts'
import { conceptWords, unitWords } from '../values.ts'
import type { ResultTree } from './family.ts'
import { shapesOf } from './report-shapes.ts'

export interface Study {
  /** Its report or panel, or else the finding itself. */
  readonly head: RecordFacts
  /** Undefined for another test's remarks, such as the comment on a blood count. */
  readonly kind: StudyKind | undefined
}

/** How the value of a test begins, even if a long remark follows. */
const ANSWER =
  /^(?:[<>=\s]*\d[\d.,]*(?![\d.,)]*\s+\p{L}{2,}\s+\p{L})|(?:neg|pos)(?:ative|itive)?\b|(?:not |non-?)?(?:detected|reactive|immune)\b)/iu
const PROSE = /\n|^(?:\S+\s+){7}/
/** A measurement of one lesion or specimen, which a later study may take of another. */
const LESION_MEASURE =
  /size|dimension|diameter|length|width|depth|thickness|distance|lesion|nodule|tumou?r|\bmass\b|shift|stenosis|rads\b|\bdose\b|\bDLP\b|CTDI/i
/** The chambers of the heart are the same in each study. */
export const OF_THE_HEART = /ventric|atri|\b[LR][VA]|aortic root|sept(?:um|al)/i
/** A report with more names than this is a form, such as a nurse's assessment. */
const NARRATIVE_NAMES_MAX = 3
const NARRATIVE_NAME = /\b(?:report|narrative)\b/i
const AT_BEDSIDE = /^(?:exam|survey|social-history|activity|therapy)$/

export const isReportRecord = ({ json }: RecordFacts): boolean =>
  json!['resourceType'] === 'DiagnosticReport'

const hasCategory = ({ json }: RecordFacts, pattern: RegExp): boolean =>
  textsAt(json, 'category.coding.code').some((code) => pattern.test(code))

const hasLoinc = ({ concept }: RecordFacts): boolean =>
  textsAt(concept, 'coding.system').includes('http://loinc.org')

export const isAtBedside = (record: RecordFacts): boolean => hasCategory(record, AT_BEDSIDE)

export const isKnownTest = ({ kind, title, concept, json }: RecordFacts): boolean =>
  kind === 'vitals' ||
  [title, ...codeTokens(concept)].some((term) => testOfTerm(term) !== undefined) ||
  Object.keys(bloodGroup(json!)).length > 0

export const isNumber = ({ json }: RecordFacts): boolean =>
  'valueQuantity' in json! || quantityOf(json!)['value'] !== undefined

const kindsByTree = new WeakMap<ResultTree, Map<RecordFacts, StudyKind | undefined>>()

/** Finds the kind of a report or panel: the one that it states, or else the one that its lines show. */
function kindOfHead(head: RecordFacts, family: ResultTree): StudyKind | undefined {
  const kinds = kindsByTree.get(family) ?? new Map<RecordFacts, StudyKind | undefined>()
  kindsByTree.set(family, kinds)
  if (!kinds.has(head)) kinds.set(head, statedStudyKind(head) ?? kindByLines(head, family))
  return kinds.get(head)
}

/** Whether a report is only free text under a few local codes, whatever their names or language. */
function isNarrative(head: RecordFacts, family: ResultTree): boolean {
  const lines = family.members(head)
  const isFreeText = (line: RecordFacts): boolean =>
    'valueString' in line.json! &&
    !(hasLoinc(line) || isAtBedside(line) || isKnownTest(line)) &&
    !ANSWER.test(line.value)
  const names = new Set(lines.map(({ title }) => title))
  return names.size > 0 && names.size <= NARRATIVE_NAMES_MAX && lines.every(isFreeText)
}

function kindByLines(head: RecordFacts, family: ResultTree): StudyKind | undefined {
  const lines = family.members(head)
  if (lines.some((each) => hasCategory(each, /^imaging$/))) return 'imaging'
  if (lines.some(isCultureOrStain)) return 'microbiology'
  if (lines.length > 0 && lines.every((each) => statedStudyKind(each) === 'pathology'))
    return 'pathology'
  const hasDepartment = hasCategory(head, /^(?!(?:UNK|unknown|OTH)$)/)
  if (!hasDepartment && isNarrative(head, family)) return 'imaging'
  // A panel of tests may have an impression too, and its tests stay tests.
  if (!lines.some(isStudySection) || lines.some(isKnownTest)) return undefined
  if (lines.some((each) => ANSWER.test(each.value) && !isStudySection(each))) return undefined
  return hasCategory(head, /^(?:LAB|laboratory)$/) ? 'pathology' : 'imaging'
}

/** Whether a number describes one lesion or specimen. An ejection fraction, say, keeps its trend. */
function isMeasureOfStudy(line: RecordFacts, kind: StudyKind | undefined): boolean {
  if (kind === 'microbiology') return /colon(?:y|ies)/i.test(line.title)
  if (kind === 'imaging') return LESION_MEASURE.test(line.title) && !OF_THE_HEART.test(line.title)
  const isConcentration = /\/.?L$/i.test(unitWords(quantityOf(line.json!)))
  return kind === 'pathology' && !isConcentration && !('referenceRange' in line.json!)
}

/** Whether a line of a report or panel is a finding. */
function isFindingOf(line: RecordFacts, { head, kind }: Study, family: ResultTree): boolean {
  const isOfSection = !('valueQuantity' in line.json!) && isStudySection(line)
  if (isOfSection) return true
  if (isKnownTest(line)) return false
  if (shapesOf(family).groupedLines.has(line)) return true
  if (isNumber(line)) return isMeasureOfStudy(line, kind)
  if (kind === 'imaging' || kind === 'pathology' || isCultureOrStain(line)) return true
  if (isAtBedside(line)) return false
  if (hasGeneralName(line) || NARRATIVE_NAME.test(line.title)) return true
  if (hasLoinc(line)) return false
  if (isNarrative(head, family)) return true
  const isUnnamed = conceptWords(line.concept) === ''
  // A culture may be ordered with a dipstick, whose answers are tests.
  const isOfCulture = isCultureOrStain(head) && !/urinalysis|\bUA\b|dip/i.test(head.title)
  return (isOfCulture || isUnnamed || PROSE.test(line.value)) && !ANSWER.test(line.value)
}

/** Finds the study of a report that has words of its own, or a file. */
function studyOfReport(report: RecordFacts, family: ResultTree): Study | undefined {
  const kind = kindOfHead(report, family)
  const isAssay = kind === 'microbiology' && !isCultureOrStain(report) && ANSWER.test(report.value)
  if (isAssay || isKnownTest(report)) return undefined
  if (kind) return { head: report, kind }
  const isAnswer = report.value === '' || (ANSWER.test(report.value) && !hasGeneralName(report))
  const isNoteOnTests = family.members(report).some((each) => isNumber(each) || isKnownTest(each))
  if (isAnswer || isNoteOnTests) return undefined
  return { head: report, kind: hasCategory(report, /^(?:LAB|laboratory)$/) ? undefined : 'imaging' }
}

/** Finds the study of a result that no report or panel lists. */
function studyOfSingle(result: RecordFacts): Study | undefined {
  const json = result.json!
  if (isNumber(result) || isKnownTest(result)) return undefined
  if (hasCategory(result, /^(?:survey|social-history)$/)) return undefined
  const isOfLaboratory = hasCategory(result, /^laboratory$/) || 'specimen' in json
  const kind = statedStudyKind(result)
  const isAssay = kind === 'microbiology' && !isCultureOrStain(result)
  const isDate = 'valueDateTime' in json
  if (kind && !isAssay && !isDate) return { head: result, kind }
  if (isStudySection(result)) {
    const isPathology = isOfLaboratory || /path|diagnos/i.test(result.title)
    return { head: result, kind: isPathology ? 'pathology' : 'imaging' }
  }
  return isOfLaboratory && hasGeneralName(result) ? { head: result, kind: undefined } : undefined
}

/** Finds the study to which a record belongs as a finding. Returns undefined for a test's result. */
export function studyOf(record: RecordFacts, family: ResultTree): Study | undefined {
  if (isReportRecord(record)) return studyOfReport(record, family)
  const head = family.head(record)
  if (head === undefined) return studyOfSingle(record)
  const study = { head, kind: kindOfHead(head, family) }
  return isFindingOf(record, study, family) ? study : undefined
}

/** Names the report without which a result's name says too little, as with "Impression", or gives ''. */
export function reportNameOf(result: RecordFacts, family: ResultTree): string {
  const head = family.head(result)
  if (head === undefined || head.title === head.type) return ''
  // A number under one local name is one test in any panel, and keeps its trend.
  const isShared = !isNumber(result) && shapesOf(family).sharedLines.has(result)
  // Many LOINC codes hold for any specimen, which only the order then names.
  const mayBeOfAnySpecimen = (): boolean =>
    !(isKnownTest(result) || isAtBedside(result) || namesBlood(result.title)) &&
    fluidsIn(result.title).every((each) => each === 'fluid')
  const isGeneral = hasLoinc(result)
    ? isShared && mayBeOfAnySpecimen()
    : isShared || hasGeneralName(result)
  return isGeneral || studyOf(result, family) ? head.title : ''
}
