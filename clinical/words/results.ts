/** The words for results, panels and cultures. */

export const results = {
  otherPanel: 'Other results',
}
