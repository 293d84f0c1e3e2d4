/** Importing a file. */
import type { ImportPreview } from 'stele/portal'

const count = (n: number, one: string, many = `${one}s`): string =>
  `${n.toLocaleString('en-GB')} ${n === 1 ? one : many}`

/** The FHIR types whose own names do not say what they hold. */
const KINDS = new Map(
  Object.entries({
    AllergyIntolerance: 'Allergy',
    Basic: 'Other record',
    Binary: 'File',
    Claim: 'Bill',
    Composition: 'Structured document',
    Coverage: 'Insurance',
    DeviceUseStatement: 'Device in use',
    DiagnosticReport: 'Test report',
    DocumentReference: 'Document',
    Encounter: 'Visit',
    ExplanationOfBenefit: 'Insurance statement',
    FamilyMemberHistory: 'Family history',
    Flag: 'Alert',
    Immunization: 'Vaccination',
    Media: 'Picture or recording',
    Medication: 'Medicine details',
    MedicationAdministration: 'Medicine given',
    MedicationDispense: 'Medicine dispensed',
    MedicationRequest: 'Prescription',
    MedicationStatement: 'Medicine taken',
    Observation: 'Test result or measurement',
    Patient: 'Personal details',
    Practitioner: 'Member of staff',
    PractitionerRole: 'Staff role',
    Provenance: 'Source of a record',
    QuestionnaireResponse: 'Completed form',
    RelatedPerson: 'Relative or contact',
    ServiceRequest: 'Order or referral',
  }),
)

function describeFinding({
  source,
  value,
}: NonNullable<ImportPreview['causes'][number]['finding']>): string {
  if (source === 'word') return `It mentions “${value.replaceAll('*', '…')}”`
  if (source === 'code') return `It has the medical code ${value.split('|').at(-1)}`
  if (source === 'label') return 'The sender marked it as sensitive'
  if (source === 'attachment') return 'It has a scan or another file that we cannot search'
  return 'Everything in this import is kept closed'
}

export const text = {
  title: 'Import records',
  lead: 'Choose a file. You will see what is in it before anything is stored.',
  file: 'File to import',
  fileHint: 'FHIR JSON or NDJSON, HL7 v2 or C-CDA, also gzipped. At most 64 MB.',
  tooLarge: 'This file is larger than 64 MB. Split it, or ask your IT team to import it.',
  checking: 'Checking the file…',
  unreadable: (reason: string): string =>
    `This file cannot be read: ${reason}. Nothing was stored.`,
  failed: (reason: string): string => `The import stopped: ${reason}.`,
  patients: 'Patients',
  noPatients: 'The file names no patient.',
  unnamed: 'No name',
  patientDetail: (born: string, records: number): string =>
    `${born === '' ? '' : `Born ${born} · `}${count(records, 'record')}`,
  morePatients: (n: number): string => `And ${count(n, 'more patient')}.`,
  matches: {
    joined: 'Has an account',
    unclaimed: 'Not joined yet',
    none: 'No account',
    unidentified: 'No number',
    several: 'Several accounts',
    mismatch: 'Details differ',
  },
  mismatch:
    'The name, birth date or number of a patient differs from their account. Nothing can be imported until the file or the account is corrected.',
  skipped: 'Records of a patient with several accounts, or with no number, are not stored.',
  contents: 'What is in the file',
  records: (n: number): string => count(n, 'record'),
  columns: ['Kind', 'Ordinary', 'Restricted', 'Very restricted'],
  kind: (type: string): string =>
    KINDS.get(type) ?? type.replaceAll(/(?<=[a-z])[A-Z]/g, (letter) => ` ${letter.toLowerCase()}`),
  closed: (n: number): string => count(n, 'closed record'),
  closedLead:
    'These are shared only if the patient includes sensitive records. The search for them is automatic, and can miss some.',
  topics: {
    hiv: 'HIV',
    sti: 'Sexual health',
    'mental-health': 'Mental health',
    'substance-use': 'Alcohol and drugs',
    'reproductive-health': 'Reproductive health',
    violence: 'Violence and abuse',
    genetics: 'Genetics',
  } as Readonly<Record<string, string>>,
  found: describeFinding,
  follows: (kind: string): string => `Belongs with a closed record (${kind.toLowerCase()})`,
  refused: (n: number): string =>
    `${count(n, 'record')} will be left out, because the patient forbids their collection.`,
  warnings: 'Warnings',
  where: 'Whose records are these?',
  whereHint: 'A patient here has the same name and birth date. Check that it is the same person.',
  existing: (name: string, born: string): string => `${name}, born ${born}`,
  someoneNew: 'Someone else: make a new account',
  chooseWhere: 'Choose whose records these are.',
  enrol: (n: number): string =>
    `Make ${n === 1 ? 'an account' : 'accounts'} for ${count(n, 'new patient')}`,
  enrolHint:
    'They take it over when you invite them. Without an account, their records are not stored.',
  confirm: (n: number): string => `Import ${count(n, 'record')}`,
  importing: 'Importing…',
  progress: (stored: number, all: number): string => `${stored} of ${count(all, 'record')} stored`,
  done: 'Import finished',
  stored: (n: number): string => `${count(n, 'record')} stored.`,
  alreadyStored: 'Stored earlier',
  enrolled: 'New accounts',
  leftOut: 'Records left out',
  skippedPatients: 'Patients skipped',
  another: 'Import another file',
  invite: 'Invite a patient',
}
