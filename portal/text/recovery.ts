/** Getting back into an account after the phone and the recovery code are lost. */
export const text = {
  title: 'Getting back in',
  lead: 'You can close this page and come back on this device. Your request goes on without you.',
  comeBack:
    'Open this page on this device every two or three days until you are back in. Otherwise your browser may delete your new keys, and you would have to start again.',
  showCode: 'Show this code to the staff who invited you.',
  needsApproval:
    'Two officers of this hospital, or your emergency contacts, must now approve. Read them this code. If you have contacts, ask them to open their portal.',
  needsContacts:
    'Only your emergency contacts can approve here. Ask them to open their portal, and read them this code.',
  approvals: (given: number, needed: number): string => `Approvals so far: ${given} of ${needed}.`,
  unsent:
    'Not sent yet. It goes once staff have checked your first code and this hospital can be reached.',
  sent: 'Sent. If you are a patient there, its officers or your contacts will call you for this code. If you only help someone there, its officers are asked to lock your old phone, and this page will not show that. If nobody calls in a few days, ask that hospital.',
  waiting: (when: string): string =>
    `Approved. For your safety there is a wait. Your account opens by itself: ${when}.`,
  completed:
    'You are back in. Your old phone and your old recovery code no longer open your records here.',
  old: {
    works:
      'Until you are back in, your old phone still works here, also for anyone you help. If somebody else may have it, ask this hospital to lock it now.',
    mayWork:
      'Your old phone still works at this hospital, also for anyone you help there, unless its staff have locked it. Ask them to be sure.',
    actsNoMore:
      'Your old phone can no longer act for the people you help here under your name. What you shared for them has stopped, so share it again once you have them back.',
    stillActs:
      'Your old phone can still act for someone at this hospital. Call the hospital now, and ask them to lock that too.',
    restored:
      'Staff left some access for others open, because they found that it belongs to another person with your name. If you help someone at this hospital, ask staff to check that it is not on your old phone. All other access under your name is closed, and what you shared with it has stopped.',
    unknown:
      'This hospital has not confirmed that your old phone can no longer act for others. If you help someone there, call the hospital.',
    elsewhere:
      'Your old phone still works at any hospital that is not on this page. If someone added you as their helper under another name, it may still work for them too, so ask them to remove you.',
    mayActAt: (hospitals: string): string =>
      `Your old phone may still act for someone you help at ${hospitals}.`,
  },
  aHelper: 'someone who helps you',
  history: {
    locked: (who: string): string => `${who} locked your account.`,
    unlocked: (who: string): string => `${who} unlocked your account.`,
    helperLocked: (who: string, helper: string): string =>
      `${who} locked the account of ${helper}.`,
    helperUnlocked: (who: string, helper: string): string =>
      `${who} unlocked the account of ${helper}.`,
  },
  replaced:
    'This device no longer works at this hospital. Your account was moved to another device. If that was not you, call the hospital now.',
  locked: 'Your account is still locked because of a theft. Ask this hospital to unlock it.',
  stopped:
    'This request was stopped, by one of your contacts or from your old phone. Ask your contacts. If it was none of them, tell the hospital now that your phone was stolen. To try again, you need a new invitation.',
  declined:
    'The hospital has ended this request. Ask there for a new invitation, and bring proof of who you are.',
  expired: 'This request was not approved in time. Ask this hospital for a new invitation.',
  lost: 'This hospital has no such request. Ask there for a new invitation.',
  haveInvitation: 'I have a new invitation',
  others: 'Do you use other hospitals?',
  othersLead:
    'Also choose those where you only help someone. You need not visit them. Only those that you choose get your request, with your name and date of birth.',
  send: 'Send my request there',
  chooseOne: 'Choose at least one hospital.',
  next: 'What to do now',
  getCode: 'Get my new recovery code',
  helped:
    'If somebody whom you help is missing, ask them to invite you again. If a hospital appointed you for a child or another person, bring your proof, and its staff can invite you again.',
  finish: 'Finish',
  notYet: (hospitals: string): string =>
    `You are not back in yet at ${hospitals}. Those records are missing here, and your old phone may still work there.`,
  see: 'See where it stands',
  afresh: 'Cannot use the account on this device?',
  afreshLead:
    'You can start again with this invitation. That removes every account that is on this device, so do not do it on somebody else’s. Your records stay at your hospitals.',
  unlockToKeep:
    'That includes other hospitals, your work, and people you help. To keep them, unlock first, or open the link on another device.',
  wouldLose: 'Starting again also removes these from this device',
  held: {
    patient: (hospital: string): string => `Your patient account at ${hospital}`,
    staff: (hospital: string): string => `Your work account at ${hospital}`,
    acting: (hospital: string): string => `Your access for someone you help at ${hospital}`,
  },
  keepOthers:
    'To keep them, save a wallet file, which you can open in another browser. Or open this invitation on another device.',
  saveFirst: 'Save a wallet file first',
  startAfresh: 'Start again on this device',
  someone: 'Someone you help',
  asks: (name: string): string => `Has ${name} lost their phone?`,
  asksLead: (hospital: string): string =>
    `Somebody asks to move their account at ${hospital} to a new device.`,
  callFirst:
    'Call them first, or meet them, and be sure of their voice. The phone that shows the code will get all their records.',
  approve: 'Approve',
  approved: 'You have approved.',
  byOfficers:
    'The hospital’s officers are approving it. If the person did not ask for this, stop it.',
  takesEffect: (when: string): string => `It takes effect: ${when}.`,
  notThem: 'If the person did not ask for this, do not approve, and tell the hospital.',
  stop: 'Stop this request',
  hasStopped: 'You have stopped the request. Tell the hospital why.',
  incomplete: 'We could not load older entries. A person or a request may be missing here.',
  whileLocked: (name: string): string =>
    `${name}: the hospital’s officers have been asked to open this person’s account to a new phone or a representative. Your own account is locked, but you can still stop this if the person did not ask for it.`,
  mayNot: 'You cannot decide on this request.',
  vetoSpent: 'You have stopped requests for a month, and cannot stop this one. Tell the hospital.',
}
