/** A patient's emergency card, choices and notices. */
export const text = {
  title: 'Emergency',
  lead: 'Get ready for a time when you cannot speak for yourself.',
  card: 'My emergency card',
  cardDetail: 'It helps a doctor find your records.',
  contacts: 'My emergency contacts',
  contactsDetail: 'People you trust to act for you.',
  helping: 'Be someone’s contact',
  helpingDetail: 'Your contact code, and the people you help.',

  cardLead: 'Print it and keep it with you. A doctor scans it to find your records.',
  cardImage: 'Your emergency card, with its QR code',
  withName: 'Show my name and date of birth',
  print: 'Print',
  save: 'Save as a picture',
  fileName: 'emergency-card.svg',
  reveals: 'What the card shows',
  revealed: [
    'It holds no health data and no password. It cannot open your records by itself.',
    'Anyone who scans it can tell that your accounts at each hospital all belong to you. Keep it private.',
    'Print a new card when you join another hospital.',
  ],

  choices: 'Emergency access',
  choicesLead:
    'In an emergency, a doctor, nurse, midwife or paramedic can open your records for 4 hours without asking. They first see a summary: your allergies, medicines, health problems, serious past illnesses, operations, implants, vaccines, tests for germs, alerts, blood group, whom to call and wishes about life support. You are told, and a privacy officer checks each use.',
  allow: 'Allow emergency access',
  refusing:
    'If this is off, doctors cannot see your allergies or medicines, even to save your life.',
  allergies: 'Include allergies that are sensitive',
  allergiesHint:
    'Such as an allergy to a medicine for depression. This works once your hospitals have agreed to it. If this is off, all sensitive records stay closed.',
  current: 'Include all medicines I take now, and a current pregnancy',
  currentHint:
    'Doctors see a medicine’s name, its notes and why you take it, such as for depression. The most private medicines and allergies, such as those for addiction or HIV, open only if the doctor asks for the rest of your records.',
  currentQuestion:
    'In an emergency, may doctors see all your allergies, all the medicines you take now and why, and whether you are pregnant? This can save your life, but it can also show a private illness, such as depression, addiction or HIV.',
  currentYes: 'Yes, show them',
  currentNo: 'No, show no more than today',
  currentSaved: 'Your answer is saved.',
  choicesUnread: 'We could not check your choices for an emergency.',
  question: 'What may doctors see in an emergency?',
  changeLater: 'You can change this at any time under Emergency.',
  saveAndGoOn: 'Save and continue',
  later: 'Decide later',
  sensitive: 'Include sensitive records',
  sensitiveHint:
    'Such as mental health and sexual health, past and present. The most private records then need the next box, even medicines.',
  mostPrivate: 'Also include the most private records',
  mostPrivateHint: 'Those that a hospital has marked as very restricted.',
  differs: 'Your choices are not the same at all your hospitals. Save them to make them the same.',
  otherRules: 'One of your sharing choices also has a rule for emergencies. It still applies.',
  stillRefused:
    'One of your sharing choices still blocks emergency access. Change it under Sharing.',
  saveChoices: 'Save my choices',
  saved: 'Saved at all your hospitals. This change is final.',
  notAt: (hospitals: string): string => `This did not work at ${hospitals}. Please try again.`,
  unreadAt: (hospitals: string): string => `We could not check for requests at ${hospitals}.`,

  request: 'Someone is asking to act for you',
  aims: {
    access: 'Your emergency contacts asked to read your records',
    recovery: 'Someone asked to move your account to a new device',
    takeover: 'Your emergency contacts asked to take over your account',
    handover: 'Someone asked to hand your account over to a new device',
  },
  at: (what: string, hospital: string): string => `${what} at ${hospital}.`,
  agreed: (count: number, needed: number): string => `${count} of ${needed} have agreed so far.`,
  startsAt: (when: string): string => `Unless you stop it, it can start: ${when}.`,
  readsUntil: (when: string): string => `They can read them now. This ends: ${when}.`,
  anyMoment: 'It can happen at any moment.',
  attested: (hospital: string): string =>
    `${hospital} has recorded that you have died or cannot decide for yourself.`,
  takenOver: (hospital: string): string =>
    `Your contacts have taken over your account at ${hospital}.`,
  vetoHint: 'If you do not want this, stop it now. That ends every open request.',
  veto: 'Stop this',
  vetoed: 'Stopped. This is final.',
  claim: 'Is this you?',
  claimed: (hospital: string): string => `${hospital} has signed up a patient with your ID number.`,
  claimHint:
    'Your answer does not let anyone read your records. If it was not you, they must look into it.',
  confirm: 'Yes, that is me',
  dispute: 'No, that is not me',
  answered: 'Thank you. Your answer is final.',

  notices: 'What has happened',
  noticesLead: 'In the last 6 months.',
  noNotices: 'Nothing has happened',
  incomplete: 'Some of this could not be loaded, so the list may have gaps.',
  notLive: 'This page no longer updates by itself. Open it again to see what is new.',
  unconfirmed: 'Not confirmed yet',
  showAll: 'Show all',
  seeActivity: 'See what was read, and why',
  someone: 'A health professional',
  personAt: (name: string, hospital: string): string => `${name} at ${hospital}`,
  said: {
    erasureAnnounced: (when: string): string =>
      `Records of yours will be erased on ${when}. If you do not want that, tell your hospital now.`,
    followUpAnnounced: (when: string): string =>
      `Your hospital says that some messages or files belong to records that were erased before. They will go too, on ${when}. If you miss other records, tell your hospital now.`,
    followUpFinal: 'The messages or files of records that were erased before are now gone too.',
    erasureUndone: 'Your hospital stopped an erasure. The records are back.',
    erasureFinal: 'Records of yours were erased for good.',
    declared: (who: string): string => `${who} used emergency access to ask for your summary.`,
    extended: (who: string): string => `${who} asked for the rest of your records in an emergency.`,
    reviewed: (who: string, wasNeeded: boolean): string =>
      `A privacy officer checked the emergency access by ${who}. ${wasNeeded ? 'It was needed.' : 'It was not allowed, and has ended.'}`,
    sensitive: 'Sensitive records were opened.',
    named: 'You changed your emergency contacts.',
    appointed: 'You chose someone to act for you.',
    dismissed: 'Someone can no longer act for you.',
    attested: 'Your hospital recorded that you have died or cannot decide for yourself.',
    unattested: 'Your hospital took back its record that you cannot decide for yourself.',
    approved: (aim: string, count: number, needed: number): string =>
      `${aim}. ${count} of ${needed} agreed.`,
    takenOver: 'Your emergency contacts took over your account.',
    moved: 'Your account moved to a new device.',
    vetoed: 'You stopped all open requests.',
    keysChanged: 'An old device can no longer use your account.',
    keysStolen: 'A stolen device was shut out. Your earlier sharing was paused.',
    confirmed: 'You checked what was set up with an old device.',
    answered: (hospital: string, isYou: boolean): string =>
      `You said that the new patient at ${hospital} is ${isYou ? 'you' : 'not you'}.`,
    directed: 'Someone who acts for you changed what you share.',
    revoked: 'Someone who acts for you stopped sharing.',
  },
}
