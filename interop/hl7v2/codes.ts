/** Turns coded values (CE, CWE) into FHIR concepts, and names their code systems. */
import { mappedCode, type LocalCode } from '../senders.ts'
import { table, type Element } from './json.ts'
import { MESSAGE_LIMITS, type Segment, type Value } from './message.ts'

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

/**
 * The codes that HL7 defines in each table. Sites extend HL7's tables, and a code that HL7 does not
 * define is invalid in HL7's system.
 */
const standardCodes = new Map(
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

/** A CE ends after its first translation. A CWE has further components. */
const CE_COMPONENT_COUNT = 6
/** The components of a CWE that hold the versions and OIDs of code systems and value sets. */
const VERSIONS = [7, 8, 13, 14, 15, 16, 17, 18, 19, 20, 21, 22]
/** The components at which the code and its two translations begin. Text and system follow each. */
export const CODE_POSITIONS = [1, 4, 10]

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

/**
 * Maps a coded value to a CodeableConcept. `system` applies where the value names none. A suffix,
 * as in `71020&IMP`, is no part of the code.
 */
export function concept(sent: Value, system = '', { hasSuffix = false } = {}): Element | undefined {
  const component = componentReader(sent, hasSuffix)
  // Versions and OIDs say nothing about the patient. Reading them keeps them out of the warnings.
  if (sent.parts.length > CE_COMPONENT_COUNT) for (const at of VERSIONS) component(at)
  const coding = CODE_POSITIONS.flatMap((at) => {
    const defaultSystem = at === 1 ? system : ''
    return codingsAt(sent, component, at, defaultSystem)
  })
  for (const mapped of mappedCodings(sent, system)) {
    const isSent = coding.some((each) => each.system === mapped.system && each.code === mapped.code)
    if (!isSent) coding.push({ display: '', ...mapped })
  }
  const text = conceptText(sent, component)
  return coding.length === 0 && text === '' ? undefined : { coding, text }
}

type ComponentReader = (position: number) => string

/**
 * Returns a function that reads a component as if every `&`, and any `^` in the text, were escaped.
 */
function componentReader(sent: Value, hasSuffix: boolean): ComponentReader {
  const lastTextComponent = textEnd(sent.parts)
  const unescapedCarets = lastTextComponent - 2
  return (position) => {
    if (position === 1) return hasSuffix ? sent(1) : sent.whole(1)
    if (position === 2) return sent.whole(2, lastTextComponent)
    return sent.whole(position + unescapedCarets)
  }
}

/** Maps the code at one of the `CODE_POSITIONS` to a coding for each of its spellings. */
function codingsAt(
  sent: Value,
  component: ComponentReader,
  at: number,
  defaultSystem: string,
): { system: string | undefined; code: string; display: string }[] {
  const systemName = component(at + 2).split('&')[0]!
  const code = component(at).replace(/\s+/g, ' ')
  if (code === '') return []
  const system = systemUri(systemName || defaultSystem, code)
  const sentText = component(at + 1)
  // The sender's words become the display, except for a code in one of HL7's own systems.
  const display = system?.startsWith(TERMINOLOGY) ? '' : sentText
  const codings = [{ system, code, display }]
  if (code.includes('&')) {
    // Stored records and consents have a code like `U&E` only up to its `&`, so both are written.
    const shortCode = sent(at, 1).replace(/\s+/g, ' ')
    if (shortCode !== '' && shortCode !== code)
      codings.unshift({ system, code: shortCode, display })
  }
  // A system with a short OID has two URIs, so the code is written under both.
  const oidSystem = shortOidUri(systemName)
  return oidSystem ? [{ ...codings[0]!, system: oidSystem }, ...codings] : codings
}

/**
 * Returns a concept's text: the original text (component 9), or else the display of the code or of
 * its translation. Without those, a code with an `&`, such as `U&E`, is also the text.
 */
function conceptText(sent: Value, component: ComponentReader): string {
  const text = component(9) || component(2) || component(5)
  if (text !== '') return text
  const codeHasAmpersand = sent(1, 1) !== component(1)
  return codeHasAmpersand ? component(1) : ''
}

/**
 * Finds the last component of a coded value's text. Normally that is the second, but an unescaped
 * `^` in the text, as in `10^9/L`, pushes the code system further back.
 */
function textEnd(parts: readonly string[]): number {
  const [code, text, third] = parts
  if (!text || !third || isSystemName(third)) return 2
  // The text runs up to a system in the fourth or fifth place. One in the sixth is a translation's.
  const lastIndex = parts.findLastIndex(Boolean)
  const endsInFourthOrFifth = Boolean(parts[3]) && lastIndex < 5
  if (endsInFourthOrFifth && isSystemName(parts[lastIndex]!)) return lastIndex
  // Without a code, the third is a system only if it looks like a short name.
  const mayBeSystem = Boolean(code) || /^[A-Z\d_]{1,5}$/.test(third)
  const thirdContinuesText = hasExponent(text, third) || !mayBeSystem
  return thirdContinuesText ? 3 : 2
}

function isSystemName(name: string): boolean {
  const uri = clinicalSystem(name) ?? otherSystem(name) ?? universalUri(name)
  return uri !== undefined || /^(?:L|LOCAL|99[A-Z]\w*|HL7\d{4})$/i.test(name)
}

/** Whether the `^` between two components raises to a power, as in `10^9/L` or `kg/m^2`. */
export function hasExponent(base: string, rest: string): boolean {
  // Ten takes any power of one or two digits. A unit takes a negative one, or one from 2 to 5.
  const endsInTen = /(?<![\d.])10 ?$/.test(base)
  if (endsInTen) return /^ ?[-+(]?\d\d?(?![\d*.])/.test(rest)
  const endsInUnit = /[a-z)]$/i.test(base)
  return endsInUnit && /^(?:-\d|[2-5])(?![\w*]|\.\d+\.)/.test(rest)
}

/** The words of a field that some senders code, and others fill with text. */
export function readWords(value: Value): string {
  const [code = '', text = '', system = ''] = value.parts
  const isAbbreviation = text.toLowerCase().startsWith(code.slice(0, 3).toLowerCase())
  // A code has up to three capitals, or a digit after any capitals.
  const looksLikeCode = /^(?:[A-Z]{1,3}|[A-Z]*\d[\w.-]*)$/.test(code)
  const isCode = isAbbreviation || isSystemName(system) || looksLikeCode
  // In free text, a `^` is one that the sender failed to escape, so all components are the words.
  if (!isCode || hasExponent(code, text))
    return value.whole(1, value.parts.findLastIndex(Boolean) + 1)
  const end = textEnd(value.parts)
  // This marks the code, its system and a translation as read, since the words stand for them.
  const hasTranslationSystem = Boolean(value.parts[5])
  value.whole(1, hasTranslationSystem ? 8 : end + 1)
  // The words are the code's text, or else the code itself, or else the translation's text.
  return value.whole(2, end) || value.whole(1) || value.whole(5)
}

/**
 * Maps the concept of a DG1 or a PR1, whose fields 2 to 4 are a coding method, a code and a
 * description.
 */
export function describedConcept(segment: Segment): Element | undefined {
  const code = concept(segment.first(3), segment.get(2))
  const text = segment.first(4).text()
  if (text === '') return code
  // A coding keeps its own words. The other words of field 3 have no place but the text.
  const hasCode = segment.get(3) !== ''
  const otherWords = hasCode ? segment.first(3).whole(9) : code?.['text']
  if (!otherWords || otherWords === text) return { ...code, text }
  return { ...code, text: `${text} (${String(otherWords)})` }
}

/** The standard codes that the sender's settings give for its own. */
export function mappedCodings(value: Value, system = ''): LocalCode['to'][] {
  if (value.sender.codes === undefined) return []
  return CODE_POSITIONS.flatMap((at) => {
    const defaultSystem = at === 1 ? system : ''
    const name = value(at + 2) || defaultSystem
    const isStandard = /^HL7\d{4}$/i.test(name) || clinicalSystem(name) !== undefined
    return mappedCode(value.sender, value(at), name, isStandard) ?? []
  })
}

/** What tells concepts apart in ids: the code, or else its translation, text or original text. */
export function conceptKey(value: Value): string {
  return value(1, 1) || value(4, 1) || value(2, 1) || value(9, 1)
}

export function isStandardCode(tableNumber: string, code: string): boolean {
  return standardCodes.get(tableNumber)?.has(code) === true
}

/**
 * Gives a code system's URI: HL7's own for a code that HL7 defines, a known one, or a local one.
 */
function systemUri(name: string, code: string): string | undefined {
  if (name === '') return undefined
  const number = /^HL7(\d{4})$/i.exec(name)?.[1] ?? ''
  if (isStandardCode(number, code)) return `${TERMINOLOGY}/v2-${number}`
  return clinicalSystem(name) ?? otherSystem(name) ?? universalUri(name) ?? localUri('codes', name)
}
