/** What staff read about an outage of the network. */

export const text = {
  downSince: (since: string): string => `The hospitals’ network is down, since ${since}.`,
  clinicianCan: (place: string): string =>
    `You can still read the charts that ${place} keeps. They may be out of date, and other hospitals’ records are missing. Nothing can be saved.`,
  officerCan:
    'Your hospital can still read the charts that it keeps. You can close a chart, or bar a reader.',
  othersCannot: 'Nothing can be saved. Clinicians can still use emergency access.',
  closed: {
    off: 'No chart can be opened, because your hospital has not turned on reading in an outage. Follow the downtime procedure.',
    expired:
      'No chart can be opened, because the time for reading in an outage has run out. Ask your IT team to renew it.',
    other: 'No chart can be opened just now. Follow the downtime procedure.',
  },
  useEmergencyAccess: 'Use emergency access',
  seeRestrictions: 'See the restrictions',

  ownPatientsOnly: (since: string, place: string): string =>
    `The network is down, so only the charts that ${place} keeps can be found and opened. They may be out of date since ${since}, and other hospitals’ records are missing.`,
  lookingUp: 'Looking at your hospital…',
  notFoundHere: (place: string): string =>
    `No patient was found at ${place}. Check what you typed. Other hospitals cannot be searched until the network is back.`,
  keptElsewhere: (places: string): string =>
    `Charts at ${places} cannot be opened until the network is back. If it is urgent, telephone them.`,
  told: 'When the network is back, the patient and the privacy officer will be told, with your name and reason. The officer will review it.',
  extendTold:
    'When the network is back, the patient and the privacy officer will be told of this too. It gives you no more time.',
  outOfDate: (since: string): string =>
    `This chart may be out of date since ${since}. Other hospitals’ records are missing.`,
  why: 'It was opened while the network was down.',
  isBack: 'The network is back. Open the chart again to see what is new, and what others keep.',
  openAgain: 'Open it again',
  ownListOnly: 'While the network is down, this lists only what you have opened on this page.',
  refused: {
    healthy: 'The network is back. Try again.',
    off: 'Your hospital has not turned on reading in an outage. Follow the downtime procedure.',
    expired: 'The time for reading in an outage has run out. Ask your IT team to renew it.',
    restricted: 'A privacy officer has barred you from reading while the network is down.',
    unavailable: 'Your hospital cannot open charts just now. Try again, and tell your IT team.',
    unsigned: 'We could not confirm who you are. Check the date and time on this device.',
    closed: 'The chart has just changed. Try again.',
    busy: 'Too many charts are being opened. Try again.',
  },
  denied:
    'The chart stays closed. The patient may have refused emergency access, or a privacy officer has closed it. Your attempt is on record.',
  refusedOtherwise: 'This chart cannot be opened while the network is down.',

  title: 'Reading in an outage',
  lead: 'While the network is down, your hospital cannot learn of new choices, or record them. Restrict here what must stay closed.',
  isOn: 'When the network is down, your clinicians can use emergency access to your own charts, and your read-back systems can read them.',
  isOff:
    'Your hospital has not turned on reading in an outage, so these restrictions have no effect now.',
  openUntil: (since: string, until: string): string =>
    `Reading has been open since ${since}, and ends by ${until}. This page may be out of date since then, and other hospitals’ records are missing.`,
  restrictions: 'Restrictions',
  noRestrictions: 'No chart is closed, and no reader is barred',
  reminder:
    'These bind only your own hospital, and only in an outage. When the network is back, record each patient’s choice at the patient desk, and ask an administrator to suspend a barred reader. Then lift the entry here.',
  waiting: (count: number): string =>
    `${count === 1 ? 'One restriction holds' : `${count} restrictions hold`} only in an outage. If a patient asked for it, record her choice on the ledger.`,
  waitingUnread: 'We could not check for restrictions from an outage.',
  toDesk: 'Open the patient desk',
  kinds: { chart: 'Chart closed', reader: 'Reader barred' },
  unnamed: {
    chart: 'A patient whose name we could not read',
    reader: 'A reader who is not listed',
  },
  lift: 'Lift',
  liftFor: (name: string): string => `Lift the restriction on ${name}`,
  liftTitle: 'Lift this restriction?',
  lifts: {
    chart: (name: string): string =>
      `The chart of ${name} can then be read in an outage, unless a choice on the ledger closes it. Check that the patient’s choice is recorded there.`,
    reader: (name: string): string =>
      `${name} can then read in an outage, unless the account is suspended.`,
  },
  find: { chart: 'Close a chart', reader: 'Bar a reader' },
  findLabel: { chart: 'Patient’s name or record number', reader: 'Name of the member of staff' },
  search: { chart: 'Find the patient', reader: 'Find the reader' },
  nobody: 'Nobody was found at your hospital',
  tooMany: 'More people match. Type more of the name.',
  confirmTitle: { chart: 'Close this chart?', reader: 'Bar this reader?' },
  restricts: {
    chart: (name: string): string =>
      `Nobody at your hospital can then read the chart of ${name} in an outage, even in an emergency. It lasts until an officer lifts it.`,
    reader: (name: string): string =>
      `${name} can then read no chart in an outage, even in an emergency. It lasts until an officer lifts it.`,
  },
  restrict: { chart: 'Close the chart', reader: 'Bar the reader' },
}
