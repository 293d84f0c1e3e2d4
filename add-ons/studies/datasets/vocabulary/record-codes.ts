/** Translates OHDSI's concepts into the codes that FHIR records carry. */
import { ACT_CODE, matchesByPrefix, studySystemUri } from '../../client/code-spelling.ts'
import { lineageOf } from '../../client/code-spelling.ts'
import type { Concept } from '../../client/concept-set.ts'

/**
 * The table is model-labelled. FHIR has no class for `ERIP`, an emergency visit that became a stay.
 * Such a visit is recorded as `EMER`, as `IMP` or as both, so `ER` and `IP` find it.
 */
const VISIT_CLASSES: ReadonlyMap<string, readonly string[]> = new Map([
  ['Visit|IP', ['IMP', 'ACUTE', 'NONAC']],
  ['Visit|ER', ['EMER']],
  ['Visit|OP', ['AMB']],
  ['CMS Place of Service|02', ['VR']],
  ['CMS Place of Service|12', ['HH']],
  ['CMS Place of Service|21', ['IMP', 'ACUTE', 'NONAC']],
  ['CMS Place of Service|23', ['EMER']],
])

/** Each as `system|code`. A concept that only an OMOP database can hold has none. */
export function recordCodes({ vocabulary, code }: Concept): string[] {
  const classes = VISIT_CLASSES.get(`${vocabulary}|${code}`)
  if (classes !== undefined) return classes.map((each) => `${ACT_CODE}|${each}`)
  const uri = studySystemUri(vocabulary) ?? (/^\w+:\S+$/.test(vocabulary) ? vocabulary : undefined)
  if (uri === undefined || !/^\S+$/.test(code)) return []
  // The dash tells a product's NDC from a package's whose leading zeros a spreadsheet has dropped.
  return [`${uri}|${vocabulary === 'NDC' ? code.replace(/^(\d{5})(\d{4})$/, '$1-$2') : code}`]
}

export const hasPrefixes = (vocabulary: string): boolean =>
  matchesByPrefix(studySystemUri(vocabulary) ?? '')

/**
 * A key for the concept's code, then one for each code above it. ICD-9-CM's procedures share a URI
 * with its diagnoses, and only the place of the dot tells 36.10 from 361.0.
 */
export function conceptKeys({ vocabulary, code }: Concept): string[] {
  const terms = lineageOf(`${vocabulary}|${code}`)
  if (vocabulary !== 'ICD9Proc' && !/icd-9-cm\|/.test(terms[0])) return terms
  if (vocabulary !== 'ICD9Proc' && !/^\d\d(?:\.|$)/.test(code)) return terms
  const digits = code.replace('.', '')
  return [...new Set([4, 3, 2].map((length) => `ICD9Proc|${digits.slice(0, length)}`))]
}
