/** What a patient reads when a hospital has joined two files of hers. */
export const text = {
  title: (place: string): string => `Your files at ${place}`,
  unread: 'We could not check whether a hospital has joined files of yours.',
  unheld: (places: string): string =>
    `${places} has another file of yours. ` +
    'Your sharing does not cover it, and you cannot see it here. ' +
    'Anyone you have refused anything is kept out of all of it. ' +
    'To add it, ask the hospital for a new invitation.',
  undecided: (places: string): string =>
    `${places} had joined another file to yours, which is not erased yet. ` +
    'Staff are asked to check that it is yours, and then to erase it.',
  closedMeanwhile: 'Until then, nobody can open it.',
  question: (id: string): string =>
    `The hospital thinks that file ${id} is yours too. Someone has already signed up with it. Was that you?`,
  ownNumber: (id: string): string => `This file has the number ${id}.`,
  agreed: 'You said yes. Now sign in with the other file, and say yes there too.',
  agree: 'Yes, join them',
  decline: 'No, keep them apart',
  held: 'You have more than one file here. Sign once, so that what you share and refuse is the same for all of them.',
  inherited: 'Anyone you have refused anything in one file is kept out of all of the other.',
  apply: 'Use my choices for all files',
  applied: 'Your choices now cover these files.',
  kept:
    'Your file was joined with another, and then separated. ' +
    'Refusals from that file still keep some people out of yours. ' +
    'In an emergency, they count only if you had agreed to join the files.',
  release: 'End those refusals',
  history: 'Joined files',
  changes: {
    asked: 'Your hospital asked whether another file is yours too.',
    merged: 'Your hospital joined your file with another file of yours.',
    declined: 'A request to join your file with another was turned down or withdrawn.',
    unmerged: 'Your hospital separated two files that it had joined.',
    released: 'Refusals from a separated file were ended.',
  },
}
