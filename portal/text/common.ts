/**
 * Words that all screens use. This folder is the catalogue of the portal's strings, with one file
 * for each area, so that a screen loads only its own. Write for a reading age of about nine.
 */
export const LOCALE = 'en-GB'

export const text = {
  product: 'Stele',
  device: 'the portal',
  development: 'Test network. Do not enter real health data.',
  offline: 'You are offline. What you see may be out of date.',
  networkDown:
    'The hospitals’ network is down. Records cannot be opened or changed right now. If it is urgent, call the hospital.',
  staffSignIn: 'Staff: sign in to see what you can still do.',
  skip: 'Skip to the content',
  menu: 'Main',
  more: 'More',
  lock: 'Lock',
  guide: 'Guide to this screen',
  back: 'Back',
  cancel: 'Cancel',
  close: 'Close',
  retry: 'Try again',
  loading: 'Loading…',
  saving: 'Saving…',
  details: 'Details',
  errorCode: (code: string): string => `If you ask for help, give this code: ${code}`,
  otherInstitution: 'Another institution',
  today: 'Today',
  yesterday: 'Yesterday',
  asTable: 'Show as a table',
  when: 'When',
  problems: {
    offline: 'You are offline. Connect to the internet, and try again.',
    unreachable: 'We cannot reach the service. Check your connection, and try again.',
    networkDown: 'The hospitals’ network is down, so this cannot be done right now.',
    outageRefused:
      'Nothing more can be read this way. Open the chart again, or tell your hospital.',
    noAnswer: 'The service did not answer in time. Try again.',
    unknownOutcome: 'We could not confirm this. Check whether it went through, and try again.',
    denied: 'You do not have permission to do this.',
    unauthenticated:
      'We could not confirm who you are. Check the date and time on this device. If they are right, call your hospital now.',
    memberLeft:
      'That hospital has left the network. Load this page again to see who keeps your records now.',
    shutOut:
      'Your account was moved to another device, or locked. If that was not you, call your hospital now.',
    busy: 'There have been too many tries. Wait a minute, and try again.',
    handedOver:
      'This hospital is passing your account to another one, so this cannot be done here now. Keep the recovery code that you had. It will work there.',
    other: 'Something went wrong. Try again, and tell your hospital if it keeps happening.',
  },
}

/** `privacy-officer` → `Privacy officer`. An auditor's account is a privacy officer's. */
export function roleName(role: string): string {
  const words = role === 'auditor' ? 'privacy officer' : role.replaceAll('-', ' ')
  return words.charAt(0).toUpperCase() + words.slice(1)
}
