/**
 * How studies spell code systems and codes, and which codes lie above a code.
 *
 * Stored search terms and consents depend on the table in `primitives/terminology/code-systems.ts`, so a new
 * spelling there would change their meaning. Studies store no terms, and can know more spellings.
 */
import {
  codeSystemUri,
  SYSTEM_SPELLINGS,
  systemKey,
} from '../../../primitives/terminology/code-systems.ts'

const HL7 = 'http://terminology.hl7.org/CodeSystem/'
const MIMIC = 'http://mimic.mit.edu/fhir/mimic/CodeSystem/mimic-'
export const ACT_CODE = `${HL7}v3-ActCode`

/** A system, then its spellings in HL7, VSAC, OHDSI's vocabularies and MIMIC. */
const MORE_SPELLINGS: readonly (readonly [string, ...string[]])[] = [
  ['SNOMED CT', 'SNOMEDCT_US'],
  ['LOINC', 'LNC'],
  ['CPT', 'C4', `${HL7}CPT`],
  ['CVX', `${HL7}CVX`, '2.16.840.1.113883.6.59'],
  ['NDC', `${MIMIC}medication-ndc`],
  ['ATC', 'WHO-ATC', `${HL7}WC`],
  ['ICD-9-CM', `${HL7}icd9cm`, 'I9C', '2.16.840.1.113883.6.2'],
  ['ICD-9-CM', `${HL7}ICD-9CM-diagnosiscodes`, 'I9CDX', `${MIMIC}diagnosis-icd9`],
  ['ICD-9-CM', `${HL7}ICD-9CM-procedurecodes`, 'ICD9Proc', `${MIMIC}procedure-icd9`],
  ['ICD-9-CM', 'http://www.cms.gov/Medicare/Coding/ICD9', '2.16.840.1.113883.6.104'],
  ['ICD-10', `${HL7}icd10`],
  ['ICD-10-CM', `${HL7}icd10CM`, 'I10C', `${MIMIC}diagnosis-icd10`],
  ['ICD-10-PCS', `${HL7}icd10PCS`, 'I10P', `${MIMIC}procedure-icd10`],
  ['ICD-10-PCS', 'http://hl7.org/fhir/sid/icd-10-pcs'],
  [ACT_CODE, 'ActCode'],
  [
    'https://www.cms.gov/Medicare/Coding/HCPCSReleaseCodeSets',
    'HCPCS',
    'HCPCS Level II',
    '2.16.840.1.113883.6.285',
    '2.16.840.1.113883.6.14',
    `${HL7}HCPCS`,
    `${HL7}hcpcs-Level-II`,
    'http://www.nlm.nih.gov/research/umls/hcpcs',
    `${MIMIC}hcpcs-cd`,
  ],
  ['http://www.ada.org/cdt', 'CDT', '2.16.840.1.113883.6.13', `${HL7}CD2`],
  ['https://www.nubc.org/CodeSystem/RevenueCodes', 'Revenue Code', 'UBREV'],
  [`${HL7}mdr`, 'MedDRA', '2.16.840.1.113883.6.163'],
  ['https://dmd.nhs.uk', 'dm+d'],
  ['https://fhir.hl7.org.uk/Id/opcs-4', 'OPCS-4'],
  ['http://fhir.de/CodeSystem/bfarm/ops', 'OPS', 'http://fhir.de/CodeSystem/dimdi/ops'],
]

/** Every spelling that a study knows, with the URI that it stands for. */
export const STUDY_SPELLINGS: ReadonlyMap<string, string> = new Map([
  ...SYSTEM_SPELLINGS,
  ...MORE_SPELLINGS.flatMap((row) =>
    row.map((each) => [each, codeSystemUri(row[0]) ?? row[0]] as const),
  ),
])
const URI_BY_KEY = new Map([...STUDY_SPELLINGS].map(([each, uri]) => [systemKey(each), uri]))

/** The FHIR URI of a known code system in any of its spellings. */
export const studySystemUri = (system: string): string | undefined =>
  STUDY_SPELLINGS.get(system) ?? URI_BY_KEY.get(systemKey(system))

const ICD = /^http:\/\/(?:hl7\.org\/fhir\/sid\/icd-|fhir\.de\/CodeSystem\/\w+\/icd-)/
const [ATC, NDC, CVX, PCS, HCPCS, CPT] = ['ATC', 'NDC', 'CVX', 'ICD-10-PCS', 'HCPCS', 'CPT'].map(
  studySystemUri,
)

/**
 * Removes what lists add to an ICD-10 code: a dagger or asterisk, the dash of `E11.-`, and the X
 * that pads a category, as in `J46X`. A later X is a placeholder of ICD-10-CM, as in `T36.0X`.
 */
export const unpaddedIcd = (code: string): string =>
  code.replace(/(?<=\d)(?:[†*+!]|\.?-)$/, '').replace(/(?<=^[A-Z]\d\d)\.?X+$/i, '')

function plainCode(uri: string, code: string): string {
  if (ICD.test(uri)) return unpaddedIcd(code).replaceAll('.', '').toUpperCase()
  if (uri === ATC || uri === PCS || uri === HCPCS) return code.toUpperCase()
  if (uri === CVX) return code.replace(/^\d$/, '0$&')
  if (uri !== NDC || !/^\d{4,5}-\d{3,4}(?:-\d\d?)?$/.test(code)) return code
  // An NDC with dashes may lack the leading zeros of its labeller, product and package.
  const widths = [5, 4, 2]
  return code
    .split('-')
    .map((part, at) => part.padStart(widths[at]!, '0'))
    .join('')
}

function prefixLengths(uri: string): readonly number[] {
  if (ICD.test(uri) || uri === PCS) return [7, 6, 5, 4, 3]
  if (uri === ATC) return [5, 4, 3, 1]
  return uri === NDC ? [9] : []
}

/** Whether a listed code of this system also matches the codes that begin with it. */
export const matchesByPrefix = (uri: string): boolean => prefixLengths(uri).length > 0

/** The one term for all spellings of `system|code`, then the terms above it, the nearest first. */
export function lineageOf(written: string): [string, ...string[]] {
  const bar = written.indexOf('|')
  const system = written.slice(0, bar).trim()
  const named = studySystemUri(system) ?? system
  const code = plainCode(named, written.slice(bar + 1).trim())
  // The first level of HCPCS is CPT.
  const uri = named === HCPCS && /^\d/.test(code) ? CPT! : named
  // Ten digits without dashes do not tell where an NDC's product ends.
  const lengths = uri === NDC && code.length !== 11 ? [] : prefixLengths(uri)
  const above = lengths.filter((length) => length < code.length)
  return [`${uri}|${code}`, ...above.map((length) => `${uri}|${code.slice(0, length)}`)]
}

/** The one term for all spellings of `system|code`. */
export const termOf = (written: string): string => lineageOf(written)[0]

/** Those of `unwanted` that would match because one of `codes` lies above them. */
export function exceptionsTo(codes: readonly string[], unwanted: readonly string[]): string[] {
  const listed = new Set(codes.map(termOf))
  const barred = new Set(unwanted.map(termOf))
  return [...new Set(unwanted)].filter((code) => {
    const [own, ...above] = lineageOf(code)
    const nearest = above.find((term) => listed.has(term) || barred.has(term))
    return !listed.has(own) && nearest !== undefined && listed.has(nearest)
  })
}
