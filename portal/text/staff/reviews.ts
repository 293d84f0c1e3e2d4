/** A privacy officer's reviews and alerts. */
export const text = {
  title: 'Reviews and alerts',
  lead: 'Every use of emergency access needs a review within 72 hours.',
  queue: 'Emergency access to review',
  empty: 'Nothing waits for review',
  unknownClinician: 'A clinician whose name could not be loaded',
  patient: 'Patient',
  patientElsewhere: 'A patient of another institution, whose privacy officer sees the name.',
  patientUnnamed: 'No name is on file.',
  patientUnread: 'The name could not be loaded just now.',
  used: 'Used',
  opened: 'Asked for',
  access: (isFull: boolean, isOpen: boolean): string =>
    `${isFull ? 'The whole chart' : 'The emergency summary'}. ${isOpen ? 'Access is still open.' : 'Access has ended.'}`,
  reason: 'Reason',
  withoutReason: {
    sealed: 'Only the patient, and the listed auditors of the patient’s hospital, can read it.',
    'no-request': 'None. The clinician has not asked for any record.',
    missing: 'It was not delivered, or it is not the one that the clinician signed.',
    unavailable: 'It could not be loaded just now.',
    stated: '',
  },
  due: 'Review by',
  overdue: 'Overdue',
  overdueHint: 'The clinician cannot use emergency access again until this is reviewed.',
  second: (outcome: 'justified' | 'unjustified'): string =>
    `The other institution found this ${outcome === 'justified' ? 'justified' : 'not justified'}. Your review is optional.`,
  disputed: 'Most institutions do not list this yet. It may be very new.',
  incomplete: 'Some details could not be loaded, so this list may be incomplete.',
  outcomes: { justified: 'Justified', unjustified: 'Not justified' },
  ask: { justified: 'Record this as justified?', unjustified: 'Record this as not justified?' },
  effect: {
    justified: 'The patient and the clinician are told. You cannot change it later.',
    unjustified:
      'This ends the access, and bars the clinician from this patient for 24 hours. Both are told. You cannot change it later.',
  },
  record: 'Record the review',
  results: {
    recorded: 'Your review is recorded. It is final.',
    recordedWithNote: 'Your review is recorded, with your note. It is final.',
    noteMissing: 'Your review is recorded. Check under “Past reviews” whether it has your note.',
  },
  alreadyReviewed:
    'Your institution has already reviewed this, so this outcome and note are not recorded. See “Past reviews”.',
  note: 'Note',
  noteOptional: 'Note (optional)',
  noteHint:
    'Say why, and leave out clinical details. Only your institution’s privacy officers can read it. You cannot change it later.',
  noteNotSaved: 'Your outcome is recorded, but your note is not saved yet.',
  noteClosed:
    'You cannot read or add a note here. The patient may have refused you or been erased, or your role may have ended.',
  noteExists: 'This review has a note already, which cannot be changed.',
  saveNote: 'Save the note',
  withoutNote: 'Go on without a note',
  addNote: 'Add a note',
  noNote: 'None.',
  past: 'Past reviews',
  noPast: 'Your institution has recorded no review yet.',
  more: 'Show older reviews',
  reviewedBy: 'Reviewed by',
  signed: (officer: string, when: string): string => `${officer} · ${when}`,
  seeReads: 'See what was read',
  readsTitle: 'What was read',
  readsOnly: (clinician: string, when: string): string =>
    `This shows only the requests of one emergency: ${clinician}, ${when}.`,
  wholeTrail: 'Show the whole trail',
  readsElsewhere: (keeper: string): string =>
    `${keeper} keeps this chart. The records that were read, and the clinician’s reason, are in the patient’s trail there. Ask a privacy officer of ${keeper}.`,
  readsWithoutPatient:
    'The patient desk does not find this patient, so it cannot show the trail. The account may have been erased.',
  duringOutage: (reported: string): string =>
    `This was used during a network outage. It was reported ${reported}.`,
  flagged: 'Reads during an outage to look into',
  flaggedLead:
    'Your hospital allowed these while the network was down. The choices that were known afterwards would have refused all or part of them. The patient’s audit trail shows the records and the reason. They stay here for 30 days.',
  read: 'Read',
  reads: (count: number, first: string, last: string): string =>
    count === 1 ? first : `${count} times, from ${first} to ${last}`,
  olderFlagged: (count: number): string =>
    `${count} older ones are not shown. The command “stele emergency reviews” lists them all.`,
  alerts: 'Alerts',
  alertsLead:
    'Unusual access to your patients’ records, and new keys of your systems, in the last 30 days.',
  noAlerts: 'No alerts',
  alertsNeedAuditor:
    'Only an auditor’s account can see alerts. Your account has the privacy officer’s role, which covers reviews. Ask your administrator for an auditor’s account.',
  older: (count: number): string => `${count} older alerts are not shown.`,
  notLive: 'This page no longer updates by itself. Open it again to see what is new.',
}
