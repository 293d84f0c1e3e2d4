/**
 * The eighteen identifiers of the Safe Harbor method, in the order of 45 CFR §164.514(b)(2)(i)(A)–(R), each with a word for reports. Narratives and
 * free text are counted apart: they are removed because any of the eighteen may stand in them.
 */
export const IDENTIFIER_KINDS = {
  name: 'names',
  geography: 'places smaller than a state',
  date: 'date elements but the year, and ages over 89',
  phone: 'telephone numbers',
  fax: 'fax numbers',
  email: 'electronic mail addresses',
  ssn: 'social security numbers',
  record: 'medical record numbers',
  plan: 'health plan beneficiary numbers',
  account: 'account numbers',
  licence: 'certificate and licence numbers',
  vehicle: 'vehicle identifiers',
  device: 'device identifiers and serial numbers',
  url: 'web addresses',
  ip: 'IP addresses',
  biometric: 'biometric identifiers',
  photo: 'full-face photographs and comparable images',
  other: 'any other unique number, characteristic or code',
  text: 'rare values, narratives and free text',
} as const

export type IdentifierKind = keyof typeof IDENTIFIER_KINDS

/** Types of an identifier by its code in HL7 v2 table 0203. */
const BY_TYPE: Readonly<Record<string, IdentifierKind>> = {
  SS: 'ssn', SSN: 'ssn', MR: 'record', MRN: 'record', PI: 'record', MB: 'plan', MC: 'plan', MA: 'plan', SN: 'plan', SB: 'plan', AN: 'account', BA: 'account', DL: 'licence', LN: 'licence', MD: 'licence', VIN: 'vehicle', SNO: 'device', UDI: 'device',
}

/** The kind of a FHIR Identifier, by its type, else by its system. */
export function identifierKind(typeCode: string | undefined, system: string | undefined): IdentifierKind {
  const byType = typeCode === undefined || !Object.hasOwn(BY_TYPE, typeCode) ? undefined : BY_TYPE[typeCode]
  if (byType !== undefined) return byType
  return system === 'http://hl7.org/fhir/sid/us-ssn' ? 'ssn' : 'other'
}
