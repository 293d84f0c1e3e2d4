/** Translates the OIDs of code systems and identifier systems to FHIR's URIs. */
export const HL7 = 'http://terminology.hl7.org/CodeSystem/'
export const LOINC = 'http://loinc.org'
export const SNOMED = 'http://snomed.info/sct'
export const UCUM = 'http://unitsofmeasure.org'

const SID = 'http://hl7.org/fhir/sid/'
const ROOT = '2.16.840.1.113883'

/** FHIR's validator refuses very short OIDs. One made from a UUID, under 2.25, has only three arcs. */
const OID = /^(?:[0-2](?:\.(?:0|[1-9]\d*)){3,}|2\.[1-9]\d+\.(?:0|[1-9]\d*))$/

const URIS: ReadonlyMap<string, string> = new Map([
  [`${ROOT}.3.26.1.1`, 'http://ncicb.nci.nih.gov/xml/owl/EVS/Thesaurus.owl'],
  [`${ROOT}.3.26.1.5`, 'http://hl7.org/fhir/ndfrt'],
  [`${ROOT}.4.1`, `${SID}us-ssn`],
  [`${ROOT}.4.572`, `${SID}us-medicare`],
  [`${ROOT}.4.6`, `${SID}us-npi`],
  [`${ROOT}.4.9`, 'http://fdasis.nlm.nih.gov'],
  [`${ROOT}.4.927`, `${SID}us-mbi`],
  [`${ROOT}.5.111`, `${HL7}v3-RoleCode`],
  [`${ROOT}.5.112`, `${HL7}v3-RouteOfAdministration`],
  [`${ROOT}.5.2`, `${HL7}v3-MaritalStatus`],
  [`${ROOT}.5.25`, `${HL7}v3-Confidentiality`],
  [`${ROOT}.5.4`, `${HL7}v3-ActCode`],
  [`${ROOT}.5.8`, `${HL7}v3-ActReason`],
  [`${ROOT}.5.83`, `${HL7}v3-ObservationInterpretation`],
  [`${ROOT}.6.1`, LOINC],
  [`${ROOT}.6.101`, 'http://nucc.org/provider-taxonomy'],
  [`${ROOT}.6.103`, `${SID}icd-9-cm`],
  [`${ROOT}.6.104`, `${SID}icd-9-cm`],
  [`${ROOT}.6.12`, 'http://www.ama-assn.org/go/cpt'],
  [`${ROOT}.6.3`, `${SID}icd-10`],
  [`${ROOT}.6.4`, 'http://www.cms.gov/Medicare/Coding/ICD10'],
  [`${ROOT}.6.69`, `${SID}ndc`],
  [`${ROOT}.6.73`, 'http://www.whocc.no/atc'],
  [`${ROOT}.6.88`, 'http://www.nlm.nih.gov/research/umls/rxnorm'],
  [`${ROOT}.6.90`, `${SID}icd-10-cm`],
  [`${ROOT}.6.96`, SNOMED],
  [`${ROOT}.6.59`, `${SID}cvx`],
  [`${ROOT}.12.292`, `${SID}cvx`],
  ['1.2.840.10008.2.16.4', 'http://dicom.nema.org/resources/ontology/DCM'],
])

/** `urn:oid:…` or `urn:uuid:…`. Undefined if the root is neither an OID nor a UUID. */
export function urnOf(root = ''): string | undefined {
  if (root.length <= 256 && OID.test(root)) return `urn:oid:${root}`
  const isUuid = /^[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12}$/i.test(root)
  return isUuid ? `urn:uuid:${root.toLowerCase()}` : undefined
}

export function systemOf(root = ''): string | undefined {
  return URIS.get(root) ?? urnOf(root)
}
