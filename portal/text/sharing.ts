/** The words for what a patient shares, and for stopping it. */
import type { SharingPurpose, SharingTopic } from 'stele/portal'

const sentence = (words: string): string => `${words.charAt(0).toUpperCase()}${words.slice(1)}.`

export const text = {
  title: 'Sharing',
  lead: 'You choose who can read your records. You can stop at any time.',
  share: 'Share my records',
  nobody: 'You are not sharing with anyone',
  limited: {
    list: 'This list shows only what your level of access allows. Everyone with your level sees this note.',
    stop: 'This stops only what you can see. If there is a sharing above your level, it goes on.',
    save: 'If there is a sharing or a refusal above your level, it stays in force too.',
  },
  unread: (places: string): string => `We could not check ${places}. This list may miss someone.`,
  suspended: (places: string): string =>
    `Your account at ${places} is blocked. Until it is open again, the sharing listed here opens nothing there. You can stop sharing, but change nothing else. Some names may be missing.`,
  change: 'Change',
  changeFor: (name: string): string => `Change what ${name} can see`,
  covers: (places: string): string => `This covers your records at ${places}.`,
  restriction: {
    paused: (places: string): string =>
      `This is paused at ${places}, because a lost phone may have made it. It opens nothing now, but it can start again. Stop it if you do not want it, or press “Change” and check each choice to share again now.`,
    void: (places: string): string =>
      `This no longer opens anything at ${places}, because the access of the person who made it was closed. To share again, press “Change” and check each choice.`,
    cappedAtN: (places: string): string =>
      `This opens only ordinary records at ${places}, because the person who made it had limited access.`,
    cappedAtR: (places: string): string =>
      `This does not open the most private records at ${places}, because the person who made it had limited access.`,
  },
  wasSetUp: (terms: string): string => `It was set up like this: “${terms}”`,
  missing: (places: string): string => `This does not cover your records at ${places}.`,
  extend: 'Use it at all my hospitals',
  extended: 'Done. It now covers all your hospitals.',
  refusalsLead:
    'A refusal wins over anything that you share. In an emergency, it may not hold unless it names that doctor or emergencies.',
  repeats: {
    closed: 'When a record stays closed, so does the hospital message or summary that it came in.',
    otherWords: 'A letter, a scan or an older message may still mention what you keep closed.',
    notYet:
      'Letters and hospital messages can repeat your other records. For now, anyone who may read your documents may see there what you refused or left out.',
  },
  refusal: 'A refusal',
  several: 'Several people',
  anyone: 'Any staff',
  inEmergency: 'Staff in an emergency',
  unnamed: 'Someone without a listed name',
  wholeInstitution: 'Staff who work there',
  roleAt: (role: string, place: string): string => `${role} at ${place}`,
  worksAt: (place: string): string => `At ${place}`,
  appAt: (place: string): string => `An app, connected through ${place}`,
  findNames: 'Look up what this covers',
  findNamesHint: 'This reads your records, so it shows in your activity.',
  namesUnknown: 'We could not name all of it. You can still stop it.',

  stop: 'Stop sharing',
  stopWith: (name: string): string => `Stop sharing with ${name}`,
  stopQuestion: (name: string): string => `Stop sharing with ${name}?`,
  stopEffect: 'This stops it at all your hospitals, straight away.',
  cannotTakeBack: 'What they have already read or saved cannot be taken back.',
  mayStillRead: (names: string): string =>
    `They may still read your records, because you also share with: ${names}.`,
  stopYes: 'Yes, stop sharing',
  stopping: 'Stopping…',
  stopped: (name: string): string => `You have stopped sharing with ${name}.`,
  carried: {
    exact:
      'The hospital carried this over from your earlier records. What it refuses still holds. It gives no new access.',
    widened:
      'Please choose again. The hospital carried this over from your earlier records, but no longer knows which kinds you meant. So it closes more than you chose, and a limit on storing may not hold. Make your choice again, and then remove this one.',
  },
  limits: {
    title: 'Limits that still hold',
    lead: 'What a stopped sharing kept closed stays closed until its last day, unless you share it again. If you remove its limits, people may see more.',
    said: (terms: string): string => `This sharing has stopped. It said: “${terms}”`,
    lift: (name: string): string => `Remove the limits for ${name}`,
    lifted: 'The limits are removed.',
  },
  lift: 'Remove this refusal',
  liftQuestion: 'Remove this refusal?',
  liftEffect: 'Anyone who may read your records may then see what it kept closed.',
  liftYes: 'Yes, remove it',
  lifted: 'The refusal is removed.',
  unfinished: (places: string): string => `This is not finished at ${places}.`,
  finishedAt: (places: string): string => `It is done at ${places}.`,
  noteMissing: 'They have access there, but may not see your name in their list yet.',
  noTagKey:
    'This device cannot pick kinds of record or topics there. Use another device, or share without them.',

  kinds: {
    results: 'test results',
    medicines: 'medicines',
    conditions: 'conditions',
    allergies: 'allergies',
    vaccinations: 'vaccinations',
    visits: 'visits and treatments',
    documents: 'letters and documents',
    personal: 'personal details',
  },
  topics: {
    'mental-health': 'mental health',
    'reproductive-health': 'pregnancy and sexual health',
    sti: 'infections passed on by sex',
    hiv: 'HIV',
    'substance-use': 'alcohol and drug use',
    violence: 'violence or abuse',
    genetics: 'genes and inherited illness',
  } satisfies Record<SharingTopic, string>,
  /** By HL7 category, for consents that were made elsewhere. */
  categories: {
    HIV: 'HIV',
    STD: 'infections passed on by sex',
    SUD: 'alcohol and drug use',
    ETHUD: 'alcohol use',
    OPIOIDUD: 'opioid use',
    MH: 'mental health',
    PSY: 'mental illness',
    COGN: 'memory and learning',
    SEX: 'pregnancy and sexual health',
    PREGNANT: 'pregnancy',
    SDV: 'violence or abuse',
    GDIS: 'genes and inherited illness',
    SCA: 'sickle cell disease',
  } as Readonly<Record<string, string>>,
  purposes: {
    TREAT: 'your care',
    HRESCH: 'research',
    PUBHLTH: 'public health',
    PATRQT: 'your own use',
  } satisfies Record<SharingPurpose | 'PATRQT', string>,

  staffOf: (place: string): string => `staff at ${place}`,
  mayCopy: (place: string, day: string): string =>
    `A privacy officer of ${place} can copy all your records for you, until ${day}. This gives other staff no access.`,
  canReadAll: (who: string): string => sentence(`${who} can read all kinds of record`),
  canRead: (who: string, kinds: string): string => sentence(`${who} can read your ${kinds}`),
  noTopics: 'Sensitive topics stay closed.',
  allTopics: 'This includes all sensitive topics.',
  someTopics: (topics: string): string =>
    `This includes ${topics}. Other sensitive topics stay closed.`,
  unsorted: 'It includes private files with no topic, such as scans.',
  included: (n: number): string =>
    n === 1
      ? 'As an exception, they can read 1 record that you chose.'
      : `As an exception, they can read ${n} records that you chose.`,
  renewals:
    'A renewed prescription is a new record, and is not part of that exception. After each renewal, change this sharing to include it.',
  whyAndWhen: (purpose: string, day: string): string => `It is for ${purpose}, until ${day}.`,

  rule: {
    main: (who: string, can: string, rest: string): string => sentence(`${who} ${can} ${rest}`),
    exception: (who: string, can: string, rest: string): string => `But ${who} ${can} ${rest}.`,
    can: 'can',
    cannot: 'cannot',
    they: 'they',
    anyone: 'any staff',
    nobody: 'nobody',
    person: (name: string, place: string): string => `${name} (${place})`,
    group: (place: string): string => `a team at ${place}`,
    role: (role: string): string => `any ${role}`,
    anonymous: (role: string): string => `any ${role} (you will not see their name)`,
    specialty: (field: string): string => `staff who work in ${field}`,
    actions: {
      query: 'list',
      read: 'read',
      write: 'change',
      append: 'add to',
      export: 'export',
      reshare: 'pass on',
      decrypt: 'unlock',
      collect: 'store',
    },
    use: 'use',
    records: 'your records',
    these: 'these records',
    limited: (records: string, limits: string): string => `${records} ${limits}`,
    ofKind: (kinds: string): string => `that are ${kinds}`,
    about: (topics: string): string => `about ${topics}`,
    otherTopic: 'a private matter',
    coded: (codes: string): string => `with the medical code ${codes}`,
    byAuthor: 'by an author you chose',
    chosen: 'that you picked out',
    unknown: 'of a kind that this device cannot name',
    classes: {
      clinical: 'care records',
      summary: 'summaries',
      imaging: 'images',
      device: 'from devices',
      claim: 'bills',
      research: 'research records',
      genomic: 'gene tests',
    },
    levels: {
      U: 'public',
      L: 'barely private',
      M: 'a little private',
      N: 'ordinary',
      R: 'sensitive',
      V: 'very sensitive',
    },
    notVerySensitive: 'This includes sensitive topics, but not the most sensitive, such as HIV.',
    dated: (period: string): string => `dated ${period}`,
    from: (day: string): string => `from ${day}`,
    until: (day: string): string => `until ${day}`,
    noEnd: 'with no end date',
    purpose: (purposes: string): string => `for ${purposes}`,
    anyPurpose: 'for any reason',
    localPurpose: 'a special purpose, such as one study',
  },
}
