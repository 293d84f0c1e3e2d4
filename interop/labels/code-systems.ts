/** Recognises a code system however its sender names it: by URI, OID, edition or common name. */

export type CodeSystem =
  | 'snomed'
  | 'loinc'
  | 'rxnorm'
  | 'atc'
  | 'cpt'
  | 'icd-9'
  | 'icd-9-procedures'
  | 'icd-10'
  | 'icd-10-pcs'
  | 'icd-11'

const HL7 = '2.16.840.1.113883'

const BY_OID: ReadonlyMap<string, string> = new Map([
  [`${HL7}.6.96`, 'snomed'],
  [`${HL7}.6.5`, 'snomed'],
  [`${HL7}.6.1`, 'loinc'],
  [`${HL7}.6.88`, 'rxnorm'],
  [`${HL7}.6.73`, 'atc'],
  [`${HL7}.6.12`, 'cpt'],
  [`${HL7}.6.14`, 'cpt'],
  [`${HL7}.6.285`, 'cpt'],
  [`${HL7}.6.2`, 'icd-9'],
  [`${HL7}.6.42`, 'icd-9'],
  [`${HL7}.6.103`, 'icd-9'],
  [`${HL7}.6.104`, 'icd-9-procedures'],
  [`${HL7}.6.4`, 'icd-10-pcs'],
  [`${HL7}.6.347`, 'icd-11'],
  [`${HL7}.5.4`, 'act-code'],
  [`${HL7}.5.25`, 'confidentiality'],
])

/**
 * The OIDs of ICD-10: WHO, US, Germany, Australia, France. Their editions are numbered below these.
 */
const ICD_10_OIDS = [
  `${HL7}.6.3`,
  `${HL7}.6.90`,
  '1.2.276.0.76.5',
  `${HL7}.6.135`,
  '1.2.250.1.213.2',
]

/** The first match wins. The short names are those of HL7 v2 table 0396. */
const BY_NAME: readonly (readonly [RegExp, string])[] = [
  [/snomed|^(?:sct|snm)$|\/sct$/, 'snomed'],
  [/loinc|^ln$/, 'loinc'],
  [/rx[-_ ]?norm|rxcui|^rxn$/, 'rxnorm'],
  [/(?:^|[^a-z])(?:who)?atc(?:$|[^a-z])|^wc$/, 'atc'],
  [/(?:^|[^a-z])cpt(?:$|[^a-z])|hcpcs|^(?:c4|hpc)$/, 'cpt'],
  // FHIR's address for ICD-10-PCS does not say PCS. Its B2 is the imaging of a heart, not HIV.
  [/icd[-_ ]?10[-_ ]?pcs|^cms\.gov\/medicare\/coding\/icd10$|^i10p$/, 'icd-10-pcs'],
  [/procedure[-_ ]icd[-_ ]?10$/, 'icd-10-pcs'],
  [/(?:icd|cim|cie|cid)[-_ ]?10(?!\d)|^i10c?$|who\.int\/icd\/release\/10/, 'icd-10'],
  [/(?:icd|cim|cie|cid)[-_ ]?11(?!\d)|^i11$|who\.int\/icd/, 'icd-11'],
  [/icd[-_ ]?9.{0,8}(?:proc|pcs|vol)|^i9cp$/, 'icd-9-procedures'],
  [/icd[-_ ]?9(?!\d)|^i9(?:c|cdx)?$/, 'icd-9'],
  [/^(?:(?:terminology\.)?hl7\.org\/.*[-/])?actcode$/, 'act-code'],
  [/^(?:terminology\.)?hl7\.org\/.*[-/]confidentiality$/, 'confidentiality'],
  // Standard vocabularies without a table here. Their codes are not guessed at.
  [
    /^(?:terminology\.)?hl7\.org\/|^2\.16\.840\.1\.113883\.(?:5|12)\.|^unitsofmeasure\.org|^urn:(?:ietf|iso):/,
    'standard',
  ],
]

const CACHE_ENTRIES_MAX = 1024
const cache = new Map<string, string>()

/**
 * A `CodeSystem`, `act-code`, `confidentiality`, `standard:` and the address for another standard
 * vocabulary, or else `local:` and the address without scheme, version and trailing slash.
 */
export function normaliseSystem(system: string): string {
  let name = cache.get(system)
  if (name === undefined) {
    if (cache.size >= CACHE_ENTRIES_MAX) cache.clear()
    name = recognise(system.slice(0, 256))
    if (system.length <= 256) cache.set(system, name)
  }
  return name
}

function recognise(system: string): string {
  const address = system
    .trim()
    .toLowerCase()
    .replace(/^(?:https?:\/\/(?:www\.)?|(?:urn:)?oid:)/, '')
    .replace(/\|.*/, '')
    .replace(/[/#]+$/, '')
  if (ICD_10_OIDS.some((oid) => address === oid || address.startsWith(`${oid}.`))) return 'icd-10'
  const name =
    BY_OID.get(address) ?? BY_NAME.find(([pattern]) => pattern.test(address))?.[1] ?? 'local'
  return name === 'local' || name === 'standard' ? `${name}:${address}` : name
}

/** Shapes that other codes are unlikely to have. LOINC's is not one: race codes share it. */
const DISTINCT_SHAPES: readonly (readonly [RegExp, CodeSystem])[] = [
  [/^\d{4,15}[01]0\d$/, 'snomed'],
  [/^[A-Z]\d\d[A-Z]{2}\d\d$/, 'atc'],
  [/^[A-Z]\d[\dA]\.[\dX][\dA-Z]{0,3}$/, 'icd-10'],
]

const SHAPES: readonly (readonly [RegExp, CodeSystem])[] = [
  ...DISTINCT_SHAPES,
  [/^\d{4,6}-\d$/, 'loinc'],
  [/^\d{6,18}$/, 'snomed'],
  [/^\d{3,7}$/, 'rxnorm'],
  [/^(?:\d{5}|[A-Z]\d{4})$/, 'cpt'],
  [/^[A-Z]\d\d[A-Z]{1,2}$/, 'atc'],
  [/^[A-Z]\d[\dA](?:\d[\dA-Z]{0,3})?$/, 'icd-10'],
  [/^[\dA-Z][A-Z]\d[\dA-Z](?:\.[\dA-Z]{1,2})?$/, 'icd-11'],
  [/^(?:(?:\d{3}|V\d\d|E\d{3})(?:\.\d\d?)?|\d\d\.\d\d?)$/, 'icd-9'],
]

/** What the element that holds a code is meant for. */
export type CodeUse = 'diagnosis' | 'procedure' | 'other'

/** ICD-9 as claims write it. Outside a diagnosis, these digits are more likely RxNorm or CPT. */
const ICD_9_WITHOUT_DOT = /^(?:\d{4,5}|V\d{3,4}|E\d{4})$/

/** The systems that an upper-case code may belong to, when it has a local system or none. */
export function guessSystems(
  code: string,
  { hasLocalSystem, use }: { hasLocalSystem: boolean; use: CodeUse },
): CodeSystem[] {
  const systems = (hasLocalSystem ? DISTINCT_SHAPES : SHAPES).flatMap(([shape, system]) =>
    shape.test(code) ? system : [],
  )
  if (!hasLocalSystem && use === 'diagnosis' && ICD_9_WITHOUT_DOT.test(code)) systems.push('icd-9')
  return systems
}
