/** Opening and saving a wallet file. */
export const text = {
  open: 'Open a wallet file',
  openLead:
    'A wallet file holds an account. Stele’s command line makes one, and so does this portal.',
  file: 'Wallet file',
  fileHint: 'It is opened on this device, and is not changed.',
  passphrase: 'The file’s passphrase',
  working: 'This can take a minute…',
  name: 'Your full name',
  nameHint: 'Enter it as your hospital has it. The people you share with will see it.',
  notAWallet: 'This is not a wallet file, or it was edited or cut short. Choose another file.',
  keyFile: 'This is a hospital’s key file, not a person’s wallet. Choose another file.',
  otherNetwork:
    'This file is for another network of hospitals. Open it on the website of your own hospital.',
  wrongPassphrase: 'That passphrase does not open this file. Try again.',
  damaged: 'This file is damaged, or comes from a newer Stele. Try another copy of it.',
  noAccount:
    'This file has no account yet. Use a newer copy, or ask your hospital for an invitation.',
  notOwn: 'The account in this file was set up with somebody else’s keys. Tell your hospital.',
  replaced:
    'This file no longer works: its account was shut or has new keys. Use a newer file or your recovery code, or ask your hospital. Also check this device’s date and time.',
  save: 'Save a wallet file',
  saveLead: 'You need one only for Stele’s command line',
  saveWarning:
    'Anyone with the file and its passphrase can use your account, and act for the people you help. Your hospital will never ask for it. It works until you shut out a lost device.',
  download: 'Save the file',
  rotating: 'Your other devices are still being shut out. Save the file when that has finished.',
  nothingToSave: 'This device has no account that works, so there is nothing to save.',
  saved: (file: string): string =>
    `The file is in your downloads. Before a command can use it, run “chmod 600 ${file}”.`,
}
