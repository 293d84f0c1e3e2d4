/** Emergency contacts, for the patient who names them and for the contact. */
export const text = {
  title: 'My emergency contacts',
  lead: 'They can ask to read your records in an emergency, and help if you lose your account. You always get time to say no.',
  threshold: 'How many must agree',
  outOf: (needed: number, all: number): string => `${needed} of ${all}`,
  delay: (minutes: number): string =>
    `If your contacts ask to read your records, you have ${minutes < 120 ? `${minutes} minutes` : `${Math.round(minutes / 60)} hours`} to stop them.`,

  differs: 'These choices are not the same at all your hospitals.',
  backIn: 'If you lose your phone and your code, who may let you back in?',
  officersToo: 'My contacts, or my hospital',
  officersTooHint: 'Two of its officers must check who you are. You or a contact can stop them.',
  contactsOnly: 'Only my contacts',
  contactsOnlyHint:
    'If they cannot help, you stay locked out. The hospital also cannot appoint someone to act for you.',
  saveRules: 'Save',
  helping: 'People I help',
  helpingLead: 'To help someone, open the link that they or their hospital give you.',
  represented: 'People you act for',
  representedLead: 'To open their records, press “Switch person” at the top.',
  resign: (name: string): string => `Stop acting for ${name}`,
  resignHint:
    'You can then no longer read or share their records. What you shared stays shared. Only they or the hospital can appoint you again.',
  resignYes: 'Yes, stop',
  people: 'People you are a contact for',
  notLive: 'This list no longer updates by itself. Open it again to see what is new.',
  nobody: 'Nobody has named you yet',
  ask: 'Ask for emergency access',
  approve: 'Agree to emergency access',
  askTitle: 'Is this an emergency?',
  askHint: 'This person and their hospital are told at once, and the person can stop it.',
  askConfirm: 'Yes, go on',
  asked: 'Your request is recorded.',
  collecting: (count: number, needed: number): string =>
    `Emergency access was asked for. ${count} of ${needed} contacts have agreed.`,
  waiting: (when: string): string =>
    `Enough contacts agree. Unless it is stopped, access starts: ${when}.`,
  ready: (when: string): string => `Contacts who agreed can read the records. This ends: ${when}.`,
  read: 'Read their records',
  reason: 'Why do you need their records?',
  reasonHint: 'They will see this.',
  opening: 'Opening the records…',
  recordsOf: (name: string): string => `Records of ${name}`,
  recordsTab: 'Records',
  partial: 'Some private records may be hidden. If something is not here, it may still be true.',
  close: 'Close the records',
}
