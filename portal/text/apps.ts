/** The words for connecting an application. */
export const text = {
  title: 'Connect an app',
  question: (app: string): string => `Connect ${app}?`,
  lead: (place: string, address: string): string =>
    `${place} has registered this app. Your answer takes you back to ${address}.`,
  noAccount: (place: string): string =>
    `You need a patient’s or a clinician’s account at ${place}. Go back to the app and choose your own hospital.`,
  ended: 'This request has ended, or is for someone else. Start again in the app.',
  asks: 'It asks to read',
  asksHint: 'Untick what it should not get.',
  asksAll: 'It asks to read all kinds of record. You can give it less.',
  onlyReads: 'It cannot add or change any record.',
  asksToWrite: 'It asks to write',
  writesHint: (place: string): string =>
    `What it adds goes into your records at ${place}, marked “From the patient”. Staff are not told, so call them if it is urgent. It can change or withdraw only what it added. Untick what it should not do.`,
  verbs: { c: 'add', u: 'change', d: 'withdraw' } as Readonly<Record<string, string>>,
  written: {
    MedicationRequest: 'prescriptions',
    Observation: 'measurements and test results',
    QuestionnaireResponse: 'answers to questionnaires',
  } as Readonly<Record<string, string>>,
  everything: 'All kinds of record',
  only: (kind: string, codes: string): string => `${kind}: only ${codes}`,
  /** US Core's categories. */
  codes: {
    laboratory: 'lab tests',
    'vital-signs': 'vital signs',
    'social-history': 'habits and lifestyle',
    survey: 'questionnaires',
    sdoh: 'living conditions',
    'problem-list-item': 'the problem list',
    'encounter-diagnosis': 'diagnoses at visits',
    'health-concern': 'health concerns',
    'clinical-note': 'clinical notes',
  } as Readonly<Record<string, string>>,
  identity:
    'Whatever you choose, it may learn your personal details, such as your name and address.',
  hospitals: 'From which hospitals?',
  several: (place: string): string =>
    `${place} and the app learn that the records you choose are all yours. Other hospitals may work that out too.`,
  noHospital: 'Choose at least one hospital.',
  offline: 'It may also do this while I am not using it',
  decrypts: (place: string, app: string): string =>
    `A computer at ${place} unlocks these records for ${app}. Both can see them, and the app can keep a copy.`,
  canStop:
    'You can stop it under Sharing, and see what it reads under Activity. These choices replace any that you made for this app before. Your refusals still hold.',
  maybeSaved: 'Your consent may be saved already. Try again, or stop it under Sharing.',
  allow: 'Allow',
  deny: 'Do not allow',
}
