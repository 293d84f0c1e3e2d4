/** Turns coded values (CE, CWE) into FHIR concepts, and names their code systems. */
import { mappedCode, type LocalCode } from '../senders.ts'
import { table, type Element } from './json.ts'
import { MESSAGE_LIMITS, type Value } from './message.ts'

export const TERMINOLOGY = 'http://terminology.hl7.org/CodeSystem'
export const LOINC = 'http://loinc.org'
export const UNKNOWN: Element = {
  extension: [
    { url: 'http://hl7.org/fhir/StructureDefinition/data-absent-reason', valueCode: 'unknown' },
  ],
}

/** By their names in HL7 table 0396, and the usual other spellings. */
export const clinicalSystem = table({
  [LOINC]: 'LN LOINC',
  'http://snomed.info/sct': 'SCT SNOMED SNOMEDCT SNOMED-CT',
  'http://hl7.org/fhir/sid/icd-9-cm': 'I9 I9C I9CDX I9CM ICD9 ICD-9 ICD9CM ICD-9-CM',
  'urn:oid:2.16.840.1.113883.6.104': 'I9CP',
  'http://hl7.org/fhir/sid/icd-10': 'I10 ICD10 ICD-10',
  'http://hl7.org/fhir/sid/icd-10-cm': 'I10C I10CM ICD10CM ICD-10-CM',
  'http://www.cms.gov/Medicare/Coding/ICD10': 'I10P ICD10PCS ICD-10-PCS',
  'http://www.ama-assn.org/go/cpt': 'C4 CPT CPT4',
  'http://www.nlm.nih.gov/research/umls/rxnorm': 'RXNORM RXN',
  'http://www.whocc.no/atc': 'WC ATC',
  'http://hl7.org/fhir/sid/cvx': 'CVX',
  'http://hl7.org/fhir/sid/ndc': 'NDC',
})

const otherSystem = table({
  'http://ncicb.nci.nih.gov/xml/owl/EVS/Thesaurus.owl': 'NCIT',
  'urn:oid:2.16.840.1.113883.6.238': 'CDCREC',
})

/** Sites extend HL7's tables, and a code that HL7 does not define is invalid in HL7's system. */
const isStandard = new Map(
  Object.entries({
    '0002': 'A B C D E G I M N O P R S T U W',
    '0063': `ASC BRO CGV CHD DEP DOM EMC EME EMR EXF FCH FND FTH GCH GRD GRP MGR MTH NCH NON OAD OTH
      OWN PAR SCH SEL SIB SIS SPO TRA UNK WRD`,
    '0074': 'BG BLB CH CP CT EC HM IMM LAB MB MCB MYC NMR OSL OTH RAD RUS SP SR TX VR',
    '0162': 'ID IH IM IN IV NS PO SC SL TD TP',
    '0163': 'LA LD LG LLFA LT LVL RA RD RG RLFA RT RVL',
    '0203': 'AN DL EI FILL MA MB MC MR NI PI PLAC PN PPN PT SR SS VN',
    '0270': 'AR CD CN DI DS ED HP OP PC PH PN PR SP TS',
    '0487': 'BLD BLDA BLDV CSF PLAS SAL SER SPT STL TISS UR WB WND',
  }).map(([number, codes]) => [number, new Set(codes.split(/\s+/))]),
)

/** A stable URI for a name that only its sender defines. */
export function localUri(...names: readonly string[]): string {
  const encode = (name: string): string => encodeURIComponent(Buffer.from(name).toString())
  return `urn:stele:hl7v2:${names.map(encode).join(':')}`
}

/** The URI of an OID, a UUID or a URL. */
export function universalUri(id: string): string | undefined {
  // Millions of arcs would overflow the stack of the next pattern.
  if (id.length > MESSAGE_LIMITS.fieldLengthMax) return undefined
  if (/^[0-2](?:\.(?:0|[1-9]\d*)){3,}$/.test(id)) return `urn:oid:${id}`
  if (/^[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12}$/i.test(id)) return `urn:uuid:${id.toLowerCase()}`
  if (id.startsWith('urn:oid:')) return universalUri(id.slice(8, 200))
  return /^https?:\/\/[\w.-]+(?:[:/][\w./:%-]*)?$/.test(id) ? id : undefined
}

/**
 * The URI of an OID with three arcs, such as one under 2.25. FHIR's validator refuses shorter ones.
 * Release 0.2.0 gave these a local URI, which stored records and consents have, so both are written.
 */
export function shortOidUri(id: string): string | undefined {
  const oid = /^(?:urn:oid:)?(2\.[1-9]\d{1,9}\.(?:0|[1-9]\d{0,99}))$/.exec(id)?.[1]
  return oid && `urn:oid:${oid}`
}

export function standardConcept(system: string, code: string | undefined): Element | undefined {
  return code === undefined ? undefined : { coding: [{ system: `${TERMINOLOGY}/${system}`, code }] }
}

/** `system` applies where the value names none. */
export function concept(value: Value, system = ''): Element | undefined {
  const coding = [1, 4, 10].flatMap((at) => {
    const code = value(at).replace(/\s+/g, ' ')
    if (code === '') return []
    const uri = systemUri(value(at + 2) || (at === 1 ? system : ''), code)
    const own = { system: uri, code, display: uri?.startsWith(TERMINOLOGY) ? '' : value(at + 1) }
    const oid = shortOidUri(value(at + 2))
    return oid ? [{ ...own, system: oid }, own] : own
  })
  for (const to of mappedCodings(value, system)) {
    const isSent = coding.some((each) => each.system === to.system && each.code === to.code)
    if (!isSent) coding.push({ display: '', ...to })
  }
  const text = value(9) || value(2) || value(5)
  return coding.length === 0 && text === '' ? undefined : { coding, text }
}

/** The standard codes that the sender's settings give for its own. */
export function mappedCodings(value: Value, system = ''): LocalCode['to'][] {
  if (value.sender.codes === undefined) return []
  return [1, 4, 10].flatMap((at) => {
    const name = value(at + 2) || (at === 1 ? system : '')
    const isStandard = /^HL7\d{4}$/i.test(name) || clinicalSystem(name) !== undefined
    return mappedCode(value.sender, value(at), name, isStandard) ?? []
  })
}

/** What tells one concept from another, for ids. */
export function conceptKey(value: Value): string {
  return value(1) || value(4) || value(2) || value(9)
}

export function isStandardCode(tableNumber: string, code: string): boolean {
  return isStandard.get(tableNumber)?.has(code) === true
}

function systemUri(name: string, code: string): string | undefined {
  if (name === '') return undefined
  const number = /^HL7(\d{4})$/i.exec(name)?.[1] ?? ''
  if (isStandardCode(number, code)) return `${TERMINOLOGY}/v2-${number}`
  return clinicalSystem(name) ?? otherSystem(name) ?? universalUri(name) ?? localUri('codes', name)
}
