/**
 * The FHIR URIs of common code systems, and their other spellings. Only spellings of one and the
 * same system belong together here: a code in ICD-10-CM may mean something else in ICD-10.
 * Sources: HL7 FHIR R4 "Using Codes in Resources"; for the OIDs, HL7 Terminology (github.com/HL7/UTG).
 */

/** The URI, then names, OIDs and other URIs. */
const SYSTEMS: readonly (readonly [string, ...string[]])[] = [
  ['http://loinc.org', 'LOINC', 'LN', '2.16.840.1.113883.6.1'],
  ['http://snomed.info/sct', 'SNOMED CT', 'SNOMED', 'SCT', '2.16.840.1.113883.6.96', 'snomed.info'],
  ['http://www.nlm.nih.gov/research/umls/rxnorm', 'RxNorm', '2.16.840.1.113883.6.88'],
  ['http://www.whocc.no/atc', 'ATC', '2.16.840.1.113883.6.73'],
  ['http://hl7.org/fhir/sid/ndc', 'NDC', '2.16.840.1.113883.6.69'],
  ['http://hl7.org/fhir/sid/cvx', 'CVX', '2.16.840.1.113883.12.292'],
  ['http://www.ama-assn.org/go/cpt', 'CPT', 'CPT-4', '2.16.840.1.113883.6.12'],
  ['http://hl7.org/fhir/sid/icd-9-cm', 'ICD-9-CM', 'ICD-9', '2.16.840.1.113883.6.103'],
  ['http://hl7.org/fhir/sid/icd-10', 'ICD-10', '2.16.840.1.113883.6.3'],
  ['http://hl7.org/fhir/sid/icd-10-cm', 'ICD-10-CM', '2.16.840.1.113883.6.90'],
  ['http://www.cms.gov/Medicare/Coding/ICD10', 'ICD-10-PCS', '2.16.840.1.113883.6.4'],
  [
    'http://fhir.de/CodeSystem/bfarm/icd-10-gm',
    'ICD-10-GM',
    'http://fhir.de/CodeSystem/dimdi/icd-10-gm',
  ],
  ['http://id.who.int/icd/release/11/mms', 'ICD-11'],
  ['http://dicom.nema.org/resources/ontology/DCM', 'DICOM', 'DCM', '1.2.840.10008.2.16.4'],
  [
    'http://terminology.hl7.org/CodeSystem/v3-ActCode',
    '2.16.840.1.113883.5.4',
    'http://hl7.org/fhir/v3/ActCode',
  ],
]

/** Without what spellings differ in: case, scheme, `www.`, a final slash, a SNOMED CT edition. */
export function systemKey(system: string): string {
  return system
    .trim()
    .toLowerCase()
    .replace(/^(?:urn:)?oid:|^(?:https?:\/\/)?(?:www\.)?/, '')
    .replace(/^(snomed\.info\/sct)\/\d+(?:\/version\/\d+)?/, '$1')
    .replace(/[ _-]|\/$/g, '')
}

/** Every known spelling, with the URI that it stands for. */
export const SYSTEM_SPELLINGS: ReadonlyMap<string, string> = new Map(
  SYSTEMS.flatMap((spellings) => spellings.map((each) => [each, spellings[0]] as const)),
)

const URI_BY_KEY = new Map(
  [...SYSTEM_SPELLINGS].map(([spelling, uri]) => [systemKey(spelling), uri]),
)

/** The FHIR URI of a known code system in any of its spellings. Undefined for any other system. */
export function codeSystemUri(system: string): string | undefined {
  return URI_BY_KEY.get(systemKey(system))
}
