/** The patient's first screen. */
export const text = {
  title: 'Home',
  decisions: 'Needs your attention',
  asks: (name: string): string => `${name} asks to see your records`,
  notices: {
    emergency: 'Your records were opened in an emergency',
    veto: 'Someone has asked to act for you. You can say no.',
    claim: 'A hospital asks if a new patient is you',
    keys: 'An old device was shut out. Check what was set up with it.',
    changed: 'Someone who acts for you changed your sharing',
    erasure: 'Records of yours are about to be erased',
    family: 'Someone you look after needs your help',
  },
  recalled: 'One of your medicines is recalled',
  noticesUnread: 'We could not check for all notices, such as emergencies.',
  requestsUnread: (places: string): string => `We could not check for requests at ${places}.`,
  access: 'Who can see your records',
  until: (day: string): string => `until ${day}`,
  noEnd: 'no end date',
  seeSharing: 'See details',
  recent: 'Recent activity',
  seeActivity: 'See all activity',
}
