/** The portal of a hospital that has left the network. */
export const text = {
  title: (place: string): string => `${place} has left this network`,
  lead: 'You can no longer sign in on this website. Your records stay in the network.',
  keeps: (place: string): string => `${place} keeps your records now`,
  choicesHold: 'Your account and your choices about sharing are kept.',
  bringCode: (place: string): string =>
    `Bring your recovery code. Enter it on the website of ${place}, and you are back in.`,
  codeNotPassed: (place: string): string =>
    `Your recovery code from here may not work at ${place}. Open this page on the device that you joined with, and save your account as a file.`,
  goTo: (place: string): string => `Go to ${place}`,
  askForAddress: (place: string): string => `Ask ${place} for the address of its website.`,
  noSuccessor: 'We cannot tell you yet who keeps your records',
  meanwhile:
    'Look at this page again later. Keep your recovery code. Until then, you can open your account at another hospital with a wallet file, which you save on the device that you joined with.',
  lostCode: 'Lost your recovery code?',
  unlockForCode: 'Your account is still in this browser. Unlock it to see your code.',
  takeAccount: 'Take your account with you',
  unlockForFile: 'Your account is still in this browser. Unlock it to save it as a file.',
  yourCode: 'Your recovery code',
  fileIfCodeFails:
    'You need it only if the code does not work. On the other website, choose “I have a wallet file”.',
  fileUse: 'On the other hospital’s website, choose “I have a wallet file”.',
  fileSaved: 'The file is in your downloads. Delete it once you have opened it there.',
  lock: 'Lock again',
  noKeys: (place: string | undefined): string =>
    `No code, and no device with your account? Take a photo ID to ${place ?? 'the hospital that takes over'}, and ask for a new invitation.`,
  staff: 'Staff: your account here has ended. Ask the hospital where you work now for a new one.',
}
