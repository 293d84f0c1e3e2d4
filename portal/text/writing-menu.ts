/** Menu entries and buttons on other screens, which load without the rest of the words. */
export const text = {
  addDocument: 'Add a document',
  addNote: 'Add a note',
  corrections: 'Corrections',
}
