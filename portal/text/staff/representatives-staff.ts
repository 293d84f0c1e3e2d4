/** Inviting, approving and ending a patient's parents and representatives. */
export const text = {
  invite: 'Invite a parent or representative',
  inviteFor: (name: string): string => `Invite a parent or representative for ${name}`,
  aRepresentative: (name: string): string => `To act for ${name}`,
  readyFor: (name: string, patient: string, institution: string): string =>
    `${name}, act for ${patient} at ${institution}`,
  isChild:
    'This patient is a child. Invite the child only if they will use their own phone. A parent’s access then ends.',
  inviteParent: 'Invite a parent instead',
  patientName: 'Patient’s full name',
  patientBirthDate: 'Patient’s date of birth',
  onFile: 'This patient may be on file already. If so, choose them:',
  choose: (name: string, born: string): string => `${name}, born ${born}`,
  name: 'Representative’s full name',
  nameHint: 'As on their photo ID.',
  birthDate: 'Representative’s date of birth',
  birthDateHint: 'They must enter it to open the invitation.',
  proofHint: 'Such as “passport and birth certificate”. Officers and the patient can read this.',
  parentEnds: 'Ends by itself in the months before the child turns 18.',
  legalEnds:
    'An appointment for a child ends by itself in the months before they turn 18. From 17, you can choose that it goes on.',
  forAdulthood: 'Go on after the patient turns 18',
  forAdulthoodHint:
    'Only with proof that they will be unable to decide as an adult. It covers ordinary records only. For more, invite again after the birthday.',
  falls: (age: number): string =>
    `For a child, this falls to ordinary records in the year before they turn ${age}.`,
  childLevels: {
    N:
      'At this level they will not see some of the child’s medicines and allergies, such as rescue diazepam for seizures, or medicines for ADHD or HIV. ' +
      'Make sure that they learn in another way what they must give the child.',
    R:
      'At this level they will not see some of the child’s medicines and allergies, such as those for HIV or for withdrawal. ' +
      'Make sure that they learn in another way what they must give the child.',
    V:
      'They will see every medicine that the child must take. ' +
      'They will also see any record about abuse or neglect, so choose a lower level if there is a concern for the child’s safety.',
  },
  mayFallAtOnce:
    'At this child’s age, the level soon falls to ordinary records, and may do so at once. ' +
    'They will then not see some of the child’s medicines, such as rescue diazepam for seizures. Make sure that they learn in another way what they must give the child.',
  oneOfficer: 'Another privacy officer or administrator must then approve, under Approvals.',
  twoOfficers:
    'This patient has joined. Two officers must approve, and the patient then has time to say no.',
  asks: (name: string, patient: string): string => `${name} asks to act for ${patient}`,
  takesOver: (name: string): string => `${name} asks to take over their own account`,
  takeOverWarning:
    'Be sure that the phone is the patient’s own, and not a relative’s or a colleague’s. It will open all records, and can change any choices made on paper. Anyone who acts for the patient loses access.',
  needsProof:
    'This person came with the patient’s own invitation, and typed their name and date of birth themselves. Compare both with a photo ID, and ask for proof.',
  record: 'Record the proof',
  youInvited:
    'You made this invitation, or recorded its proof. Another privacy officer or administrator must approve, under Approvals.',
  isYou: 'This request names you, so other officers must approve it.',
  refused: (names: string): string =>
    `This patient has refused: ${names}. Be sure that this is not one of them under another name.`,
  unknownPerson: 'a person whom this hospital cannot name',
  endedBefore: (names: string): string =>
    `Earlier appointments have ended: ${names}. Find out why, if this is the same person.`,
  actsAlready: (names: string): string =>
    `Acting already: ${names}. If staff appointed someone with this name and date of birth, that appointment ends when this one takes effect. What they shared stays shared.`,
  otherRequest:
    'The request on the ledger is not the one that is shown here. Do not approve it, and tell your operator.',
  incapacity: 'Death or incapacity',
  incapacityLead: 'This patient has named contacts, who can take over if the hospital attests it.',
  isAttested: 'The hospital has attested it. The contacts can ask to act, in their own portal.',
  attesting: {
    label: 'Attest death or incapacity',
    question: 'Has this patient died, or can they no longer decide?',
    lead: 'The patient and the contacts are told. After a delay, the contacts who ask can read and share all records.',
    yes: 'Yes, attest it',
  },
  withdrawing: {
    label: 'Withdraw the attestation',
    question: 'Withdraw the attestation?',
    lead: 'Contacts who have taken over can then no longer act.',
    yes: 'Yes, withdraw it',
  },
  whoActs: 'Who acts for this patient',
  nobody: 'Nobody acts for this patient.',
  unnamed: 'A person whose name this hospital does not have',
  byPatient: 'The patient chose this person, so only two officers can end the appointment.',
  byOfficers: {
    instead: 'Two officers can end this appointment, unless the patient has refused them.',
    approve: 'Approve the end',
    approveOf: (name: string): string => `Approve the end of the appointment of ${name}`,
    firstLead:
      'It ends when a second officer approves on this page, within 7 days. The patient sees both your names. ' +
      'A contact stays a contact. With enough other contacts, they can still ask to read or for new keys, and to act again unless you withdraw the attestation.',
    secondLead:
      'They can then no longer read or share this patient’s records. The patient is told, and sees both officers’ names.',
    yes: 'Yes, approve it',
    voidsAlready: 'The first officer chose to also stop all that they have shared.',
    approved: 'You have approved. The appointment ends when a second officer does too.',
    waiting: (officer: string): string =>
      `${officer} has approved the end of this appointment. A second officer must approve it too.`,
    refused: {
      OFFICER_INVALID: 'You may not act for this patient, so other officers must approve.',
      PERSON_UNCONFIRMED:
        'This needs two people, and an invited colleague counts as the inviter until confirmed. Ask another officer to approve.',
      REPRESENTATIVE_UNKNOWN: 'This appointment has already ended.',
      UPGRADE_VOTE_MISSING:
        'This needs protocol 6, for which the network’s members must vote. Ask your operator. Until then, an officer can lock the patient’s account.',
    },
  },
  endsOn: (when: string): string =>
    `This appointment was made for a child, and ends on ${when}. If the patient cannot decide as an adult, invite this person again before then.`,
  noGrounds:
    'This hospital has no record of who this is, or of the proof. The appointment therefore covers only ordinary records, and does not end by itself. Invite the person again if they should go on, and end this appointment.',
  review: {
    title: 'Appointments to review',
    lead: 'Open each patient. If the person should go on acting, invite them again.',
    unnamed: 'A patient without a name on file',
    noticed: (name: string, when: string): string =>
      `${name} was appointed for a child, and has been given notice that this ends on ${when}.`,
    inherited: (from: string, level: string): string =>
      `${from} appointed someone (${level}). This does not end by itself.`,
    lost: (level: string): string =>
      `This hospital appointed someone (${level}), and has lost the details. This does not end by itself.`,
    isMinor: 'The patient is a child.',
    first: 'Back to the first',
    next: 'Show the next',
  },
  inviteOwn: 'Invite the patient to take over',
  lostPhone: 'Lost their phone',
  lostPhoneOf: (name: string): string => `Lost their phone: ${name}`,
  lostPhoneLead:
    'The lost phone can then no longer open this patient’s records. Next, you invite them again. Do this for each patient for whom they act.',
  end: 'End',
  endOf: (name: string): string => `End the appointment of ${name}`,
  endLead: 'They can then no longer read or share this patient’s records.',
  voids: 'Also stop all that they have shared',
  voidsHint: 'Choose this after a theft or misuse. What they refused stays refused.',
  yesEnd: 'Yes, end it',
  ended: 'The appointment has ended.',
}
