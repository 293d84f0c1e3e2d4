/** What a sharing leaves out, and how the patient includes it. */
export const text = {
  checking: 'Checking what this leaves out…',
  title: 'What this leaves out',
  counts: {
    allergies: (n: number): string => (n === 1 ? '1 allergy' : `${n} allergies`),
    medicines: (n: number): string => (n === 1 ? '1 current medicine' : `${n} current medicines`),
    documents: (n: number): string => (n === 1 ? '1 document' : `${n} documents`),
  },
  kinds: { allergies: 'Allergies', medicines: 'Current medicines', documents: 'Documents' },
  leavesOut: (counts: string): string => `This leaves out ${counts}.`,
  inPart: {
    title: 'Shared only in part',
    counted: (counts: string): string => `This shares only some of the records of ${counts}.`,
    hint: 'A current record of each stays closed, but they can read its name in other records.',
  },
  nothing: 'This leaves out none of the allergies and current medicines in your records today.',
  risk: 'A doctor who does not know about an allergy or a medicine could give you something that harms you. They are not told that anything is missing.',
  include: (counts: string): string => `Include ${counts}`,
  opens:
    'Tick what you want to include. They can then read those whole records, with any notes and later corrections. That can show what you are treated for. It does not open the rest of the topic, or new prescriptions.',
  dated: (name: string, date: string): string => `${name} (${date})`,
  alsoOpens: (names: string): string => `This also opens: ${names}.`,
  obstacles: {
    refused: (name: string): string =>
      `${name}: you have refused this before, or a record that goes with it. To include it, remove that refusal under Sharing.`,
    orphan: (name: string): string =>
      `${name}: this cannot be shared here, because we cannot find the records that it goes with. You can download it and pass it on.`,
    untagged: (name: string): string =>
      `${name}: this cannot be included by itself. Go back and tick its kind or topic, or private files.`,
  },
  arrived: {
    title: 'New documents that are not shared',
    cannotSee: (name: string, n: number): string =>
      `Sharing with ${name} leaves out ${n === 1 ? '1 new document' : `${n} new documents`}.`,
    why:
      'A document stays closed if it may mention a sensitive topic. Those you share with are not told that it is missing. ' +
      'If you include it, they can read all of it, with later corrections.',
    show: 'Show the documents',
    hide: 'Hide the documents',
    include: 'Include this document',
    done: (name: string, title: string): string => `Done. ${name} can now read ${title}.`,
    onlyWith: (names: string): string => `It can only be opened together with: ${names}.`,
    needsReview: 'To include it, first check the rest of this sharing.',
    review: 'Review this sharing',
    failed: 'We could not check whether a new document is left out.',
    uncheckedAt: (hospitals: string): string =>
      `We could not check all new documents at ${hospitals}. One may be left out.`,
  },
  showAll: (n: number): string => `Show all ${n} documents`,
  tooMany: 'That is too many single records. Untick some, or go back and tick their topic.',
  included: (names: string): string => `You chose to include: ${names}.`,
  failed:
    'We could not check what this leaves out. An allergy or a medicine may be missing, so tell your doctor about them yourself.',
  unchecked: (hospitals: string): string =>
    `We could not check all your records at ${hospitals}. An allergy or a medicine may be missing, so tell your doctor about them yourself.`,
  limited:
    'Your level of access does not allow a full check of what this leaves out. Everyone with your level sees this note. Tell the doctor about the allergies and medicines that you know of.',
  checkAgain: 'Check again',
}
