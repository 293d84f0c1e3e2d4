/** The pharmacy's page, on which staff receive, unpack and dispense by scanning. */

export const text = {
  title: 'Pharmacy',
  lead: 'Choose a job, and then scan or type the codes.',
  off: 'The members have not switched on drug tracing.',
  jobs: {
    receive: {
      title: 'Receive a delivery',
      lead: 'Scan each case or loose pack that has arrived. The scan records its receipt.',
      code: 'Code on the case or pack',
    },
    unpack: {
      title: 'Unpack a case',
      lead: 'Scan a case when you open it. Its packs can then be dispensed.',
      code: 'Code on the case',
    },
    dispense: {
      title: 'Dispense to a patient',
      lead: 'Find the patient, scan the pack, and confirm.',
      code: 'Code on the pack',
    },
  },
  codeHint:
    'Scan it, or type it as it is printed, with its brackets: (01)0952…(21)A7… or (00)0952…',
  submit: 'Enter code',
  scans: 'Scans, the newest first',
  working: 'Working on it…',
  code: 'Code',
  badCode:
    'That code could not be read, so nothing was recorded. Scan it again, or type all of it with its brackets.',
  product: (gtin: string): string => `Product ${gtin}`,
  lotLine: (lot: string, expiry: string): string => `Lot ${lot}, expiry date ${expiry}`,
  recallLine: (lot: string, reason: string): string => `Why lot ${lot} is recalled: ${reason}`,
  missing: 'not known',
  faults: { recalled: 'Recalled', expired: 'Expired' },
  flagged: 'It was stored or shipped outside its temperature range. Decide whether it can be used.',
  reported: 'A partner has reported a copy of this code. Inspect the packaging.',

  received: {
    now: 'Received',
    before: 'Already received',
    aside: 'Received, to be set aside',
    confirmAside: 'Receive it to set it aside',
  },
  unpacked: {
    now: 'Unpacked',
    before: 'Already unpacked',
    aside: 'Unpacked, to be sorted',
    confirmAside: 'Unpack it to sort the packs',
  },
  unpackNow: 'Unpack it now',
  keepApart: 'Keep recalled and expired packs apart from your stock. They cannot be dispensed.',
  nothingChanged: 'This scan changed nothing.',

  nothingRecorded: 'This scan recorded nothing.',
  nothingUnpacked: 'Nothing was unpacked.',
  spoiled: {
    recalled: { pack: 'Stop: this pack is recalled', container: 'Stop: this case has a recall' },
    expired: {
      pack: 'Stop: this pack has expired',
      container: 'Stop: this case has expired goods',
    },
  },
  sendBack: 'Do not hand it out. Set it aside, to return it to its manufacturer or destroy it.',
  sortOut: 'Set the affected goods aside, to return them to their manufacturer or destroy them.',
  callPatient: 'It was dispensed to this patient earlier. Ask the patient to bring it back.',
  notInStock: 'The ledger does not list it in your stock either.',
  setAside: 'Do not hand it out. Set it aside, and ask your supplier.',
  dispensedBefore: 'Stop: this pack was already dispensed',
  notOurs: 'Stop: your pharmacy does not hold this',
  maybeFake: 'Stop: this may be a fake',
  unknown: 'Stop: this code is unknown',
  checkTyping: 'No manufacturer has registered it. If you typed it, check each character.',
  incomplete: 'This code is not complete',
  reasons: {
    'no serial': 'It has no serial number. Use the square code, which has a part (21).',
    'no separator': 'The scanner may have dropped a separator. Type the code with its brackets.',
    'other lot': 'Its serial number belongs to another lot.',
    'other expiry': 'Its serial number has another expiry date.',
    reported: 'A copy of this code has been reported.',
    destroyed: 'The pack with this code was destroyed.',
    elsewhere: 'Another institution has it, and has not recorded a shipment to you.',
  },
  /** A title, and what to do. */
  notReady: {
    'sent away': [
      'This was shipped to another institution',
      'Your institution has recorded its shipment, so it is no longer in your stock.',
    ],
    'not received': [
      'This has not been received yet',
      'Go back, choose “Receive a delivery”, and scan it or the case that it came in.',
    ],
    packed: [
      'This is still inside a case',
      'Scan the label of the case instead. Receive the case, and then unpack it.',
    ],
    'single pack': [
      'This is a single pack',
      'There is nothing to unpack. Scan the label of a case.',
    ],
    container: ['This is a case, not a pack', 'Unpack the case, and scan one of its packs.'],
    'no pharmacy': [
      'Your institution cannot dispense.',
      'The members have not listed it as a pharmacy.',
    ],
  },

  who: 'Who is it for?',
  findLabel: 'Record number or name',
  birthDate: 'Date of birth',
  birthDateHint: 'Needed only with a name.',
  find: 'Find the patient',
  nobody: 'No patient has that record number. To find a name, also enter the date of birth.',
  nobodyBorn: 'No patient fits both. Check the spelling and the date of birth.',
  choose: 'Check the name and the date of birth, and choose the patient.',
  noName: 'Patient without a name',
  born: (day: string): string => `Born ${day}`,
  number: 'Record number',
  deceased: 'Deceased',
  deceasedWarning: 'This patient is recorded as deceased. Check that you have the right person.',
  otherPatient: 'Another patient',
  confirmTitle: (name: string): string => `Dispense this pack to ${name}?`,
  notYet: 'Nothing is recorded until you confirm. It cannot be undone.',
  confirm: (name: string): string => `Dispense to ${name}`,
  dispensed: (name: string): string => `Dispensed to ${name}`,
  hasItAlready: (name: string): string => `Already dispensed to ${name}`,
}
