/** Signing out, which only staff do. It is in the header of their translated screens too. */
export const text = {
  signOut: 'Sign out',
  question: 'Sign out?',
  deletes:
    'This browser forgets where you were, and deletes your drafts in all tabs. To go on later, choose Lock instead.',
  unsaved: (count: number): string =>
    count === 1 ? 'This tab has 1 unsaved draft.' : `This tab has ${count} unsaved drafts.`,
  confirm: 'Yes, sign out',
}
