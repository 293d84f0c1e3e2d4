/** The words of the screen on which staff merge patients. */
export const text = {
  title: 'Merge patients',
  lead: 'If one person has two charts, merge them. Readers then see one patient. You can undo it.',
  sides: { from: 'Duplicate', into: 'Patient to keep' },
  hint: 'A name or a record number',
  search: 'Search',
  searchFor: (side: string) => `Search: ${side}`,
  nobody: 'Nobody was found.',
  which: 'Choose one',
  unnamed: 'No name',
  compare: 'Compare',
  question: { merge: 'Are these the same person?', unmerge: 'Are these different people?' },
  fields: {
    detail: 'Detail',
    names: 'Name',
    born: 'Born',
    numbers: 'Numbers',
    deceased: 'Deceased',
  },
  yes: 'Yes',
  no: 'No',
  differs: 'The names or dates of birth differ. Check again before you merge.',
  effect: {
    merge: 'Each record stays in its account, under the consents of that account.',
    unmerge: 'Records that were added since the merge stay where they were stored. Check them.',
  },
  confirm: { merge: 'Merge', unmerge: 'Undo merge' },
  cancel: 'Cancel',
  done: {
    merged: 'The patients are merged.',
    waiting: 'Both accounts have a wallet. The merge takes effect when both have agreed.',
    separate: 'The merge is undone.',
  },
  kept:
    'Refusals of one patient still close the other’s chart. ' +
    'The patient or the holder of the governance key can release them.',
  recent: 'Recent merges',
  recentLead: 'To undo one that is not listed, compare its two patients.',
  none: 'No merges yet',
  pair: (from: string, into: string) => `${from} into ${into}`,
  states: { merged: 'Merged', waiting: 'Waits for the patient', separate: 'Separate' },
  action: (action: string, who: string, when: string) =>
    `${action === 'merge' ? 'merge' : 'undo'} by ${who} on ${when}`,
  undo: 'Undo',
  undoOf: (pair: string) => `Undo: ${pair}`,
  refused: (reason: string) => `Nothing was changed: ${reason}.`,
}
