/**
 * Recognizes studies, and the general names under which they report, each from one record. The lists
 * are model-labelled.
 */
import type { RecordFacts } from './facts.ts'
import { textsAt } from './json.ts'
import { isCulture } from './microbiology.ts'
import { codesOf, folded, foldedWords } from './values.ts'

/** `imaging` includes other examinations that are reported in prose, such as an ECG or an endoscopy. */
export type StudyKind = 'imaging' | 'pathology' | 'microbiology'

const setOf = (words: string): ReadonlySet<string> => new Set(words.split(/\s+/))
const anyOf = (patterns: string): RegExp => new RegExp(patterns.replaceAll(/\s+/g, '|'))

/** Categories from HL7 table 0074, FHIR, LOINC and SNOMED CT, and LOINC's codes of whole reports. */
const CODES: readonly (readonly [StudyKind, ReadonlySet<string>])[] = [
  [
    'pathology',
    setOf(`SP CP PAT LP7839-6 394597005 394915009 11526-1 11529-5 60567-5 60568-3 33716-2 47527-7
      47528-5 33717-0 18743-5`),
  ],
  [
    'imaging',
    setOf(`RAD CT CTH CUS EC EN NMR NMS OUS RUS RX VUS XRC MR MRI US MG XR imaging LP29684-5
      LP29708-2 394914008 18748-4 68604-8 11528-7 11524-6 18751-8 18746-8`),
  ],
  ['microbiology', setOf('MB MCB MYC 19851009 18725-2')],
]
/** These patterns, and those below, match folded names. */
const NAMES: readonly (readonly [StudyKind, RegExp])[] = [
  [
    'pathology',
    anyOf(String.raw`(?<!(?:chemical|clinical|speech|language).)path?olog biops \bbx\b h?istolog
      c[yi]tolog autops resection excision ectomy\b frozen.section \bfna\b \bpap\b marrow.aspirat`),
  ],
  [
    'imaging',
    anyOf(String.raw`\b(?:cta?|mr[ia]?|c?xr|us|pet|spect|de?xa|e[ckem]g|echo|tte|tee|egd|ercp)\b
      \bx.?ray radiogra radiolog imaging ultraso sonogra ecogra tomogra mamm?ogra angiogra cardiogra
      encephalogra scintigra doppler duplex holter \bscan\b magnetic.resonance resonancia rontgen
      (?<!micro|spectro)s[ck]op(?:y|ia|ie)\b`),
  ],
]
/** In the name of an assay, CT is chlamydia and a pet is an allergen. */
const ASSAY = /\b(?:pcr|naat?|[dr]na|a[bg]|ig[aegm]|antibod\w*|antigen|virus|ng|gc|dander|cycle)\b/
const STAIN = anyOf(String.raw`\bgram\b (?<!blood.|peripheral.)smear\b(?!.*blood) acid.fast \bafb\b
  \bkoh\b hydroxide.prep wet.(?:mount|prep) india.ink \bova\b tincion microscopic.observation`)
const STAIN_CODES = setOf('664-3 11545-1 655-1 667-6 680-9 673-4')

/** The lines in which a study concludes. */
const CONCLUSION = anyOf(String.raw`impress?ion diagnos(?:is|es|e|tico)\b \bdx\b conclusion addend
  interpreta opinion assessment beurteilung`)
/** What was known or asked before the study is not its conclusion. */
const REQUEST = /clinical (?!impression)|pre ?op|admi|referr|working|history|indication|reason/
const CONCLUSION_CODES = setOf('19005-8 22637-3 34574-4 35265-8 55110-1 18844-1 50398-7 IMP ADT')
/** The other sections of a study's report. */
const SECTION = anyOf(String.raw`impress?ion ^findings$ hallazgos (?:gross|m[ai]croscopic).desc
  (?:final|path\w*|histolog\w*|cytolog\w*|microscopic).(?:diagnos|dx\b)`)
const SECTION_CODES = setOf('18782-3 59776-5 22634-0 22635-7 22633-2 22636-5 22638-1 33746-9 GDT')
const COMMENT_CODES = setOf('8251-1 48767-8 34109-9 56850-1 19146-0 11502-2 31208-2 66746-9')
/** A name is general if it has only these words. */
const GENERAL_WORDS = setOf(`a additional addendum and antibiotic antimicrobial beurteilung befund
  body clinical comentario comment comments conclusion conclusions description diagnoses diagnosis
  diagnostic diagnostico dx exam examination final finding findings free gross history impresion
  impression indication information informe interp interpretacion interpretation lab laboratory
  laterality macroscopic micro microscopic microscopy misc miscellaneous narrative note notes
  observation of opinion origin other outcome overall path pathologist prelim preliminary procedure
  recommendation recommendations remark remarks report result resultado results review service site
  source special specimen stain stains status study summary technique test text titer type value`)
/** The lines that say what a finding is about. */
const SUBJECT = /\b(?:site|laterality|specimen|source|location|side|organ)\b/

type Named = Pick<RecordFacts, 'title' | 'concept' | 'json'>

const hasCode = ({ concept }: Named, codes: ReadonlySet<string>): boolean =>
  textsAt(concept, 'coding.code').some((code) => codes.has(code))

/** Whether a record is a specimen's examination for microbes under the microscope. */
export const isStain = (record: Named): boolean =>
  STAIN.test(folded(record.title)) || hasCode(record, STAIN_CODES)

export const isCultureOrStain = (record: Named): boolean =>
  isCulture(record.json!) || isStain(record)

/** Finds the kind of study that a record's category, code or name states. */
export function statedStudyKind(record: Named): StudyKind | undefined {
  const name = folded(record.title)
  const loinc = codesOf(record.concept).filter((code) => /^\d+-\d$/.test(code))
  const codes = [...codesOf(record.json!['category']), ...loinc]
  const byCode = CODES.find(([, known]) => codes.some((code) => known.has(code)))?.[0]
  if (byCode) return byCode
  if (isCulture(record.json!)) return 'microbiology'
  const byName = ASSAY.test(name) ? undefined : NAMES.find(([, each]) => each.test(name))?.[0]
  return byName ?? (isCultureOrStain(record) ? 'microbiology' : undefined)
}

/** Whether a result is a section that only the report of a study has, such as an impression. */
export const isStudySection = (record: Named): boolean =>
  SECTION.test(folded(record.title)) ||
  hasCode(record, SECTION_CODES) ||
  hasCode(record, CONCLUSION_CODES)

/** Whether a result's name or code could stand in the report of any test, as "Comment" does. */
export function hasGeneralName(record: Named): boolean {
  const words = foldedWords(record.title).filter((word) => !/^\d+$/.test(word))
  return words.every((word) => GENERAL_WORDS.has(word)) || hasCode(record, COMMENT_CODES)
}

/** Whether a line says what was known or asked before the study, as "Clinical history" does. */
export const isRequestLine = ({ title }: Named): boolean => REQUEST.test(folded(title))

export const isConclusion = (record: Named): boolean =>
  hasCode(record, CONCLUSION_CODES) ||
  (CONCLUSION.test(folded(record.title)) && !isRequestLine(record))

export const isSubjectLine = ({ title }: Named): boolean => SUBJECT.test(folded(title))
