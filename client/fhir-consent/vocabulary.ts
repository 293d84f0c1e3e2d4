/**
 * The code systems of a FHIR Consent, and what their codes mean on the ledger
 * (docs/reference/interfaces/fhir-consent.md).
 */
import type { Rule, RuleAction } from '../../primitives/calls/directives/directives.ts'

const HL7 = 'http://terminology.hl7.org/CodeSystem'

export const SYSTEMS = {
  actCode: `${HL7}/v3-ActCode`,
  action: `${HL7}/consentaction`,
  confidentiality: `${HL7}/v3-Confidentiality`,
  participation: `${HL7}/v3-ParticipationType`,
  purpose: `${HL7}/v3-ActReason`,
  scope: `${HL7}/consentscope`,
} as const

/** Stele's own code systems, identifier systems, policies and extensions in a FHIR Consent. */
export const CONSENT_URIS = {
  account: 'urn:stele:account',
  member: 'urn:stele:member',
  group: 'urn:stele:group',
  role: 'urn:stele:role',
  specialty: 'urn:stele:specialty',
  anonymous: 'urn:stele:anonymous-role',
  action: 'urn:stele:action',
  class: 'urn:stele:class',
  consent: 'urn:stele:consent',
  localPurpose: 'urn:stele:local-purpose',
  tag: 'urn:stele:tag',
  additive: 'urn:stele:consent-policy:additive',
  exclusive: 'urn:stele:consent-policy:exclusive',
  filter: 'urn:stele:consent-filter',
  labels: 'urn:stele:consent-labels',
} as const

/** The systems of the importer's tags (docs/reference/spec/packs.md). */
export const TAG_SYSTEMS = {
  date: 'urn:stele:date',
  reference: 'urn:stele:fhir-reference',
} as const

/** The URIs of FHIR STU3, and the OIDs. */
const OLDER_NAMES: ReadonlyMap<string, keyof typeof SYSTEMS> = new Map([
  ['http://hl7.org/fhir/v3/ActCode', 'actCode'],
  ['urn:oid:2.16.840.1.113883.5.4', 'actCode'],
  ['http://hl7.org/fhir/consentaction', 'action'],
  ['http://hl7.org/fhir/v3/Confidentiality', 'confidentiality'],
  ['urn:oid:2.16.840.1.113883.5.25', 'confidentiality'],
  ['http://hl7.org/fhir/v3/ParticipationType', 'participation'],
  ['urn:oid:2.16.840.1.113883.5.90', 'participation'],
  ['http://hl7.org/fhir/v3/ActReason', 'purpose'],
  ['urn:oid:2.16.840.1.113883.5.8', 'purpose'],
])

export function currentSystem(system: string): string {
  const name = OLDER_NAMES.get(system)
  return name === undefined ? system : SYSTEMS[name]
}

const RELEASING: readonly RuleAction[] = ['query', 'read', 'export', 'reshare', 'decrypt']

/** A permit opens the least that its action can mean. A deny closes every way to the data. */
export const FHIR_ACTIONS: ReadonlyMap<
  string,
  Readonly<Record<Rule['effect'], readonly RuleAction[]>>
> = new Map([
  ['access', { permit: ['query', 'read'], deny: RELEASING }],
  ['use', { permit: ['query', 'read'], deny: RELEASING }],
  ['disclose', { permit: ['query', 'read', 'export'], deny: RELEASING }],
  ['correct', { permit: ['write', 'append'], deny: ['write', 'append'] }],
  ['collect', { permit: ['collect'], deny: ['collect'] }],
])

/**
 * The sensitivity categories that the importer tags, each with the categories that may hide it:
 * an entry labelled only as substance use may be about alcohol.
 */
export const TOPICS: ReadonlyMap<string, readonly string[]> = new Map([
  ['HIV', []],
  ['STD', []],
  ['SUD', []],
  ['ETHUD', ['SUD']],
  ['OPIOIDUD', ['SUD']],
  ['MH', []],
  ['PSY', ['MH']],
  ['COGN', ['MH']],
  ['SEX', []],
  ['PREGNANT', ['SEX']],
  ['SDV', []],
  ['GDIS', []],
  ['SCA', ['GDIS']],
  ['SPI', ['MH', 'SUD']],
  ['TBOO', []],
])

/** Other codes for the same category. */
export const TOPIC_SYNONYMS: ReadonlyMap<string, string> = new Map([
  ['ETH', 'SUD'],
  ['BH', 'MH'],
  ['SICKLE', 'SCA'],
])

/** Codes that the importer folds into a wider category, so that no rule can single them out. */
export const FOLDED_TOPICS: ReadonlyMap<string, string> = new Map([
  ['PSYTHPN', 'PSY'],
  ['EMOTDIS', 'MH'],
  ['DVD', 'COGN'],
  ['SEXNOTE', 'SEX'],
  ['VIO', 'SDV'],
  ['MST', 'SDV'],
  ['IDS', 'STD'],
])

/** Whether the system's codes appear in a resource's `category`, and not as its main code. */
export const isCategorySystem = (system: string): boolean => /category|\/v2-0074$/i.test(system)
