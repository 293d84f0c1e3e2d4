/** The words for a verified block, and for what a proof from the ledger shows. */
export const text = {
  block: 'Block',
  time: 'Time',
  hash: 'Hash',
  parent: 'Parent’s hash',
  transactions: 'Transactions',
  signers: 'Signed by',
  quorum: (signed: number, all: number, needed: number): string =>
    `${signed} of ${all} nodes signed, and a block needs ${needed}.`,
  signedLater: (height: string): string =>
    `They signed block ${height}, whose history contains this one.`,
  votersChanged:
    'The members or their keys have changed since. This device verified each change, and used the keys of that time.',
  id: 'Transaction id',
  result: 'Result',
  succeeded: 'It was recorded without an error.',
  failed: (code: string): string => `It failed and had no effect (${code}).`,
  recorded: 'The hospitals recorded a transaction',
  recordedFailure: 'The hospitals recorded a failed transaction',
  decisions: {
    permit: (purpose: string): string => `Access to records was allowed for ${purpose}.`,
    deny: (purpose: string): string => `Access to records was refused for ${purpose}.`,
  },
  action: 'Requested action',
  actions: {
    query: 'Search',
    read: 'Read',
    write: 'Write',
    append: 'Add',
    export: 'Export',
    reshare: 'Share with others',
    decrypt: 'Decrypt',
  },
  record: 'Requested record',
  opened: 'Records in this permit',
  events: 'Events',
  requester: 'Account that asked',
  patient: 'Patient’s account',
  present: 'The ledger held this entry',
  absent: 'The ledger held no such entry',
  key: 'Key',
  value: 'Value',
  details: 'Ids and technical details',
  limits:
    'The proof holds no names. It does not show who gave it to you, or what has happened since.',
  stateLimits:
    'An entry may be about something that has ended, such as a consent that was stopped.',
}
