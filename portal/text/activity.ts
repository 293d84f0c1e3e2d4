/** The patient's activity: who read what, when and why. */

const records = (count: number): string => (count === 1 ? '1 record' : `${count} records`)

export const text = {
  title: 'Activity',
  lead: 'Every time someone asks for your records, it shows here.',
  showOwn: 'Also show when I read my own records',
  nothing: 'Nobody else has asked for your records',
  nothingLately: 'Nobody else has asked for your records lately',
  nothingHint: 'When someone does, it shows here straight away.',
  older: 'Show older activity',
  undated: 'A long time ago',
  at: (when: string, place: string): string => `${when} · Records at ${place}`,
  newEntry: (sentence: string): string => `New: ${sentence}`,

  checked: 'Entry proven genuine',
  unchecked: 'Entry not proven',
  emergency: 'Emergency',
  refused: 'Refused',
  reasonGiven: (reason: string): string => `Their reason: “${reason}”`,
  sealedReason: 'Their reason was locked before you had access, so you cannot read it.',
  noReason: 'We do not have their reason yet.',

  warnings: {
    withheld: (places: string): string =>
      `${places} left out activity that others can prove. We show it here. Please tell your hospital.`,
    unproven: (places: string): string =>
      `${places} sent activity that failed our check. We show only what passed. Please tell your hospital.`,
    differs: (places: string): string =>
      `The list from ${places} does not match the others. Some activity may be missing.`,
    silent: (places: string): string =>
      `${places} did not answer, so we could not compare its list with the others.`,
  },
  deleted: (date: string): string => `The hospitals have deleted activity from before ${date}.`,
  proofFailed:
    'The activity that we got failed our check, so we do not show it. Please tell your hospital.',
  unread: (places: string): string => `We could not get the latest activity for ${places}.`,
  notLive: 'New activity may take a minute to show.',
  gaps: 'We could not look up some names or kinds of record.',

  you: 'You',
  someone: 'Someone we could not name',
  patient: 'Someone with a patient account',
  anonymous: (role: string, place: string): string => `An anonymous ${role} at ${place}`,
  unnamed: (role: string, place: string): string => `A ${role} at ${place}`,
  staff: 'member of staff',
  staffAs: (role: string): string => `member of staff (${role})`,
  system: 'computer system',
  named: (name: string, place: string): string => `${name} (${place})`,
  verbs: {
    query: ['list', 'saw a list of'],
    read: ['read', 'read'],
    decrypt: ['unlock', 'unlocked'],
    reshare: ['pass on', 'could pass on'],
    write: ['change', 'could change'],
    append: ['add to', 'could add to'],
    copy: ['copy', 'made a copy of'],
    export: ['export', 'could export'],
  } satisfies Record<string, [string, string]>,
  records,
  counted: (count: number, noun: string): string => `${count} ${noun}`,
  otherRecords: ['other record', 'other records'] as [string, string],
  forPurpose: (purpose: string): string => ` for ${purpose}`,
  capacities: {
    emergency: ' in an emergency',
    guardian: ' as your emergency contact',
    representative: ' while acting for you',
    family: ' while acting for you',
  } as Readonly<Record<string, string>>,
  claims: {
    emergency: ', saying it was an emergency,',
    guardian: ', saying they act for you,',
    representative: ', saying they act for you,',
    family: ', saying they act for you,',
  } as Readonly<Record<string, string>>,
  did: (who: string, verb: string, what: string, why: string): string =>
    `${who} ${verb} ${what}${why}.`,
  keeper: 'They work for the hospital that keeps these records.',
  denied: (who: string, verb: string, why: string): string =>
    `${who} asked to ${verb} your records${why} and got nothing.`,
  allowed: (who: string, verb: string, why: string): string =>
    `${who} had permission to ${verb} your records${why}.`,
  openedTrail: (who: string): string => `${who} looked at this list. No record was opened.`,
  printed: {
    trail: (who: string): string => `${who} printed or saved this list. No record was opened.`,
    card: (who: string): string => `${who} printed your emergency card. No record was opened.`,
  },
  noMatch: 'No record matched.',
  foundRecords: (who: string, what: string, why: string): string =>
    `${who} found ${what} in a search${why}.`,
  foundYou: (who: string, why: string): string =>
    `${who} looked you up${why}. No record was opened.`,
  recovered: (who: string, what: string): string => `${who} repaired its own access to ${what}.`,

  staffActs: {
    invited: (who: string): string => `You joined with an invitation from ${who}.`,
    invitedByCommand: (place: string): string =>
      `You joined with an invitation that was made with ${place}’s own key, which names no person.`,
    unnamedClaim: (place: string): string =>
      `${place} set up your access with its own key. We have no record of who invited you.`,
    approved: (who: string): string => `${who} approved it.`,
    drafted: (who: string): string =>
      `${who} prepared a paper form for you. This can show which kinds of record you have.`,
    unconfirmed: (who: string, inviters: string): string =>
      `Nobody had confirmed who ${who} is. That account came from ${inviters}.`,
  },

  requestCount: (count: number): string => `${count.toLocaleString('en')} requests`,
  signedInAs: (name: string): string => `They signed in as ${name}.`,
  nameChanges: {
    changed: 'The hospital changed this name later.',
    deleted: 'The hospital deleted the name later.',
    added: 'The hospital added this name later.',
  },
  hospitalRenamed: 'The hospital had another name then.',
  duringOutage: 'This happened while the hospitals’ network was down.',
  outageFlagged:
    'The choices that were known afterwards would have refused some or all of it. The privacy officer has been told.',
  newKey: (day: string): string => `This system got a new key on ${day}.`,
  alsoListed: (count: number): string =>
    `Only the titles of ${count.toLocaleString('en')} more were shown.`,
}
