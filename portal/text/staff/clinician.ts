/** The words of the clinician's screens. */

const count = (n: number, one: string): string => `${n} ${one}${n === 1 ? '' : 's'}`

export const text = {
  patients: 'My patients',
  patientsLead: 'People who share their records with you now.',
  filter: 'Filter by name or date of birth',
  noName: 'Name not given',
  born: (date: string): string => `Born ${date}`,
  sharedUntil: (date: string): string => `Shared until ${date}`,
  unconfirmed: (n: number): string => `${count(n, 'other hospital')} named, but not shared`,
  unverified: 'These names do not come from the records. Check the name at the top of the chart.',
  unreadable: (n: number): string => `We could not open the name on ${count(n, 'consent')}.`,
  ownList: 'Shared with you by name',
  noPatients: 'Nobody is on this list yet',
  notListed:
    'A patient who shares with your role or your whole institution is not on this list. Find them with the box above.',
  earlierAccount:
    'Patients who shared with your earlier account are not listed here. Once your administrator has passed on their consents, use Find a patient.',
  noMatch: 'No patient matches',
  showMore: 'Show more',

  find: 'Find a patient',
  findLead: 'Find a patient who shares records with you, your role or your hospital.',
  findBox: 'Name and date of birth, or any number',
  findHint:
    'Such as Jo Smith 21 May 1970, or MRN-1001. A number, or a whole name with its date, is sought at every hospital, and the patient sees that.',
  findButton: 'Find',
  queryFaults: {
    'too-short': 'Enter a name or a number.',
    'too-long': 'This is too long. Enter only a name and a date of birth, or one number.',
    'bad-date':
      'We cannot read this. Enter a name with a date of birth such as 21 May 1970, or one number alone.',
    'date-alone': 'Add the patient’s name. If this is a number, leave out its punctuation.',
  },
  nameBorn: (name: string, dates: readonly string[]): string =>
    `${name}, born ${dates.join(' or ')}`,
  severalDates: 'The date can be read in more than one way. Check the date of birth below.',
  alike:
    'Some of these charts have the same name and date of birth. They may be one patient’s, or belong to different people. Check the hospital and the number.',
  placeWithNumber: (place: string, number: string): string =>
    number ? `${place} (${number})` : place,
  nameNotShown: 'We cannot show the name here. Check it in the chart.',
  tooManyHits: 'More patients match. Add the date of birth, or more of the name.',
  nameOnlyHere: {
    partial: (here: string): string =>
      `We searched only ${here} for this name. To search other hospitals, enter the first name, the family name and the date of birth.`,
    'vote-missing': (here: string): string =>
      `We searched only ${here} for this name. Until the network’s members vote for its upgrade, other hospitals can be searched only by number.`,
  },
  othersNotSearched: (here: string): string => `We could finish the search only at ${here}.`,
  lookupProblems: {
    CLIENT_SEARCH_BUDGET_SPENT:
      'You or your institution have used today’s searches of other hospitals. They renew at midnight UTC. Emergency searches are counted separately.',
    CLIENT_SEARCH_FORBIDDEN: 'The network’s rules do not let you search other hospitals.',
  },
  recent: 'Recent charts',
  numberKind: 'Kind of number',
  systems: {
    'https://fhir.nhs.uk/Id/nhs-number': 'NHS number',
    'http://hl7.org/fhir/sid/us-ssn': 'US Social Security number',
    'http://hl7.org/fhir/sid/us-mbi': 'US Medicare number',
  },
  sampleSystem: 'Sample number, such as MRN-1001',
  numberAt: (place: string): string => `Record number at ${place}`,
  otherSystem: 'Another kind',
  ownNumber: 'The hospital’s record number',
  numberLike: (shape: string, issuer: string): string => `Number like ${shape} (${issuer})`,
  system: 'Who issues the number',
  systemHint: 'The issuer’s address or code, exactly as in your files. Your IT team knows it.',
  number: 'Patient’s number',
  numberNeeded: 'Enter the number, and who issues it.',
  lookingUp: 'Searching…',
  resultFor: (number: string): string => `Result for ${number}`,
  recordsAt: (place: string): string => `Records at ${place}`,
  several: 'One number can belong to different people. Check the name and date of birth.',
  notFound: 'No patient found',
  notFoundAt: (here: string): string => `No patient found at ${here}`,
  checkTyped: 'Check the number, or the spelling of the whole name and the date of birth.',
  notFinished: 'The search is incomplete',
  notFinishedWhy: 'The patient may still have records that you can read. Try again later.',
  consentNeeded: (here: string): string =>
    `You find only patients who have given their consent. You need it also for the records of ${here}, your own hospital. You can ask for it with the patient’s number.`,
  notSearched: (places: string): string =>
    `These results are incomplete. We could not search everything at ${places}.`,
  unindexed: (places: string): string =>
    `Searches leave out hospitals that publish no search index: ${places}.`,

  link: 'Link to a chart',
  lookingFor: (number: string): string => `Looking up ${number}…`,
  linkProblems: {
    gone: 'This page no longer has the link, so no chart was opened. Open the link again from your hospital’s system.',
    malformed:
      'This link does not name a patient in the right form, so no chart was opened. Tell your IT team.',
  },
  whichOfLink: 'Which patient do you mean?',
  severalOfLink:
    'This number has several charts, and they may belong to different people. Choose by the name and date of birth.',
  nameUnread: 'No name that you can read',
  openedByLink: (number: string): string =>
    `Opened by a link to the number ${number}. Check the name and date of birth.`,
  draftWaits: 'You have an unsaved draft. It stays with its own patient, under Add a document.',

  chart: 'Patient’s chart',
  openTitle: 'Open the chart',
  openLead: 'The patient sees who opened it, and why.',
  purpose: 'Purpose',
  notAllowed:
    'The network’s rules do not allow this with your role and licence, even if a patient agrees. Ask your administrator to check them under Staff, and to look at Proposals.',
  reason: 'Reason (optional)',
  reasonHint: 'The patient and their privacy officer can read this.',
  open: 'Open',
  opening: 'Opening the chart…',
  openedFor: (purpose: string): string => `Purpose: ${purpose}.`,
  mayBePartial: 'You see only what the patient shares. A missing entry does not rule anything out.',
  onlyHits: 'These are only the records that your search found.',
  closeChart: 'Close the chart',
  changed: 'This chart has changed since you opened it. Refresh to see the changes.',
  notFollowing: 'We cannot follow changes to this chart just now. Refresh to check it.',
  endedTitle: 'Your access has ended',
  ended: 'The consent has ended, so the records were removed from this screen.',
  endedAt: (places: string): string =>
    `Your access at ${places} has ended. Those records were removed from this screen.`,
  refusedTitle: 'You cannot open this chart',
  refused:
    'No consent lets you read it for this purpose, or the network’s rules do not allow it. The patient can see that you tried.',
  ask: 'Ask for access',
  tryAgain: 'Try to open it again',
  emergencyAccess: 'Emergency access',

  givenName: (name: string): string => `Gave the name ${name}`,
  noIdentity: 'The records that you can see have no name or date of birth. Check who this is.',
  noIdentityAt: (places: string): string =>
    `The records from ${places} have no name that we can check.`,
  noteDiffers: (given: string): string =>
    `Check who this is. The patient gave you “${given}”, but the chart says otherwise.`,
  conflict:
    'These records may belong to different people: the names or dates of birth differ. They are shown apart.',
  merged: (who: string) => `The hospital has merged another chart into this one: ${who}.`,
  chosenGone: 'The records that you were reading are no longer open to you.',
  whoseRecords: 'Whose records to show',

  search: 'Search records',
  searchLead: 'Search every hospital. You find only what patients share with you for the purpose.',
  common: 'Common codes',
  choose: 'Choose one, or type below',
  codes: {
    'snomed|44054006, E11': 'Type 2 diabetes',
    'snomed|38341003, snomed|59621000, I10': 'Hypertension',
    'snomed|195967001, J45': 'Asthma',
    'snomed|91936005': 'Penicillin allergy',
  },
  testByName: 'Test by name',
  onlyLoinc:
    'This finds results with one of these LOINC codes. It misses those that a hospital sent with only its own code.',
  code: 'Code',
  codeHint:
    'Such as loinc|718-7 or E11. Put commas between codes to find any of them. A medicine needs the code of each of its products.',
  kind: 'Kind',
  anyKind: 'Any kind',
  kinds: {
    AllergyIntolerance: 'Allergies',
    Condition: 'Conditions',
    'MedicationRequest,MedicationStatement': 'Medicines',
    'Observation,DiagnosticReport': 'Test results and vital signs',
    Immunization: 'Vaccinations',
    Encounter: 'Visits',
    Procedure: 'Procedures',
    'DocumentReference,Composition': 'Documents',
  },
  since: 'From',
  until: 'To',
  termNeeded: 'Enter a code, a kind or a date.',
  datesReversed: 'The first date must not be after the last.',
  run: 'Search',
  searching: 'Searching every hospital…',
  hits: (records: number, patients: number): string =>
    `${count(records, 'record')} of ${count(patients, 'patient')}`,
  hitsLead: 'A record here may have been stopped or ruled out. Open it to see.',
  unnamed: (n: number): string => `Patient ${n}`,
  andMore: (n: number): string => `And ${n} more.`,
  openHits: 'Open these records',
  results: 'Results',
  moreHits: 'Find more',
  noHits: 'No records found',
  noHitsWhy: 'Records that patients do not share for this purpose are never found.',
  badTerm: (rule: string): string =>
    `We cannot search for that: ${rule}${rule.endsWith('?') ? '' : '.'}`,

  breakGlass: 'Emergency access',
  breakGlassLead:
    'Read a chart without consent, for 4 hours. Use it only if the patient’s care cannot wait.',
  which: 'Which patient',
  byCard: 'Emergency card',
  byNumber: 'Look up by number',
  byName: 'Look up by name and date of birth',
  fullName: 'Patient’s full name',
  fullNameHint: 'Give the first name and the family name. Accents and capitals do not matter.',
  dateOfBirth: 'Date of birth',
  personNeeded: 'Enter the name and the date of birth.',
  namesakes: (count: number): string =>
    `${count} charts match. They may be one patient’s, or belong to different people. Open each, and check its details against the patient.`,
  match: (position: number, place: string): string => `Chart ${position}, at ${place}`,
  checkMatch: 'This may be another person’s chart. Check its details against the patient.',
  oneOfMatches: (position: number, count: number): string =>
    `This is chart ${position} of ${count} that match. It may be a namesake’s, and the others may hold more allergies and medicines.`,
  otherMatches: 'See the other charts',
  card: 'Text of the card',
  cardHint: 'Scan the QR code into this box, or paste its text.',
  why: 'Why is this an emergency?',
  whyNeeded: 'Say why this is an emergency.',
  next: 'Continue',
  nobodyInEmergency: 'No patient was found. Check what you typed, or try another way.',
  confirmTitle: 'Use emergency access?',
  confirmPlaces: (places: string): string => `This opens the patient’s summary at ${places}.`,
  told: 'The patient and the privacy officer will be told, with your name and reason. The officer will review it.',
  confirm: 'Open the summary',
  declaring: 'Opening emergency access…',
  summary: 'Emergency summary',
  fullChart: 'Emergency access to the full chart',
  mayBeIncomplete: 'This may be incomplete. What is missing is not ruled out.',
  timeLeft: (time: string): string => `${time} left`,
  extend: 'Open the full chart',
  extendTitle: 'Open the full chart?',
  extendTold: 'The patient and the privacy officer will be told again. It gives you no more time.',
  overTitle: 'Emergency access has ended',
  over: 'The records were removed from this screen. If the emergency goes on, declare it again.',
  notReopened: 'We cannot check whether this emergency is still open, so the chart stays closed.',
  declareAgain: 'Declare it again',
  notChecked: 'We cannot check just now whether an officer has ended this access.',
  mine: 'My open emergencies',
  noneOpen: 'You have no open emergency',
  chosenPatient: 'The patient you chose',
  patientAt: (who: string, place: string): string => `${who}, at ${place}`,
  declaredAt: (when: string): string => `Declared: ${when}`,
  listIncomplete: 'No hospital answered, so this list may be incomplete.',

  problems: {
    CLIENT_CARD_INVALID: 'This is not an emergency card of this network. Scan it again.',
    CLIENT_CHART_TOO_LARGE: 'This chart is too large to open here. Use Search to open a part.',
    CLIENT_NO_EMERGENCY: 'This emergency has ended, or is about to. Declare it again.',
    CLIENT_SEARCH_BUDGET_SPENT:
      'Nothing was searched: you or your institution have used today’s searches. They renew at midnight UTC. Ordinary and emergency searches are counted separately.',
    CLIENT_SEARCH_FORBIDDEN: 'The network’s rules do not let you make this search.',
    CLIENT_SEARCH_TOO_LARGE: 'This search is too large. Use fewer codes.',
    BREAK_GLASS_BARRED:
      'An officer found your last emergency access to this patient unjustified. A colleague must open it.',
    BREAK_GLASS_FORBIDDEN: 'The network’s rules do not let you use emergency access.',
    EMERGENCY_ENDED: 'This emergency has ended. Declare it again.',
    LICENCE_REQUIRED: 'Your institution has not certified an active licence for you.',
    PATIENT_UNKNOWN: 'No patient has this card.',
    REVIEW_OVERDUE: 'A privacy officer must first review your earlier emergency access.',
    REVIEWS_TOO_MANY: 'A privacy officer must first review your earlier emergency access.',
  },
  emergencyDenied:
    'The chart stays closed. The patient may have refused emergency access. Your attempt is on record.',
}

/** Names an identifier system. One without a known name keeps the telling part of its address. */
export function issuerName(system: string): string {
  const known = Object.entries(text.systems).find(([uri]) => uri === system)
  if (known !== undefined) return known[1]
  return system
    .replace(/^(?:https?:\/\/|urn:(?:oid:|stele:hl7v2:\w+:)?)/, '')
    .replaceAll(/[/:]+|%20/g, ' ')
}
