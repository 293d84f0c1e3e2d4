/** The cards of Home that load after the first, and the page that an emergency's notice opens. */
export const text = {
  news: 'New since your last visit',
  recentRecords: 'From the last two weeks',
  nothingNew: 'Nothing is new since your last visit.',
  checkingNews: 'Looking for what is new…',
  newsUnchecked: 'We could not check everything for news. Look under Records too.',
  newsUnsaved: 'We could not note this visit, so these may show as new again.',
  unlistedNews: (n: number): string =>
    n === 1
      ? '1 new staff note or draft is under Records'
      : `${n} new staff notes or drafts are under Records`,
  changed: 'Something has just arrived or changed, so this page is out of date.',
  update: 'Show the latest',
  changesUnknown: 'We cannot check for changes just now, so this page may be out of date.',
  criticalAdvice: (n: number): string =>
    `Please call the hospital now about ${n === 1 ? 'this result' : 'these results'}, unless someone there has already spoken to you. If it cannot wait, call your local emergency number.`,
  moreNews: 'More has arrived. You can find it under Records.',
  showMore: (n: number): string => `Show ${n} more`,
  showMoreOf: (n: number, left: number): string => `Show ${n} more of ${left}`,
  isNew: 'New',
  appointment: 'Your next appointment',
  appointments: 'Your next appointments',
  messages: 'Messages from your hospital',
  plansUnread: 'We could not check for all appointments and messages.',
  hidden: {
    record: 'Sensitive record',
    appointment: 'Sensitive appointment',
    message: 'Sensitive message',
  },
  tapToOpen: 'Tap to open it.',
  openSoon: 'Please open this soon.',
  hiddenCount: (n: number): string => (n === 1 ? '1 sensitive item' : `${n} sensitive items`),
  showHidden: 'Show sensitive items',
  hideAgain: 'Hide sensitive items',
  labelsUnread:
    'We could not check which records are sensitive, so some ordinary ones are hidden too.',
  health: 'Your health',
  healthUnread: 'Your summary is not available just now.',
  seeRecords: 'See the full summary',
  recent: 'Recent activity',
  seeActivity: 'See all activity',
  outage: 'If the network is down',
  outageReads: (places: string, count: number): string =>
    `${places} can still read the ${count === 1 ? 'chart that it keeps' : 'charts that they keep'} for you, to go on with your care. You will see each such read in your activity once the network is back.`,
  outageUnread: 'We could not check who can read your chart if the network is down.',
  contact: {
    title: 'Contact your hospital',
    lead: 'You cannot write to the care team here. In an emergency, call your local emergency number.',
    call: (phone: string): string => `Call ${phone}`,
    website: 'Open its website',
    none: 'It has given no number here. Use the one on a letter from the hospital, or ask at its front desk.',
    unread: 'We could not load its number. Use the one on a letter from the hospital.',
  },
  rule: {
    consent:
      'A doctor needs your consent to read your records in Stele, also at your own hospital, except in an emergency.',
    forCare:
      'Care staff at any hospital of this network can read your ordinary records for your care, unless you refuse. Sensitive records need your consent, except as you allow for an emergency.',
    forAll:
      'The staff and systems of any hospital of this network can read your ordinary records for any reason that the network allows, unless you refuse. Sensitive records need your consent, except as you allow for an emergency.',
    unread:
      'We could not check whether doctors need consent to read ordinary records in this network.',
    systems: 'Each hospital’s own systems can still use the records that it keeps.',
  },
  changes: {
    title: 'What happened',
    unread: 'We could not check what others have changed here.',
  },
  event: {
    title: 'Opened in an emergency',
    happened: 'What happened',
    none: 'There was no emergency in the last six months.',
    extended: 'A health professional asked for the rest of the records in an emergency',
    read: 'What was read, and why',
    noReads: 'No read that you may see belongs to it.',
    object: 'If you think this was wrong',
    objectHint:
      'Looking at this page approves nothing. A privacy officer checks each emergency. Tell the hospital’s privacy officer what worries you.',
    choices: 'Choices for an emergency',
    unsaved: 'This device could not note that you have seen this, so it stays on Home.',
  },
}
