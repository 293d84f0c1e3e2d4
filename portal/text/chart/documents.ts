/** Documents that open in the page. */
export const text = {
  added: {
    struck: (words: string): string => `[struck out: ${words}]`,
    hidden: (words: string): string => `[hidden in the original: ${words}]`,
    picture: '[picture]',
    cut: '[the rest is not shown]',
    patient: 'Patient',
    born: 'Date of birth',
    number: 'Record number',
    date: 'Date',
    visit: 'Visit',
    author: 'Written by',
    signer: 'Signed by',
    custodian: 'Kept by',
  },
  otherPerson:
    'This document may be about someone else. Its name or date of birth differs from that in these records.',
  struckStart: 'Struck out:',
  struckEnd: 'End of struck-out text.',
  page: (page: number, pages: number): string => `Page ${page} of ${pages}`,
  previous: 'Previous page',
  next: 'Next page',
  larger: 'Zoom in',
  smaller: 'Zoom out',
  pageText: 'Text of this page',
  pageTextHint: 'This text leaves out pictures, and does not show what is struck out.',
  noText: 'This page has no text that we can read out or search.',
  partial: 'Parts of this page may be missing. Download the file to see all of it.',
  locked: 'This file needs a password. Download it to open it.',
  failed: 'We cannot show this file here. Download it to open it.',
  searching: 'Still searching inside documents…',
  unsearched: (count: number): string =>
    count === 1
      ? '1 record has a scan or another file that we could not search in full.'
      : `${count} records have scans or other files that we could not search in full.`,
}
