/** Every word that the reading of a chart adds to what its records say. */

const times = (n: string): string => (n === '1' ? 'once' : n === '2' ? 'twice' : `${n} times`)
const some = (n: string, unit: string): string => `${n} ${unit}${n === '1' ? '' : 's'}`
/** A table of codes, written as `CODE words, CODE words`. */
export const codes = (list: string): Readonly<Record<string, string>> =>
  Object.fromEntries(list.split(/,\s+/).map((each) => each.split(/ (.*)/, 2)))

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
    Binary: 'File',
    Claim: 'Insurance claim',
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
  duplicate: 'Possible duplicate',
  about: (whom: string): string => `About ${whom || 'someone or something else'}`,
  above: 'Above the range',
  below: 'Below the range',
  range: (range: string): string => `range ${range}`,
  dosage: {
    units: codes('s second, min minute, h hour, d day, wk week, mo month, a year'),
    events: codes(`mon Monday, tue Tuesday, wed Wednesday, thu Thursday, fri Friday, sat Saturday,
      sun Sunday, MORN in the morning, NOON at noon, AFT in the afternoon, EVE in the evening,
      NIGHT at night, HS at bedtime, WAKE on waking, PHS after sleep, C with meals,
      CM with breakfast, CD with lunch, CV with dinner, AC before meals, ACM before breakfast,
      ACD before lunch, ACV before dinner, PC after meals, PCM after breakfast, PCD after lunch,
      PCV after dinner, MORN.early in the early morning, MORN.late in the late morning,
      EVE.early in the early evening, EVE.late in the late evening`),
    schedules: codes(`QD once a day, BID twice a day, TID 3 times a day, QID 4 times a day,
      QOD every other day, AM in the morning, PM in the afternoon or evening, BED at bedtime,
      QHS at bedtime, WK once a week, MO once a month`),
    routes: codes(`PO oral, 26643006 oral, IV intravenous, 47625008 intravenous, IM intramuscular,
      78421000 intramuscular, SC subcutaneous, SQ subcutaneous, 34206005 subcutaneous,
      SL sublingual, 37839007 sublingual, PR rectal, 37161004 rectal, TD transdermal,
      45890007 transdermal, TP topical, 6064005 topical, IH inhaled, 447694001 inhaled`),
    times,
    some,
    every(n: string, period: string, unit: string): string {
      if (period !== '1')
        return `${/^1?$/.test(n) ? '' : `${times(n)} `}every ${some(period, unit)}`
      return n === '' ? `per ${unit}` : `${times(n)} ${unit === 'hour' ? 'an' : 'a'} ${unit}`
    },
    /** The prescriber's own words, to which a language can add a warning. */
    written: (words: string): string => words,
    bare: (dose: string): string => `a dose of ${dose},`,
    on: (days: string): string => `on ${days}`,
    at: (what: string): string => `at ${what}`,
    over: (span: string): string => `over ${span}`,
    lasting: (span: string): string => `for ${span}`,
    count: (n: string): string => `${some(n, 'dose')} in all`,
    asNeeded: (reason: string): string => (reason ? `as needed for ${reason}` : 'as needed'),
    limit: (amount: string): string => `at most ${amount}`,
    next: '; then ',
    noDose: 'no dose recorded',
    none: 'no dosage recorded',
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

export type ChartWords = typeof text

const copy = (): ChartWords => ({
  ...text,
  dosage: { ...text.dosage },
  summary: { ...text.summary },
})
const ENGLISH = copy()

/** For a reading whose outcome must not depend on the reader's language. `read` must not wait. */
export function inEnglish<T>(read: () => T): T {
  const own = copy()
  setChartWords(ENGLISH)
  try {
    return read()
  } finally {
    setChartWords(own)
  }
}

/** Sets the language of all later readings in this page or process. Records keep their own words. */
export function setChartWords({ dosage, summary, ...rest }: ChartWords): void {
  Object.assign(text, rest)
  Object.assign(text.dosage, dosage)
  Object.assign(text.summary, summary)
}
