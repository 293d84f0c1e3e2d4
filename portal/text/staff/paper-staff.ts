/** What officers read when they record a patient's choices on paper. */
const sentence = (words: string): string => `${words.charAt(0).toUpperCase()}${words.slice(1)}.`

export const text = {
  title: 'Choices on paper',
  lead: 'For a patient with no device. You print the choice here, in English or Spanish, the patient signs it, and you record it.',
  reason: sentence,
  none: 'No sharing or refusal is recorded.',
  current: (isOpen: boolean): string =>
    `Sensitive medicines and a pregnancy in an emergency: ${isOpen ? 'allowed, unless another choice closes them' : 'not allowed'}.`,
  status: { sharing: 'Sharing', refusal: 'Refusal', limits: 'Limits of a stopped sharing' },
  end: { sharing: 'Stop sharing', refusal: 'Remove this refusal', limits: 'Remove these limits' },
  represented:
    'A parent or representative gives consents for this patient, in their own portal. You can still record a refusal.',
  share: 'Record a consent',
  allowCopy: 'Record a request for a copy',
  refuse: 'Record a refusal',
  emergency: 'Record an emergency choice',
  card: 'Print the emergency card',
  askPatient: (name: string): string => `Ask ${name}, and enter the answers.`,

  refuseWhat: 'What does the patient refuse?',
  refusals: {
    someone: 'Access by one person or hospital',
    topics: 'Access to some topics, by anyone',
    research: 'Use for research',
  },
  refuseWhom: 'Whom does the patient refuse?',
  refusedRecords: (name: string): string => `What stays closed to ${name}?`,
  allRecords: 'All records',
  someTopics: 'Only some topics',
  topics: 'Topics to keep closed',
  noTopic: 'Tick at least one topic.',
  emergencyWhat: 'What may doctors see in an emergency?',
  emergencies: {
    openCurrent: 'All current medicines and a pregnancy',
    R: 'Sensitive records too',
    V: 'Even the most private records',
    closeCurrent: 'No sensitive medicines or pregnancy',
    noAllergies: 'No sensitive records, not even allergies',
    optOut: 'Nothing: no emergency access',
  },

  sign: 'Print, sign and record',
  language: 'Language of the form',
  print: 'Print the form',
  signed: 'I checked who the patient is, and the patient signed this form',
  keepForm: 'Keep the signed form. The patient’s trail will show your name.',
  notSigned: 'Tick the box once the patient has signed.',
  record: 'Record the choice',
  recorded: 'Recorded. It holds from now on.',
  proposed:
    'Recorded, but it does not hold yet. Give the signed form to another privacy officer or administrator, who finds it under Approvals. It waits for 14 days.',
  done: 'Done',
  overtaken: (code: string): string =>
    `This could not be saved (${code}). The patient’s choices or account may have just changed. Open the patient at the desk, and start again.`,

  waiting: (name: string): string => `Signed choice of ${name}`,
  recordedBy: (name: string, moment: string): string =>
    `Recorded by ${name}: ${moment}. It does not hold yet.`,
  compared: 'I saw the signed form, and it says the same',
  notCompared: 'Tick the box once you have seen the signed form.',
  approve: 'Approve this choice',
  decline: 'Decline this choice',
  approved: 'Approved. It holds from now on.',
  declined: 'Declined. Nothing has changed.',
  sendName: 'Send the name again',
  nameMissing: 'The clinician has access, but does not see the patient’s name in the list yet.',

  cardTitle: 'Emergency card',
  cardLead: 'It finds the records at this hospital. The patient’s trail shows that you printed it.',
  cardImage: 'The patient’s emergency card, with its QR code',
  cardRefused: 'You may not print this patient’s card. Ask another officer.',
}
