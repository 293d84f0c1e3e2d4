/** The list of signed-in devices, and shutting out a lost one. */
export const text = {
  title: 'Where you are signed in',
  device: (browser: string, system: string): string => `${browser} on ${system}`,
  unknownDevice: 'Unknown device',
  thisDevice: 'This device',
  use: (added: string, used: string, hospital: string): string =>
    `Listed since ${added}. Last used on ${used}. Uses the website of ${hospital}.`,
  unlisted: 'A lost device may be missing from this list. You can still shut it out.',

  shutOut: 'Shut out a lost device',
  lead: (hospitals: string): string =>
    `Your account gets new keys at ${hospitals}. Only this device will have them.`,
  changes: 'What changes',
  otherDevices: 'All your other devices are shut out. You can add the ones you still have again.',
  oldCode: 'You get a new recovery code. The old one stops working.',
  links:
    'Links to your summary that you gave to others stop working. So do your wallet files, if you have any.',
  requests: 'If your emergency contacts have an open request, they may have to ask again.',
  stays: 'What stays',
  kept: 'You keep your records, your activity, your sharing and your emergency contacts. You can still act for the same people.',
  limits:
    'Someone who unlocked the lost device keeps what they already saw. If you have coins, they can still see and spend them.',
  otherHospital: 'If one of your hospitals is not named here, tell it about the lost device.',
  codeLead: 'Print this new code or write it down. It works once you press the button below.',
  keepBoth: 'Keep your old code too, until this is finished.',
  confirm: 'I have kept it. Shut out my other devices',
  working: 'Shutting out your other devices…',
  finished: 'Your other devices are shut out. You can throw away your old recovery code.',
  unfinished: (hospitals: string): string =>
    `Your other devices are not shut out at ${hospitals} yet. Keep both recovery codes. We try again each time you unlock. If this does not go away, tell the hospital now.`,
  codeNotAt: (hospitals: string): string =>
    `Your new code does not work on the website of ${hospitals} yet. We try again each time you unlock.`,
  tryAgain: 'Try again now',
  check:
    'Could someone have unlocked the lost device? Then check that you know all your sharing and your emergency contacts, and tell your hospital.',
  checkAccount: 'Check my account',

  isShutOut: 'This device was shut out',
  comeBack:
    'To use it again, press Lock. Then enter your newest recovery code, or choose “Add a device” on your other device.',
  notYou: 'If you did not do this, tell your hospital now.',
}
