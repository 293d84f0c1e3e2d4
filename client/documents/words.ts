/** The words that are added to a document. The portal passes its reader's language instead. */
export const documentWords = {
  struck: (words: string): string => `[struck out: ${words}]`,
  hidden: (words: string): string => `[hidden in the original: ${words}]`,
  picture: '[picture]',
  patient: 'Patient',
  born: 'Date of birth',
  number: 'Record number',
  date: 'Date',
  visit: 'Visit',
  author: 'Written by',
  signer: 'Signed by',
  custodian: 'Kept by',
}
export type DocumentWords = typeof documentWords & {
  /** With this, a long note is read only in part, and ends in these words. */
  readonly cut?: string
}
