/**
 * The words that replace "you" and "your" in the other files while a ward's chart is open.
 * A tab's title goes into the browser's history, so it holds no name.
 */
interface Ward {
  readonly name: string
  readonly level: 'N' | 'R' | 'V'
  readonly isRestricted: boolean
}

const TOPIC_HINTS = {
  N: 'You cannot share sensitive topics for this person.',
  R: 'These stay closed unless you tick them. The most private records, such as those about HIV, stay closed even then.',
  V: 'These stay closed unless you tick them. A computer sorts the records into topics, and it can miss some.',
}

/** The same for every chart, so that they do not tell whether it has closed records. */
const LIMITED_SUMMARY = {
  none: {
    allergies: 'Your access may hide allergies. Ask the care team whether there are any.',
    medicines: 'Your access may hide medicines. Ask the care team which ones must be taken.',
    problems: 'Your access may hide health problems. Ask the care team whether there are any.',
    results: 'Your access may hide test results.',
  },
  noVisits: 'Your access may hide visits',
  noDocuments: 'Your access may hide documents',
}

const capital = (words: string): string => words.charAt(0).toUpperCase() + words.slice(1)

export const wardWords = ({ name, level, isRestricted }: Ward) => ({
  home: {
    asks: (asker: string): string => `${asker} asks to see ${name}’s records`,
    notices: {
      emergency: `${name}’s records were opened in an emergency`,
    },
    access: `Who can see ${name}’s records`,
  },
  homeCards: {
    appointment: `${name}’s next appointment`,
    appointments: `${name}’s next appointments`,
    messages: `Messages to ${name}`,
    contact: { title: `Contact ${name}’s hospital` },
    rule: {
      consent: `A doctor needs consent to read these records in Stele, also at ${name}’s own hospital, except in an emergency.`,
      forCare: `Care staff at any hospital of this network can read ${name}’s ordinary records to give care, unless that is refused. Sensitive records need consent, except as allowed for an emergency.`,
      forAll: `The staff and systems of any hospital of this network can read ${name}’s ordinary records for any reason that the network allows, unless that is refused. Sensitive records need consent, except as allowed for an emergency.`,
    },
    nothingNew:
      level === 'V' && !isRestricted
        ? undefined
        : 'Nothing that you may see is new since your last visit.',
    health: `${name}’s health`,
    outageReads: (places: string): string =>
      `${places} can still read what is kept there about ${name}, to go on with the care. Each such read shows in the activity once the network is back.`,
    outageUnread: `We could not check who can read ${name}’s chart if the network is down.`,
    healthUnread: 'The summary is not available just now.',
  },
  records: {
    title: 'Records',
    lead: (places: string): string => `${name}’s records from ${places}.`,
    opening: `Opening ${name}’s records…`,
    ownReason: 'Looked at the records as a representative',
  },
  requests: {
    lead:
      level === 'V'
        ? `These people ask to see ${name}’s records. Asking gives them no access.`
        : `Your level of access does not show who asks to see ${name}’s records. You can still share them under Sharing.`,
    none: level === 'V' && !isRestricted ? undefined : 'There are no requests that you may see',
    purposes: {
      TREAT: `${name}’s care`,
    },
  },
  sharing: {
    lead: `You choose who can read ${name}’s records. You can stop at any time.`,
    share: `Share ${name}’s records`,
    nobody: isRestricted
      ? 'You see only what you shared yourself'
      : level === 'V'
        ? `${name}’s records are not shared with anyone`
        : 'There is no sharing that you may see',
    covers: (places: string): string => `This covers ${name}’s records at ${places}.`,
    missing: (places: string): string => `This does not cover ${name}’s records at ${places}.`,
    extend: 'Use it there too',
    extended: `Done. It now covers every hospital where you act for ${name}.`,
    findNamesHint: `This reads ${name}’s records, so it shows in the activity.`,
    stopped:
      level === 'V' && !isRestricted
        ? undefined
        : (who: string): string => `You have stopped this sharing with ${who}.`,
    stopEffect: `This stops it straight away, at every hospital where you act for ${name}.`,
    mayStillRead: (names: string): string =>
      `They may still read ${name}’s records, which are also shared with: ${names}.`,
    liftEffect: `Anyone who may read ${name}’s records may then see what it kept closed.`,
    noteMissing: `They have access there, but may not see ${name} in their list yet.`,
    purposes: {
      TREAT: `${name}’s care`,
      PATRQT: `${name}’s own use`,
    },
    canRead: (who: string, kinds: string): string => `${capital(who)} can read ${name}’s ${kinds}.`,
    rule: {
      records: `${name}’s records`,
    },
  },
  steps: {
    tab: 'Share records',
    everythingHint: level === 'N' ? 'Sensitive topics stay closed.' : undefined,
    topicsHint: TOPIC_HINTS[level],
    reason: `They can use ${name}’s records only for this`,
    purposes: {
      TREAT: [`For ${name}’s care`, 'To treat them, or to give a second opinion.'] as [
        string,
        string,
      ],
    },
    told: `They will see the name ${name} in their list.`,
    notTold: `A hospital is not sent the name. Its staff must look ${name} up.`,
    refused: {
      all: 'This was refused before, and the refusal wins. They will see nothing while it stands.',
      part: 'Some of this was refused before, and the refusal wins. That part stays closed.',
    },
    saving: 'Saving…',
    done: `${name}’s records are shared`,
    receipt: {
      given: (giver: string, moment: string): string =>
        `Given by ${giver} for ${name} on ${moment}.`,
    },
  },
  summary: level !== 'V' || isRestricted ? LIMITED_SUMMARY : undefined,
  leftOut: {
    nothing: `This leaves out none of the allergies and current medicines in ${name}’s records today.`,
    risk: `A doctor who does not know about an allergy or a medicine could harm ${name}. They are not told that anything is missing.`,
    unchecked: (hospitals: string): string =>
      `We could not check all of ${name}’s records at ${hospitals}. An allergy or a medicine may be missing, so tell the doctor about them yourself.`,
  },
  activity: {
    lead:
      level === 'V'
        ? `Who has asked for ${name}’s records.`
        : `Who has read ${name}’s records through a sharing that you can see. Other visits, such as in an emergency, are left out.`,
    sealedReason: 'Their reason is not open to you.',
    showOwn: 'Also show when I read them',
    nothing: isRestricted
      ? `You may not see who read ${name}’s records`
      : 'There is no activity of other people to show',
    nothingLately: 'There is no recent activity of other people to show',
    nothingHint: isRestricted || level !== 'V' ? '' : 'New activity shows here straight away.',
    you: name,
    capacities: {
      guardian: ` as ${name}’s emergency contact`,
      representative: ` while acting for ${name}`,
      family: ` while acting for ${name}`,
    },
    claims: {
      guardian: `, saying they act for ${name},`,
      representative: `, saying they act for ${name},`,
      family: `, saying they act for ${name},`,
    },
    denied: (who: string, verb: string, why: string): string =>
      `${who} asked to ${verb} ${name}’s records${why} and got nothing.`,
    allowed: (who: string, verb: string, why: string): string =>
      `${who} had permission to ${verb} ${name}’s records${why}.`,
    foundYou: (who: string, why: string): string =>
      `${who} looked ${name} up${why}. No record was opened.`,
  },
  entry: {
    sealedReason: 'Their reason is not open to you.',
    showTitlesHint: `This reads ${name}’s records, so it shows in the activity.`,
    causes: {
      own: 'patients can always read their own records',
      consent: 'this was shared with them',
      guardian: `${name}’s contacts asked, and nobody said no`,
      representative: `they have the right to act for ${name}`,
      'read-back': 'the systems of the hospital that keeps the records may use them',
      refusal: 'a refusal keeps this closed',
      'no-capacity': `there was no emergency, and they had no right to act for ${name}`,
      'subject-suspended': `${name}’s account was blocked`,
    },
  },
  emergency: {
    lead: `Get ready for a time when ${name} needs help and you are not there.`,
    card: 'Emergency card',
    cardDetail: `It helps a doctor find ${name}’s records.`,
    cardLead: `Print it and keep it with ${name}. A doctor scans it to find the records.`,
    cardImage: `${name}’s emergency card, with its QR code`,
    withName: 'Show the name and date of birth',
    revealed: [
      'It holds no health data and no password. It cannot open the records by itself.',
      `It covers the hospitals where you act for ${name}, and shows that those accounts are one person’s. Keep it private.`,
    ],
    choicesLead: `In an emergency, a doctor, nurse, midwife or paramedic can open ${name}’s records for 4 hours without asking. They first see a summary. You are told, and a privacy officer checks each use.`,
    refusing: `If this is off, doctors cannot see ${name}’s allergies or medicines, even to save their life.`,
    current: 'Include all current medicines, and a current pregnancy',
    currentHint:
      'Doctors see a medicine’s name, its notes and why it is taken, such as for depression. The most private ones open only if the doctor asks for the rest of the records.',
    currentQuestion: `In an emergency, may doctors see all of ${name}’s allergies, current medicines and their reasons, and any pregnancy? This can save a life, but it can also show a private illness.`,
    saveChoices: `Save for ${name}`,
    saved: `Saved for ${name}.`,
  },
})
