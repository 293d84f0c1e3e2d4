/** Staff add notes, letters and scans, and answer patients' reports. */
export const text = {
  lead: (place: string): string => `It goes into the patient's chart at ${place}, under your name.`,
  whichPatient: 'Which patient?',
  elsewhere: (place: string): string =>
    `The chart that you have open names no patient of ${place}. Find the patient by their record number there.`,
  differs: (person: string): string =>
    `This may be another person. The open chart is of ${person}.`,
  number: 'Record number',
  nameOrNumber: 'Name or record number',
  birthDate: 'Date of birth',
  find: 'Find',
  finding: 'Looking…',
  nobody: (place: string): string =>
    `No patient of ${place} matches both. The records office can invite a new patient.`,
  unfinished: 'Not saved yet',
  otherPatient: 'Choose another patient',
  kind: 'Kind',
  kinds: { note: 'Note', letter: 'Letter', scan: 'Scan' },
  body: 'Text',
  bodyHint:
    'The patient can read it. A draft stays in this tab for 12 hours, or until you sign out.',
  notKept: 'This browser cannot keep the draft. Save it before the portal locks.',
  lostFiles: 'The draft was kept, but not its files. Attach each again, or remove it.',
  needsLostFiles: 'First attach the missing files again, or remove them.',
  discard: 'Discard the draft',
  discardQuestion: 'Discard this draft?',
  discardWarning: 'What you have written is deleted.',
  confirmDiscard: 'Yes, discard it',
  tooLong: 'The text is too long. Attach it as a file.',
  saveFor: (name: string): string => `Save in the chart of ${name}`,
  unlicensed: 'Your institution has not certified an active licence for you. Nothing was saved.',

  withdraw: 'Withdraw',
  withdrawQuestion: 'Withdraw this document?',
  withdrawWarning:
    'Nobody can open it afterwards, but the hospital keeps it. Tell anyone who may have acted on it.',
  why: 'Why?',
  reasons: { 'entered-in-error': 'Entered by mistake', 'wrong-patient': 'Wrong patient' },
  withdrawn: 'The document is withdrawn.',

  reportsLead: 'Records that patients say are wrong. Those that have waited longest come first.',
  noReports: 'There is no report for you',
  moreReports: 'More reports are waiting. They appear as you answer these.',
  isPrivate: 'Only privacy officers see this report.',
  howToCorrect: 'How to correct it',
  correctHint:
    'An answer changes no record. Correct it in the system that sent it, or have an operator withdraw it with these ids.',
  account: 'Account',
  record: 'Record',
  outcome: 'Decision',
  answer: 'Answer to the patient',
  needsAnswer: 'Choose a decision, and write an answer.',
  sendAnswer: 'Send answer',
  answeredAlready: 'This report has an answer already. Open this page again to see it.',
}
