/** The English texts that Stele adds when it shows a chart, and the switch to another language. */
import { dosage } from './medicines.ts'
import { codes, some } from './phrases.ts'
import { results } from './results.ts'

export const text = {
  decimalSign: '.',
  months: 'Jan Feb Mar Apr May Jun Jul Aug Sep Oct Nov Dec'.split(' '),
  file: 'File',
  yes: 'Yes',
  no: 'No',
  between: (low: string, high: string): string => `${low} to ${high}`,
  atLeast: (low: string): string => `${low} or more`,
  atMost: (high: string): string => `${high} or less`,
  from: (start: string): string => `From ${start}`,
  upTo: (end: string): string => `Until ${end}`,
  per: (a: string, b: string): string => `${a} per ${b}`,
  noResult: (reason: string): string => `No result: ${reason}`,
  relative: (who: string): string => `Family history: ${who}`,
  messageFrom: (sender: string): string => `Message from ${sender}`,
  sensitive: 'Sensitive',
  highRisk: 'High risk',
  doNot: 'Do not do or give this',
  inactive: 'No longer in use',
  died: 'Has died',
  modified: 'Has a note that changes its meaning',
  statuses: {
    active: 'Active',
    completed: 'Completed',
    stopped: 'Stopped',
    cancelled: 'Cancelled',
    draft: 'Draft',
    amended: 'Amended',
    corrected: 'Corrected',
    remission: 'Remission',
    'in-progress': 'In progress',
    'entered-in-error': 'Entered by mistake',
    refuted: 'Ruled out',
    'not-done': 'Not done',
    'not-taken': 'Not taken',
    unconfirmed: 'Not confirmed',
    provisional: 'Not confirmed',
    differential: 'Possible, not confirmed',
    preliminary: 'Early result',
    'on-hold': 'Paused',
    resolved: 'Ended',
    inactive: 'Not active',
    revoked: 'Cancelled',
    superseded: 'Replaced',
    unknown: 'Status not known',
    proposal: 'Only suggested',
    plan: 'Only planned',
    booked: 'Booked',
    pending: 'Not confirmed',
    proposed: 'Only suggested',
    waitlist: 'On a waiting list',
    arrived: 'Arrived',
    'checked-in': 'Checked in',
    fulfilled: 'Took place',
    noshow: 'Missed',
    preparation: 'In preparation',
  },
  /** HL7's codes for how a result compares with its usual range. */
  interpretations: {
    H: 'High',
    HH: 'Very high',
    L: 'Low',
    LL: 'Very low',
    HU: 'Very high',
    LU: 'Very low',
    A: 'Not normal',
    AA: 'Far from normal',
    N: 'Normal',
    POS: 'Positive',
    NEG: 'Negative',
    DET: 'Found',
    ND: 'Not found',
  },
  units: { 'mm[Hg]': 'mmHg', Cel: '°C', '[degF]': '°F', '[lb_av]': 'lb', '[in_i]': 'in' },
  types: {
    AllergyIntolerance: 'Allergy',
    Appointment: 'Appointment',
    Binary: 'File',
    Claim: 'Insurance claim',
    Communication: 'Message',
    Condition: 'Condition',
    Coverage: 'Insurance',
    DiagnosticReport: 'Test report',
    DocumentReference: 'Document',
    Encounter: 'Visit',
    ExplanationOfBenefit: 'Insurance statement',
    Immunization: 'Vaccination',
    MedicationAdministration: 'Medicine given',
    MedicationDispense: 'Medicine handed out',
    MedicationRequest: 'Prescription',
    MedicationStatement: 'Medicine',
    Observation: 'Result',
    Patient: 'Personal details',
    Practitioner: 'Health worker',
    Procedure: 'Procedure',
    ServiceRequest: 'Request for care',
  },
  /** FHIR's own names of elements and codes. English spells them out. */
  names: {} as Readonly<Record<string, string>>,
  systems: codes(`http://loinc.org LOINC, http://snomed.info/sct SNOMED CT,
    http://www.nlm.nih.gov/research/umls/rxnorm RxNorm, http://www.whocc.no/atc ATC`),
  code: (system: string, code: string): string => `${system || 'Local'} code ${code}`,
  unnamed: (type: string): string => `${type} without a name`,
  ended: (when: string): string => `Ended ${when}`.trim(),
  atAge: (age: string): string => `at age ${age}`,
  starts: (day: string): string => `Starts ${day}`,
  expired: (day: string): string => `Prescription expired ${day}`,
  withdrawn: 'Its report was withdrawn',
  fromPatient: 'From the patient',
  unconfirmedOrder: (writer: string): string => `Unconfirmed order, written by ${writer}`,
  duplicate: 'Possible duplicate',
  about: (whom: string): string => `About ${whom || 'someone or something else'}`,
  above: 'Above the range',
  below: 'Below the range',
  range: (range: string): string => `range ${range}`,
  dosage,
  results,
  lists: {
    directive: 'Advance directive',
    decisions: { full: 'For resuscitation', limited: 'Do not resuscitate' },
    refused: (what: string): string => `No ${what}`,
    notInForce: (what: string): string => `Not in force: ${what}`,
    relations: codes(`C Emergency contact, N Next of kin, SPO Spouse, SPS Spouse, HUSB Husband,
      WIFE Wife, MTH Mother, FTH Father, CHD Child, DAU Daughter, SON Son, SIS Sister, BRO Brother`),
    noPhone: 'no phone number',
    rhesus: { positive: 'Rh positive', negative: 'Rh negative' },
    maybeImplanted: 'not known whether implanted',
    pregnancyEnded: (by: string): string => `A pregnancy has ended: ${by}`,
    atVisit: (day: string): string => (day ? `at the visit of ${day}` : 'at a visit'),
    ofVisit: 'for a visit',
    fromVisits: 'from visit diagnoses',
    fromOperation: 'from an operation',
    codedAt: (count: number, day: string): string =>
      `coded at ${count} visits${day ? `, last on ${day}` : ''}`,
    related: (when: string): string => `a related diagnosis ${when}`,
    mayNotHaveEnded: 'not known whether it has ended',
    fromComplication: 'known from a complication',
    /** HL7's classes of visits. */
    visitKinds: codes(`AMB Outpatient visit, EMER Emergency visit, IMP Hospital stay,
      ACUTE Acute care stay, NONAC Non-acute stay, OBSENC Observation stay, SS Short stay,
      PRENC Pre-admission, HH Home visit, VR Remote visit, FLD Field visit`),
    admissions: codes('EM Emergency admission, UR Urgent admission, EL Planned admission'),
    service: (name: string): string => `Service: ${name}`,
    mainDiagnosis: (name: string): string => `Main diagnosis: ${name}`,
    visitReason: (names: string): string => `Reason: ${names}`,
    diagnoses: (names: string, count: number): string =>
      `${count === 1 ? 'Diagnosis' : 'Diagnoses'}: ${names}`,
    someDiagnoses: (names: string, count: number): string => `Among ${count} diagnoses: ${names}`,
    atUnopenedVisit: 'at a visit whose date may be in the full chart',
    earlier: (count: number): string => `and ${count} earlier`,
    forAll: (remarks: string): string => `For all of these: ${remarks}.`,
    noLongerListed: 'No longer listed',
    seeAlerts: 'The section Alerts says what these records mean.',
    /** The further sections of an International Patient Summary. */
    sections: {
      directives: 'Code status and advance directives',
      orders: 'Records of the code status',
      devices: 'Implants',
      pregnancy: 'Pregnancy',
      vaccinations: 'Vaccinations',
      procedures: 'Operations',
      history: 'Past illnesses and diagnoses of past visits',
    },
  },
  ips: {
    title: 'International Patient Summary',
    alerts: 'Alerts',
    allergies: 'Allergies and intolerances',
    medicines: 'Medicines',
    conditions: 'Problems',
    results: 'Results',
    vitals: 'Vital signs',
    // These two are the same whether or not anything was withheld.
    caution: 'Compiled by software, and not reviewed by a clinician. It may be incomplete.',
    empty: 'No information is available here. This does not mean that there are none.',
  },
  summary: {
    nobody: 'No personal details',
    age: (n: number, unit: 'day' | 'month' | 'year'): string => some(String(n), unit),
    sexes: codes('female female, male male, other other'),
    born: (day: string): string => `born ${day}`,
    died: (day: string): string => (day ? `DIED ${day}` : 'DIED, date not recorded'),
    numbers: (numbers: string): string => `no. ${numbers}`,
    undated: 'no date',
    since: (day: string): string => `since ${day}`,
    aliases: (names: string[]): string => `also recorded as ${names.join(', ')}`,
    stated: (what: string, source: string, day: string): string =>
      `“${what}” was stated by ${source} ${day ? `on ${day}` : 'on an unknown date'}`,
    denials: codes(`any No known allergy, medication No known drug allergy,
      food No known food allergy, environment No known environmental allergy,
      latex No known latex allergy, nothing No information about allergies`),
    dated: (day: string): string => `dated ${day}`,
    note: (note: string): string => `note: ${note}`,
    disputed: 'see conflicts',
    intolerance: 'Intolerance',
    severities: codes('severe Severe, moderate Moderate, mild Mild'),
    trends: { rising: 'rising', falling: 'falling', unchanged: 'unchanged' },
    also: (what: string): string => `also ${what}`,
    newer: (day: string, why: string): string => `a newer entry of ${day} does not count: ${why}`,
    noValue: 'No result',
    sides: (one: string, others: string[]): string => `${one}, but ${others.join('; ')}`,
    conflicts: {
      identity: 'These records may belong to different people',
      details: 'Personal details differ',
      denial: 'A statement is contradicted',
      status: 'Records disagree',
      dosage: 'Current dosages differ',
      products: 'Several current products have one name',
      value: 'One result has different values',
    },
  },
}

type Words = typeof text
/** `T`, of which only the keys `K` are required. */
type Requiring<T, K extends keyof T> = Pick<T, K> & Partial<T>
type DosageTables = 'units' | 'events' | 'schedules' | 'routes' | 'next' | 'noDose' | 'none'
type DosageTimes = 'times' | 'some' | 'every' | 'on' | 'at' | 'over' | 'lasting'
type DosageAmounts = 'written' | 'bare' | 'count' | 'asNeeded' | 'limit'

/** A translation. Released programs have their own, so every word that is added must be optional. */
export interface ChartWords extends Omit<Words, 'dosage' | 'results' | 'lists'> {
  dosage: Requiring<Words['dosage'], DosageTables | DosageTimes | DosageAmounts>
  results?: Partial<Words['results']>
  lists?: Partial<Words['lists']>
}

const copy = (): Words => ({
  ...text,
  dosage: { ...text.dosage },
  results: { ...text.results },
  lists: { ...text.lists },
  summary: { ...text.summary },
})
const ENGLISH = copy()

/** Runs `read` in English, for a result that must not depend on the language. It must be synchronous. */
export function inEnglish<T>(read: () => T): T {
  const current = copy()
  setChartWords(ENGLISH)
  try {
    return read()
  } finally {
    setChartWords(current)
  }
}

/**
 * Sets the language of all later readings in this page or process. Records keep their own words,
 * and a word that the table lacks is English.
 */
export function setChartWords(words: ChartWords): void {
  const groups = {
    dosage: Object.assign(text.dosage, ENGLISH.dosage, words.dosage),
    results: Object.assign(text.results, ENGLISH.results, words.results),
    lists: Object.assign(text.lists, ENGLISH.lists, words.lists),
    summary: Object.assign(text.summary, ENGLISH.summary, words.summary),
  }
  Object.assign(text, ENGLISH, words, groups)
}
